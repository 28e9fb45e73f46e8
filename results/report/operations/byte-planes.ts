/**
 * Serializes integer columns as byte planes, which compress better than consecutive numbers. A column is written as the
 * lowest byte of every number, then the second byte of every number, and so on. High bytes are mostly equal, so they
 * form long runs.
 *
 * Example: the 16-bit column [1, 2, 258] becomes 01 02 02 | 00 00 01, instead of 01 00 | 02 00 | 02 01.
 *
 * Both directions take O(bytes). HDF5's shuffle filter and Parquet's BYTE_STREAM_SPLIT encoding use the same layout.
 */
import type { OperationColumns } from './operations.ts'

/** Packs the first `length` values of each column. The values must be integers. */
export const packColumns = (columns: OperationColumns, length: number): Uint8Array => {
  const all = Object.values(columns)
  const packed = new Uint8Array(length * all.reduce((sum, { BYTES_PER_ELEMENT }) => sum + BYTES_PER_ELEMENT, 0))
  let start = 0
  for (const column of all) {
    const end = start + length * column.BYTES_PER_ELEMENT
    for (let place = 0; place < length; place++) {
      let rest = column[place]!
      for (let at = start + place; at < end && rest !== 0; at += length) {
        packed[at] = rest
        rest = Math.floor(rest / 256)
      }
    }
    start = end
  }
  return packed
}

/** Unpacks `length` values into each column, starting at row `first`. */
export const unpackColumns = (packed: Uint8Array, columns: OperationColumns, first: number, length: number): void => {
  // The inner loops are several times faster if they only ever see one type of array.
  const numbers = new Float64Array(length)
  let start = 0
  for (const column of Object.values(columns)) {
    const end = start + length * column.BYTES_PER_ELEMENT
    // The highest byte has the sign.
    numbers.set(new Int8Array(packed.buffer, packed.byteOffset + end - length, length))
    for (let plane = column.BYTES_PER_ELEMENT - 2; plane >= 0; plane--)
      appendBytes(numbers, packed.subarray(start + plane * length))
    column.set(numbers, first)
    start = end
  }
}

const appendBytes = (numbers: Float64Array, bytes: Uint8Array): void => {
  for (let place = 0; place < numbers.length; place++) numbers[place] = numbers[place]! * 256 + bytes[place]!
}
