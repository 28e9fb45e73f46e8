/**
 * Finds the caller of a function with `.eh_frame`, the table by which exceptions unwind the stack. Each function has a
 * small program there. Run up to an address, it tells where the frame begins, and where the return address is saved.
 *
 * This reader follows only the stack pointer, the frame pointer and the return address. It gives up on any other rule,
 * so it never guesses. It costs O(size of the table) for each frame. Source: DWARF 5, section 6.4.
 */
import { Cursor, type Processor, type Section } from './elf.ts'
import { listFrameEntries } from './symbols.ts'

export interface Frame {
  readonly pc: number
  readonly sp: number
  readonly fp: number
  /** On arm64, the register that holds the return address until the function saves it. */
  readonly link?: number | undefined
  /** Whether a signal has stopped the function at `pc`. Otherwise `pc` follows a call. */
  readonly isInterrupted: boolean
}

/** The frame begins at `offset` from the register `base`. `saved` has the positions of registers from there. */
interface Rules {
  base: number
  offset: number
  saved: Record<number, number | undefined>
}

/** The numbers of registers in DWARF. */
const REGISTERS = { 'x86-64': { fp: 6, sp: 7, link: 16 }, arm64: { fp: 29, sp: 31, link: 30 } }
const MAX_PROGRAM_SIZE = 2 ** 16

/** Returns the rules at this distance from the start of the function whose entry is at `at`. */
const readRules = (bytes: Buffer, at: number, distance: number): Rules | undefined => {
  const open = (entry: number, skipped: number) =>
    new Cursor(bytes.subarray(entry, entry + 4 + bytes.readUInt32LE(entry)), skipped)
  const [common, own] = [open(at + 4 - bytes.readUInt32LE(at + 4), 9), open(at, 16)]
  common.string()
  const [codeUnit, dataUnit] = [common.unsigned(), common.signed(), common.unsigned()]
  let rules: Rules = { base: -1, offset: 0, saved: {} }
  let initial: Rules['saved'] = {}
  const remembered: Rules[] = []
  for (const cursor of [common, own]) {
    if (cursor.bytes.length > MAX_PROGRAM_SIZE) return undefined
    const extraSize = cursor.unsigned()
    cursor.at += extraSize
    for (let position = 0; cursor.at < cursor.bytes.length && position <= distance;) {
      const code = cursor.fixed(1)
      const save = (register: number, offset: number | undefined): void => {
        if (register < 32) rules.saved[register] = offset
      }
      if (code >> 6 === 1) position += (code & 63) * codeUnit
      else if (code >> 6 === 2) save(code & 63, cursor.unsigned() * dataUnit)
      else if (code >> 6 === 3) save(code & 63, initial[code & 63])
      else if (code >= 2 && code <= 4) position += cursor.fixed(2 ** (code - 2)) * codeUnit
      else if (code === 0x05) save(cursor.unsigned(), cursor.unsigned() * dataUnit)
      else if (code === 0x0a) remembered.push({ ...rules, saved: { ...rules.saved } })
      else if (code === 0x0b && remembered.length > 0) rules = remembered.pop()!
      else if (code === 0x0c) Object.assign(rules, { base: cursor.unsigned(), offset: cursor.unsigned() })
      else if (code === 0x0d) rules.base = cursor.unsigned()
      else if (code === 0x0e) rules.offset = cursor.unsigned()
      // The second code says that arm64 has signed the return address, in bits that `readAddress` leaves out.
      else if (code !== 0 && code !== 0x2d) return undefined
    }
    initial = { ...rules.saved }
  }
  return rules
}

/**
 * @param address the frame's instruction, as an address of the file
 * @param readAddress reads the memory of the process
 * @throws RangeError if the table is malformed
 */
export const findCaller = (
  frame: Frame,
  { table, processor, address }: { table: Section; processor: Processor; address: number },
  readAddress: (at: number) => number,
): Frame | undefined => {
  for (const { start, size, at } of listFrameEntries(table)) {
    if (address < start || address >= start + size) continue
    const rules = readRules(table.bytes, at, address - start)
    const { fp, sp, link } = REGISTERS[processor]
    if (rules === undefined || (rules.base !== sp && rules.base !== fp)) return undefined
    const top = (rules.base === sp ? frame.sp : frame.fp) + rules.offset
    const restore = (register: number) =>
      rules.saved[register] === undefined ? undefined : readAddress(top + rules.saved[register])
    const pc = restore(link) ?? frame.link
    return pc === undefined ? undefined : { pc, sp: top, fp: restore(fp) ?? frame.fp, isInterrupted: false }
  }
  return undefined
}
