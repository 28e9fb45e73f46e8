/**
 * Does for arm64 what `instructions.ts` does for x86-64. All instructions have four bytes, so the only danger is data
 * between them. Words that the function loads as constants, or that no jump reaches, are left alone.
 */
import type { CodeFunction, Section } from './elf.ts'
import type { Instruction, InstructionFinder } from './instructions.ts'

const SIZE = 4
const REGISTERS = { goroutine: 28, frame: 29, stack: 31 }

/** Each kind of instruction, as a mask and the value of the masked bits. */
const KINDS = {
  jump: [0xfc000000, 0x14000000],
  call: [0xfc000000, 0x94000000],
  conditionalJump: [0xff000000, 0x54000000],
  jumpIfZero: [0x7e000000, 0x34000000],
  jumpIfBit: [0x7e000000, 0x36000000],
  indirectJump: [0xfeff0000, 0xd61f0000],
  indirectCall: [0xfeff0000, 0xd63f0000],
  return: [0xfeff0000, 0xd65f0000],
  breakpoint: [0xffe0001f, 0xd4200000],
  undefined: [0xffff0000, 0],
  loadOrStore: [0x0a000000, 0x08000000],
  loadOfConstant: [0x3b000000, 0x18000000],
  /** STXR. A stop between it and its LDXR would only make the thread retry. */
  exclusiveStore: [0x3fe00000, 0x08000000],
  /** `add x29, sp, N` */
  setsFramePointer: [0xffc003ff, 0x910003fd],
} as const

type Kind = keyof typeof KINDS

const is = (word: number, ...kinds: readonly Kind[]): boolean =>
  kinds.some((kind) => (word & KINDS[kind][0]) >>> 0 === KINDS[kind][1])

/** Reads a signed number of instructions from the bits of a word. */
const readDistance = (word: number, lowest: number, count: number): number =>
  (word << (32 - lowest - count)) >> (32 - count)

const findJump = (word: number): number | undefined => {
  if (is(word, 'jump')) return readDistance(word, 0, 26)
  if (is(word, 'conditionalJump', 'jumpIfZero')) return readDistance(word, 5, 19)
  return is(word, 'jumpIfBit') ? readDistance(word, 5, 14) : undefined
}

/** Returns the indexes of the words that an instruction loads as a constant. */
const listConstants = (word: number, index: number): readonly number[] => {
  if (!is(word, 'loadOfConstant')) return []
  const isVector = (word & (1 << 26)) !== 0
  const count = [1, 2, isVector ? 4 : 1, 0][word >>> 30]!
  return Array.from({ length: count }, (_, nth) => index + readDistance(word, 5, 19) + nth)
}

export class Arm64InstructionFinder implements InstructionFinder {
  constructor(
    private readonly text: Section,
    private readonly isGo: boolean,
  ) {}

  find({ start, size }: CodeFunction): readonly Instruction[] | undefined {
    const { address, bytes } = this.text
    const from = start - address
    if (from < 0 || from + size > bytes.length || start % SIZE !== 0 || size % SIZE !== 0) return undefined
    const words = Array.from({ length: size / SIZE }, (_, nth) => bytes.readUInt32LE(from + SIZE * nth))
    const constants = new Set(words.flatMap(listConstants))
    const targets = new Set(words.map((word, index) => index + (findJump(word) ?? Number.NaN)))
    const hasJumpTable = words.some((word) => is(word, 'indirectJump'))
    const hasFramePointer = this.isGo || words.some((word) => is(word, 'setsFramePointer'))
    const found: Instruction[] = []
    let isReached = true
    for (const [index, word] of words.entries()) {
      isReached = !constants.has(index) && (isReached || hasJumpTable || targets.has(index))
      const isCall = is(word, 'call', 'indirectCall')
      if (isReached && (isCall || this.touchesSharedMemory(word, hasFramePointer)))
        found.push({ address: start + SIZE * index, isCall })
      if (is(word, 'jump', 'return', 'breakpoint', 'undefined')) isReached = false
    }
    return found
  }

  private touchesSharedMemory(word: number, hasFramePointer: boolean): boolean {
    if (!is(word, 'loadOrStore') || is(word, 'loadOfConstant', 'exclusiveStore')) return false
    const base = (word >> 5) & 31
    if (base === REGISTERS.stack || (base === REGISTERS.frame && hasFramePointer)) return false
    return !(base === REGISTERS.goroutine && this.isGo)
  }
}
