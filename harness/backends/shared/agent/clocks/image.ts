/**
 * Parses the kernel's vDSO, and computes the writes that patch a process's copy of it. All processes have the same
 * image, at different addresses.
 *
 * The patch is an inline hook. The shim is copied into the unused end of the image, and the first bytes of each clock
 * function are overwritten with a jump to it. The shim gets the true time through a trampoline, and applies the shifts
 * in its header:
 *
 * caller → clock_gettime (jump) → shim → trampoline (the overwritten instructions) → rest of clock_gettime
 */
import { EnvironmentError } from '../../../../base/errors.ts'
import type { VdsoRange, VdsoWrite } from '../memory.ts'
import { type Architecture, architectures, ENTRY_BYTES } from './architecture.ts'
import { HEADER_BYTES } from './header.ts'

export interface VdsoPatch {
  /** The byte ranges of the vDSO that show whether and how a process is patched. */
  readonly ranges: readonly VdsoRange[]
  /** The concatenated content of `ranges` in an unpatched process. */
  readonly untouched: Buffer
  /** The concatenated content of `ranges` in a process that is patched with this header. */
  patched(header: Buffer): Buffer
  /** Extracts the header from the content of `ranges`. Returns undefined if the process is not patched. */
  headerIn(bytes: Buffer): Buffer | undefined
  /**
   * The ranges in which no thread may be stopped while the jumps are written: it would resume in the middle of a jump.
   */
  readonly windows: readonly VdsoRange[]
  /** The writes that install the patch. All threads of the process must be stopped while they are applied. */
  install(header: Buffer): readonly VdsoWrite[]
  /**
   * The writes that restore the original functions. The shim's code stays, because a thread may still be running it.
   */
  remove(): readonly VdsoWrite[]
  /**
   * Replaces the header while the process runs: fills the inactive slot, then increments the counter to switch to it.
   */
  update(header: Buffer): readonly VdsoWrite[]
}

interface Entry {
  readonly offset: number
  readonly old: Buffer
  readonly jump: Buffer
}

/** Computes the patch for a vDSO image. @throws EnvironmentError with the reason, if this vDSO cannot be patched */
export const computeVdsoPatch = (image: Buffer): VdsoPatch => {
  const { architecture, symbols, end } = parse(image)
  const { shim } = architecture
  const code = Buffer.from(shim.code, 'hex')
  const at = findShimOffset(code, image, end)
  const entries = Object.entries(architecture.entries).flatMap(([name, label]): Entry[] => {
    const offset = symbols.get(name)
    if (offset === undefined) return []
    const first = image.subarray(offset, offset + ENTRY_BYTES)
    const jump = architecture.encodeJump(offset, at + shim.labels[label]!, first)
    return [{ offset, old: Buffer.from(first.subarray(0, jump.length)), jump }]
  })
  writeTrampoline(code, architecture, { symbols, at, image })
  const ranges = [
    { from: at, length: HEADER_BYTES },
    ...entries.map(({ offset, jump }) => ({ from: offset, length: jump.length })),
  ]
  const jumps = entries.map(({ jump }) => jump)
  const untouchedHeader = Buffer.from(image.subarray(at, at + HEADER_BYTES))
  const slotsAt = shim.labels.slots!
  const slotBytes = (HEADER_BYTES - slotsAt) / 2
  return {
    ranges,
    untouched: Buffer.concat([untouchedHeader, ...entries.map(({ old }) => old)]),
    patched: (header) => Buffer.concat([header, ...jumps]),
    headerIn: (bytes) =>
      bytes.subarray(HEADER_BYTES).equals(Buffer.concat(jumps)) ? bytes.subarray(0, HEADER_BYTES) : undefined,
    windows: entries
      .filter(({ jump }) => jump.length > 4)
      .map(({ offset, jump }) => ({ from: offset + 1, length: jump.length - 1 })),
    install: (header) => [
      { offset: at, text: Buffer.concat([header, code.subarray(HEADER_BYTES)]) },
      ...entries.map(({ offset, old, jump }) => ({ offset, old, text: jump })),
    ],
    remove: () => [
      ...entries.map(({ offset, old, jump }) => ({ offset, old: jump, text: old })),
      { offset: at, text: untouchedHeader },
    ],
    update: (header) => {
      const from = slotsAt + (header[0]! & 1) * slotBytes
      return [
        { offset: at + from, text: header.subarray(from, from + slotBytes) },
        { offset: at, text: header.subarray(0, 1) },
      ]
    },
  }
}

/**
 * Places the shim after all data in the image or, if there is no room, over the section table, which only debuggers
 * read.
 */
const findShimOffset = (code: Buffer, image: Buffer, end: number): number => {
  const used = image.findLastIndex((byte) => byte !== 0) + 1
  const at = [Math.max(used, end), end]
    .map((from) => (from + 63) & ~63)
    .find((from) => from + code.length <= image.length)
  if (at !== undefined) return at
  throw new EnvironmentError(
    `this kernel's vDSO has ${image.length - end} free bytes where ${code.length + 63} are needed`,
  )
}

/** Fills the shim's `real` with a trampoline to the original function, or else with the system call. */
const writeTrampoline = (
  code: Buffer,
  { real, shim, buildTrampoline, systemCall }: Architecture,
  where: { symbols: ReadonlyMap<string, number>; at: number; image: Buffer },
): void => {
  const { symbols, at, image } = where
  const from = symbols.get(real)
  if (from === undefined) throw new EnvironmentError(`this kernel's vDSO has no ${real}`)
  const { real: label = 0, end = 0 } = shim.labels
  const text = buildTrampoline(from, at + label, image.subarray(from, from + ENTRY_BYTES))
  const fits = text !== undefined && text.length <= end - label
  code.set(fits ? text : systemCall, label)
}

interface Parsed {
  readonly architecture: Architecture
  readonly symbols: ReadonlyMap<string, number>
  /** The end of the loaded segment. The rest of its last page is not needed at run time. */
  readonly end: number
}

const LOAD = 1
const DYNAMIC = 2
const HASH = 4
const STRING_TABLE = 5
const SYMBOL_TABLE = 6
const SYMBOL_BYTES = 24

/** Reads a 64-bit ELF image: its machine, the end of its code, and its functions. */
const parse = (image: Buffer): Parsed => {
  const architecture = architectures[image.readUInt16LE(18)]
  if (image.readUInt32BE(0) !== 0x7f454c46 || image[4] !== 2 || architecture === undefined)
    throw new EnvironmentError("this processor's vDSO is not known here: x86-64 and arm64 are, with 64 bits")
  const readUint64 = (offset: number): number => Number(image.readBigUInt64LE(offset))
  const headers = Array.from({ length: image.readUInt16LE(56) }, (_, n) => {
    const at = readUint64(32) + n * image.readUInt16LE(54)
    return {
      type: image.readUInt32LE(at),
      offset: readUint64(at + 8),
      address: readUint64(at + 16),
      size: readUint64(at + 32),
    }
  })
  const load = headers.find(({ type }) => type === LOAD)
  const dynamic = headers.find(({ type }) => type === DYNAMIC)
  if (load === undefined || dynamic === undefined) throw new EnvironmentError("this kernel's vDSO has no symbols")
  const bias = load.address - load.offset
  const tables = new Map<number, number>()
  for (let at = dynamic.offset; at < dynamic.offset + dynamic.size; at += 16)
    tables.set(readUint64(at), readUint64(at + 8) - bias)
  const strings = tables.get(STRING_TABLE) ?? 0
  const table = tables.get(SYMBOL_TABLE) ?? 0
  const hash = tables.get(HASH)
  // The hash table gives the number of symbols. Without one, the symbols end where the strings begin.
  const count = hash === undefined ? (strings - table) / SYMBOL_BYTES : image.readUInt32LE(hash + 4)
  const symbols = new Map<string, number>()
  for (let n = 0; n < count; n++) {
    const at = table + n * SYMBOL_BYTES
    const name = strings + image.readUInt32LE(at)
    symbols.set(image.toString('latin1', name, image.indexOf(0, name)), readUint64(at + 8) - bias)
  }
  return { architecture, symbols, end: load.offset + load.size }
}
