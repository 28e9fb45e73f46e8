/** Reads a file to which another process still appends. */
import { fstatSync, readSync } from 'node:fs'
import type { FillBuffer } from './source.ts'

const CHUNK_BYTES = 1 << 16

/**
 * Reads the file only up to its last newline. A partial line could parse wrongly: `read 1` may still become `read 12`.
 */
export const fillWithWholeLines = (file: number): FillBuffer => {
  const end = findLastLineEnd(file)
  let done = 0
  return (buffer, from, most) => {
    const length = readSync(file, buffer, from, Math.min(most, end - done), done)
    done += length
    return length
  }
}

/** The offset after the last newline; 0 if there is none. */
const findLastLineEnd = (file: number): number => {
  const chunk = Buffer.alloc(CHUNK_BYTES)
  for (let end = fstatSync(file).size; end > 0; end -= CHUNK_BYTES) {
    const start = Math.max(0, end - CHUNK_BYTES)
    const length = readSync(file, chunk, 0, end - start, start)
    const at = chunk.subarray(0, length).lastIndexOf('\n')
    if (at >= 0) return start + at + 1
  }
  return 0
}
