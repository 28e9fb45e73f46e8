/**
 * Finds the instructions of a function before which a pause can matter: those that touch memory outside the stack, and
 * calls.
 *
 * A breakpoint in the middle of an instruction, or in data, would corrupt the program. So a function counts only if it
 * decodes without a doubt: all instructions are valid, the last ends where the function ends, and each jump leads to
 * the start of one. Bytes that no jump reaches are left alone.
 */
import { createRequire } from 'node:module'
import type * as Iced from 'iced-x86'
import type { CodeFunction, Section } from './elf.ts'

export interface Instruction {
  readonly address: number
  readonly isCall: boolean
}

export interface InstructionFinder {
  /** Returns undefined if the function is outside the section, or there is any doubt about its instructions. */
  find(of: CodeFunction): readonly Instruction[] | undefined
}

/** `mov rbp, rsp`. After this instruction, that register points into the stack too. */
const SETS_FRAME_POINTER = Buffer.from([0x48, 0x89, 0xe5])

/** What the decoder has seen of one instruction. */
interface Decoded {
  readonly offset: number
  readonly flow: Iced.FlowControl
  readonly isShared: boolean
}

export class X64InstructionFinder implements InstructionFinder {
  /** The decoder takes 50 ms to load, and most runs never need it. */
  private readonly iced: typeof Iced = createRequire(import.meta.url)('iced-x86')
  private readonly instruction = new this.iced.Instruction()

  constructor(
    private readonly text: Section,
    private readonly isGo: boolean,
  ) {}

  find({ start, size }: CodeFunction): readonly Instruction[] | undefined {
    const from = start - this.text.address
    if (from < 0 || from + size > this.text.bytes.length) return undefined
    const { all, targets } = this.decode(this.text.bytes.subarray(from, from + size)) ?? {}
    if (all === undefined || targets === undefined) return undefined
    if (all.filter(({ offset }) => targets.has(offset)).length < targets.size) return undefined
    const { Call, IndirectCall, IndirectBranch, Return, UnconditionalBranch, Exception } = this.iced.FlowControl
    const hasJumpTable = all.some(({ flow }) => flow === IndirectBranch)
    const found: Instruction[] = []
    let isReached = true
    for (const { offset, flow, isShared } of all) {
      isReached ||= hasJumpTable || targets.has(offset)
      const isCall = flow === Call || flow === IndirectCall
      if (isReached && (isCall || isShared)) found.push({ address: start + offset, isCall })
      if (flow === Return || flow === UnconditionalBranch || flow === Exception) isReached = false
    }
    return found
  }

  private decode(code: Buffer): { all: Decoded[]; targets: Set<number> } | undefined {
    const { iced, instruction } = this
    const { ConditionalBranch, UnconditionalBranch, Exception } = iced.FlowControl
    const hasFramePointer = this.isGo || code.subarray(0, 32).includes(SETS_FRAME_POINTER)
    const decoder = new iced.Decoder(64, code, iced.DecoderOptions.None)
    const all: Decoded[] = []
    const targets = new Set<number>()
    try {
      for (let offset = 0; offset < code.length; offset += instruction.length) {
        decoder.decodeOut(instruction)
        const flow = instruction.flowControl
        if (flow === Exception && instruction.isInvalid) return undefined
        if (flow === ConditionalBranch || flow === UnconditionalBranch) {
          const target = Number(instruction.nearBranchTarget)
          if (target < code.length) targets.add(target)
        }
        all.push({ offset, flow, isShared: this.touchesSharedMemory(hasFramePointer) })
      }
      return { all, targets }
    } finally {
      decoder.free()
    }
  }

  private touchesSharedMemory(hasFramePointer: boolean): boolean {
    const { Register, Mnemonic } = this.iced
    const base = this.instruction.memoryBase
    if (base === Register.None && this.instruction.memoryIndex === Register.None) return false
    if (base === Register.RSP || (base === Register.RBP && hasFramePointer)) return false
    // In Go, this register points to the current goroutine.
    if (base === Register.R14 && this.isGo) return false
    const { mnemonic } = this.instruction
    return mnemonic !== Mnemonic.Lea && mnemonic !== Mnemonic.Nop
  }
}
