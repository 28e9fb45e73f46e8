/**
 * Names the function in which a process gets a fatal signal (`supervisor/scheduler/fatal.c`). All processes stand still
 * meanwhile. The memory, the files and the paths of the process are untrusted.
 */

import { lstatSync, openSync, readFileSync, readSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { codeOf } from '../../../../checkers/core/js-values.ts'
import type { CrashSite } from '../../../../checkers/shared/crash-site.ts'
import { withDescriptor } from '../../../../results/regular-file.ts'
import type { EventFields } from '../protocol.ts'
import { Elf } from './elf.ts'
import { isGoProgram, listGoFunctions } from './go.ts'
import { skipSandbox } from './programs.ts'
import { findSymbol } from './symbols.ts'
import { type Frame, findCaller } from './unwind.ts'

type Place = Omit<CrashSite, 'signal'>

/**
 * `stopped` has the indexes of pc, sp, fp and the link register in `Registers`, and `saved` has those on the stack of a
 * signal handler. A handler returns to the code in `sigreturn`.
 */
const LAYOUT =
  process.arch === 'arm64'
    ? { stopped: [32, 31, 29, 30], saved: [71, 70, 68, 69], sigreturn: '681180d2010000d4' }
    : { stopped: [16, 19, 4], saved: [21, 20, 15], sigreturn: '48c7c00f0000000f05' }
const SAVED_SIZE = 8 * 72
/** The higher bytes of an address are zero, or hold a signature. */
const ADDRESS_SIZE = 6
const MAX_FRAMES = 48
const MAX_NAME_LENGTH = 120

/** The caller of such code says more about a crash. The names are for programs that are linked statically. */
const RUNTIME_FILE = /^(libc|libpthread|libstdc\+\+|libc\+\+(abi)?|libgcc_s|ld)[.-]/
const RUNTIME_FUNCTION = /^(__|(std|core|alloc|panic_abort)::|(abort|raise|gsignal|pthread_kill|rust_panic)$)/

const CODE_MAPPING = /^(\w+)-(\w+) ..x. (\w+) \S+ \d+ +(\/.*)$/gm

const toFrame = (bytes: Buffer, indexes: readonly number[]): Frame => {
  const [pc, sp, fp, link] = indexes.map((index) => bytes.readUIntLE(8 * index, ADDRESS_SIZE))
  return { pc: pc!, sp: sp!, fp: fp!, link, isInterrupted: true }
}

const cleanName = (name: string): string => name.slice(0, MAX_NAME_LENGTH).replaceAll(/[\p{C};]/gu, '?')

/** A file may be missing or malformed, and an address may be wrong. That must not cost a run its verdict. */
const attempt = <T>(work: () => T): T | undefined => {
  try {
    return work()
  } catch (error) {
    if (error instanceof RangeError || codeOf(error) !== '') return undefined
    throw error
  }
}

const withFile = <T>(path: string, use: (fd: number) => T): T | undefined =>
  attempt(() => withDescriptor(openSync(path, 'r'), use))

/** A link could lead to a file of the host, and opening a FIFO would block. */
const isPlainFile = (root: string, path: string): boolean =>
  path.split('/').every((name, nth, names) => {
    if (nth === 0) return true
    const entry = attempt(() => lstatSync(root + names.slice(0, nth + 1).join('/')))
    return name !== '..' && (nth === names.length - 1 ? entry?.isFile() : entry?.isDirectory())
  })

const findFunction = (elf: Elf, address: number): string | undefined => {
  const symbol = findSymbol(elf, address)
  if (symbol !== undefined || !isGoProgram(elf)) return symbol
  const { functions } = listGoFunctions(elf, elf.readSection('.text').address)
  return functions.find(({ start, size }) => address >= start && address < start + size)?.name
}

class DyingThread {
  private readonly mappings: readonly { start: number; end: number; offset: number; path: string }[]

  /** @param folder its folder in /proc */
  constructor(private readonly folder: string) {
    this.mappings = [...readFileSync(`${folder}/maps`, 'utf8').matchAll(CODE_MAPPING)].map((line) => {
      const [start, end, offset] = line.slice(1, 4).map((hex) => Number.parseInt(hex, 16))
      return { start: start!, end: end!, offset: offset!, path: line[4]! }
    })
  }

  findSite(top: Frame, handledPc: number): Place | undefined {
    // If the handler of an earlier signal has not returned, the program has not survived that signal.
    const handled = handledPc === 0 ? undefined : this.findInterrupted(top, handledPc)
    for (const frame of this.walk(handled ?? top)) {
      if (RUNTIME_FILE.test(basename(this.locate(frame)?.path ?? ''))) continue
      const place = this.describe(frame)
      if (place === undefined) break
      if (!RUNTIME_FUNCTION.test(place.function ?? '')) return place
    }
    return this.describe(handled ?? top)
  }

  private findInterrupted(top: Frame, pc: number): Frame | undefined {
    for (const frame of this.walk(top)) if (frame.isInterrupted && frame.pc === pc) return frame
    return undefined
  }

  private *walk(top: Frame): Generator<Frame> {
    const readAddress = (at: number): number => this.read(at, ADDRESS_SIZE).readUIntLE(0, ADDRESS_SIZE)
    let frame: Frame | undefined = top
    for (let count = 0; frame !== undefined && count < MAX_FRAMES; count++) {
      const callee: Frame = frame
      if (this.read(callee.pc, LAYOUT.sigreturn.length / 2).toString('hex') === LAYOUT.sigreturn) {
        frame = attempt(() => toFrame(this.read(callee.sp, SAVED_SIZE), LAYOUT.saved))
        continue
      }
      yield callee
      frame = this.readCode(callee, (elf, address) =>
        findCaller(callee, { table: elf.readSection('.eh_frame'), processor: elf.processor, address }, readAddress),
      )
    }
  }

  /** Returns undefined for code without a file, such as that of a JIT compiler. */
  private describe(frame: Frame): Place | undefined {
    const found = this.locate(frame)
    if (found === undefined) return undefined
    const name = this.readCode(frame, findFunction)
    const offset = this.readCode(frame, (_, address) => address) ?? found.offset
    return { ...(name && { function: cleanName(name) }), file: cleanName(basename(found.path)), offset }
  }

  private locate({ pc, isInterrupted }: Frame): { path: string; offset: number } | undefined {
    // A call that never returns may be the last instruction of its function.
    const at = isInterrupted ? pc : pc - 1
    const mapping = this.mappings.find(({ start, end }) => at >= start && at < end)
    return mapping && { path: mapping.path, offset: at - mapping.start + mapping.offset }
  }

  private readCode<T>(frame: Frame, use: (elf: Elf, address: number) => T): T | undefined {
    const found = this.locate(frame)
    if (found === undefined || found.path.endsWith(' (deleted)')) return undefined
    // Outside a jail, a path begins with the folder of the sandbox.
    const [root, path] = [`${this.folder}/root`, skipSandbox(found.path)]
    if (!isPlainFile(root, path)) return undefined
    return withFile(root + path, (fd) => {
      const elf = new Elf(fd)
      return use(elf, elf.toAddress(found.offset))
    })
  }

  private read(address: number, size: number): Buffer {
    const bytes = Buffer.alloc(size)
    return bytes.subarray(0, withFile(`${this.folder}/mem`, (fd) => readSync(fd, bytes, 0, size, address)) ?? 0)
  }
}

/**
 * Answers the event `fatal_signal`, which lets the process die.
 * @param proc the path on this host of the supervisor's /proc
 */
export const readCrashSite = (proc: string, event: EventFields<'fatal_signal'>): Place | undefined => {
  const { tid, registers, handledPc, fd } = event
  const find = () => new DyingThread(`${proc}/${tid}`).findSite(toFrame(registers, LAYOUT.stopped), handledPc)
  const place = registers.length === 0 ? undefined : attempt(find)
  // The supervisor is process 1 of its namespace.
  writeFileSync(`${proc}/1/fd/${fd}`, '\n')
  return place
}
