import { describe, expect, test } from 'vitest'
import { encodeHeader, HEADER_BYTES, noShifts } from './header.ts'
import { computeVdsoPatch } from './image.ts'

const PAGE = 4096
const X64 = { machine: 62, names: ['__vdso_clock_gettime', '__vdso_gettimeofday', '__vdso_time'] }
const ARM64 = { machine: 183, names: ['__kernel_clock_gettime', '__kernel_gettimeofday'] }

/**
 * An ELF image with functions at 0x800, 0x840 …, code that ends at `end`, and `behind` bytes of other data after it.
 */
const elf = (
  { machine, names }: typeof X64,
  { end = 0xa00, behind = 0 }: { end?: number; behind?: number } = {},
): Buffer => {
  const image = Buffer.alloc(PAGE)
  image.write('\x7fELF\x02\x01\x01', 'latin1')
  image.writeUInt16LE(machine, 18)
  const long = (at: number, value: number) => image.writeBigUInt64LE(BigInt(value), at)
  long(32, 64)
  image.writeUInt16LE(56, 54)
  image.writeUInt16LE(2, 56)
  const segment = (at: number, type: number, offset: number, size: number) => {
    image.writeUInt32LE(type, at)
    long(at + 8, offset)
    long(at + 16, offset)
    long(at + 32, size)
  }
  segment(64, 1, 0, end)
  segment(120, 2, 0x200, 64)
  const [symbols, strings] = [0x300, 0x600]
  ;[5, strings, 6, symbols, 4, 0x2c0, 0, 0].forEach((value, n) => {
    long(0x200 + 8 * n, value)
  })
  image.writeUInt32LE(names.length, 0x2c4)
  let name = strings
  names.forEach((text, n) => {
    image.writeUInt32LE(name - strings, symbols + 24 * n)
    long(symbols + 24 * n + 8, 0x800 + 0x40 * n)
    name += image.write(`${text}\0`, name, 'latin1')
    const code = machine === 62 ? '554889e541565390' : '1f5c0071fd7bbfa9'
    image.write(code, 0x800 + 0x40 * n, 'hex')
  })
  image.fill(0xee, end, end + behind)
  return image
}

const header = encodeHeader(1, noShifts, noShifts)
const apply = (image: Buffer, changes: ReturnType<ReturnType<typeof computeVdsoPatch>['install']>) => {
  const patched = Buffer.from(image)
  for (const { offset, text, old } of changes) {
    if (old !== undefined) expect(patched.subarray(offset, offset + old.length)).toEqual(old)
    text.copy(patched, offset)
  }
  return patched
}
const scanned = (image: Buffer, ranges: ReturnType<typeof computeVdsoPatch>['ranges']) =>
  Buffer.concat(ranges.map(({ from, length }) => image.subarray(from, from + length)))

describe('the patch of a vDSO', () => {
  for (const [name, kind] of Object.entries({ X64, ARM64 }))
    for (const behind of [0, 0x200, 0x400])
      test(`is detected by a scan and can be undone: ${name}, ${behind} bytes after the code`, () => {
        const image = elf(kind, { behind })
        const patch = computeVdsoPatch(image)
        expect(scanned(image, patch.ranges)).toEqual(patch.untouched)
        const patched = apply(image, patch.install(header))
        expect(scanned(patched, patch.ranges)).toEqual(patch.patched(header))
        expect(patch.headerIn(patch.patched(header))).toEqual(header)
        expect(patch.headerIn(patch.untouched)).toBeUndefined()
        expect(patched.subarray(0, 0x800)).toEqual(image.subarray(0, 0x800))
        const restored = apply(patched, patch.remove())
        expect(scanned(restored, patch.ranges)).toEqual(patch.untouched)
        expect(restored.subarray(0, 0xa00)).toEqual(image.subarray(0, 0xa00))
      })

  test('is placed after all existing data if there is room', () => {
    const [first] = computeVdsoPatch(elf(X64, { behind: 0x200 })).ranges
    expect(first).toEqual({ from: 0xc00, length: HEADER_BYTES })
  })

  test('overwrites the section table if there is no other room', () => {
    const [first] = computeVdsoPatch(elf(X64, { end: 0xa00, behind: 0x5f0 })).ranges
    expect(first).toEqual({ from: 0xa00, length: HEADER_BYTES })
  })

  test('can be updated in place to a new header', () => {
    const patch = computeVdsoPatch(elf(X64))
    const next = encodeHeader(2, { ...noShifts, wall: { ...noShifts.wall, offset: 7n } }, noShifts)
    const image = apply(apply(elf(X64), patch.install(header)), patch.update(next))
    expect(scanned(image, patch.ranges)).toEqual(patch.patched(next))
  })

  test('lists the bytes inside each jump as places where no thread may be stopped', () => {
    expect(computeVdsoPatch(elf(X64)).windows).toEqual([
      { from: 0x801, length: 4 },
      { from: 0x841, length: 4 },
      { from: 0x881, length: 4 },
    ])
    expect(computeVdsoPatch(elf(ARM64)).windows).toEqual([])
  })

  test('fails if there is no room or no clock function, or the processor is unsupported', () => {
    expect(() => computeVdsoPatch(elf(X64, { end: 0xe00 }))).toThrow(/512 free bytes where \d+ are needed/)
    expect(() => computeVdsoPatch(elf({ machine: 62, names: ['getcpu'] }))).toThrow(/no __vdso_clock_get/)
    expect(() => computeVdsoPatch(elf({ machine: 243, names: [] }))).toThrow(/x86-64 and arm64/)
  })
})
