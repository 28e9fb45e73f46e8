/**
 * Lists the places of a program that may get a probe (`supervisor/probes/probes.c`), and names them. Decoding a large
 * program takes seconds, so a process keeps its tables for later runs.
 */
import { createHash } from 'node:crypto'
import { closeSync, fstatSync, openSync, readlinkSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { binarySearch } from '../../../../checkers/shared/sorting.ts'
import type { CodePlace } from '../../../plugin/capabilities/preemption.ts'
import type { EventFields } from '../protocol.ts'
import { Arm64InstructionFinder } from './arm64-instructions.ts'
import { type CodeFunction, Elf, type FunctionList, type Section } from './elf.ts'
import { isGoProgram, listGoFunctions } from './go.ts'
import { listGoEntryPoints } from './go-entrances.ts'
import { type InstructionFinder, X64InstructionFinder } from './instructions.ts'
import { isInterpreterOrVm, isSystemProgram } from './programs.ts'
import { listNativeFunctions } from './symbols.ts'

/** The order of `Purpose` in `supervisor/base/state.h`. */
const PURPOSES = ['pauses', 'coverage'] as const
type Purpose = (typeof PURPOSES)[number]

/** The sizes of the ID and the count, and of a `Place`, as in `supervisor/probes/probes.h`. */
const HEADER_SIZE = 16
const PLACE_SIZE = 12
/** `opcodeSize` is the size of `Opcode` in `supervisor/base/`. */
const PROCESSORS = {
  'x86-64': { Finder: X64InstructionFinder, opcodeSize: 1 },
  arm64: { Finder: Arm64InstructionFinder, opcodeSize: 4 },
}
const MAX_TABLES = 64
/**
 * If fewer of its functions decode, the list of a program's functions is probably wrong, and the others decode by
 * chance.
 */
const MIN_DECODED_SHARE = 0.9
/** Symbols of interpreters that a program may have under any name. */
const RUNTIME_SYMBOL = /\0(_ZN2v87Isolate|Py_Initialize|JLI_Launch)/

interface Place {
  readonly address: number
  readonly isCall: boolean
  /** The index of the function that it belongs to. */
  readonly owner: number
}

export class PlaceTable {
  /** The table as the supervisor reads it. */
  readonly bytes: Buffer
  /** For each place, the index of its function. */
  readonly owners: Uint32Array
  private readonly entry: number

  /** @param places sorted by address */
  constructor(
    readonly id: number,
    readonly list: FunctionList,
    places: readonly Place[],
    { entry, processor }: Elf,
    text: Section,
  ) {
    const { opcodeSize } = PROCESSORS[processor]
    this.entry = entry
    this.owners = Uint32Array.from(places, ({ owner }) => owner)
    this.bytes = Buffer.alloc(HEADER_SIZE + PLACE_SIZE * places.length)
    this.bytes.writeUIntLE(id, 0, 6)
    this.bytes.writeUInt32LE(places.length, 8)
    for (const [index, { address, isCall }] of places.entries()) {
      const at = HEADER_SIZE + PLACE_SIZE * index
      this.bytes.writeInt32LE(address - entry, at)
      this.bytes.writeUInt32LE(text.bytes.readUIntLE(address - text.address, opcodeSize), at + 4)
      this.bytes[at + 8] = Number(isCall)
    }
  }

  describe(index: number): CodePlace {
    const owner = this.list.functions[this.owners[index]!]!
    const address = this.readAddress(index)
    const row = this.list.listLines(owner).findLast((one) => one.address <= address)
    const source = row && { source: `${basename(row.file)}:${row.line}` }
    return { function: owner.name, offset: address - owner.start, ...source }
  }

  /** Returns the indexes of the places that match. `CodePlace` has the rules. */
  find({ function: name, source, offset }: CodePlace): readonly number[] {
    const hasLine = (one: CodeFunction): boolean =>
      this.list.listLines(one).some(({ file, line }) => `${basename(file)}:${line}` === source)
    const all = this.list.functions
      .filter((one) => (name === undefined ? hasLine(one) : one.name === name))
      .flatMap((one) => this.listPlacesOf(one))
      .map((index) => ({ index, ...this.describe(index) }))
    const onLine = all.filter((one) => one.source === source)
    const exact = onLine.filter((one) => one.offset === offset)
    const found = [exact, onLine, name === undefined ? [] : all].find(({ length }) => length > 0)
    return found?.map(({ index }) => index) ?? []
  }

  private listPlacesOf({ start, size }: CodeFunction): readonly number[] {
    const [from, to] = [start, start + size].map((address) =>
      binarySearch(0, this.owners.length, (index) => this.readAddress(index) >= address),
    ) as [number, number]
    return Array.from({ length: to - from }, (_, nth) => from + nth)
  }

  private readAddress(index: number): number {
    return this.entry + this.bytes.readInt32LE(HEADER_SIZE + PLACE_SIZE * index)
  }
}

/** The tables by ID. The last one was used last. */
const tables = new Map<number, PlaceTable>()

/** Returns a table that the supervisor of a current run has. */
export const findPlaceTable = (id: number): PlaceTable | undefined => tables.get(id)

const listPausePlaces = ({ functions }: FunctionList, finder: InstructionFinder): Place[] => {
  const places: Place[] = []
  let [decoded, end] = [0, 0]
  for (const [owner, one] of functions.entries()) {
    const found = one.start < end ? undefined : finder.find(one)
    if (found === undefined) continue
    for (const { address, isCall } of found) places.push({ address, isCall, owner })
    decoded++
    end = one.start + one.size
  }
  return decoded >= MIN_DECODED_SHARE * functions.length ? places : []
}

const buildTable = (id: number, purpose: Purpose, elf: Elf, text: Section): PlaceTable => {
  const create = (list: FunctionList, places: readonly Place[]) => new PlaceTable(id, list, places, elf, text)
  const { Finder } = PROCESSORS[elf.processor]
  const isInText = ({ start }: CodeFunction): boolean =>
    start >= text.address && start < text.address + text.bytes.length
  if (!isGoProgram(elf)) {
    const all = listNativeFunctions(elf)
    const list = { ...all, functions: all.functions.filter(isInText) }
    return create(list, listPausePlaces(list, new Finder(text, false)))
  }
  const all = listGoFunctions(elf, text.address)
  const finder = new Finder(text, true)
  if (purpose === 'pauses') return create(all, listPausePlaces(all, finder))
  const own = { ...all, functions: all.functions.filter(({ isOwn }) => isOwn) }
  const isSound = listPausePlaces(own, finder).length > 0
  return create(own, isSound ? listGoEntryPoints(own) : [])
}

/** Returns undefined for a program that gets no probes. @throws RangeError if the file is malformed */
const loadTable = (fd: number, path: string, purpose: Purpose): PlaceTable | undefined => {
  if (isInterpreterOrVm(path)) return undefined
  const elf = new Elf(fd)
  if (purpose === 'coverage' && (isSystemProgram(path) || !isGoProgram(elf))) return undefined
  if (RUNTIME_SYMBOL.test(elf.readSection('.dynstr').bytes.toString('latin1'))) return undefined
  const text = elf.readSection('.text')
  const hash = createHash('sha1')
    .update(`${purpose} ${fstatSync(fd).size}`)
    .update(text.bytes)
  // Two builds with the same code may differ in their lines.
  for (const name of ['.note.gnu.build-id', '.note.go.buildid']) hash.update(elf.readSection(name).bytes)
  const id = 1 + hash.digest().readUIntLE(0, 5)
  const table = tables.get(id) ?? buildTable(id, purpose, elf, text)
  tables.delete(id)
  tables.set(id, table)
  if (tables.size > MAX_TABLES) tables.delete(tables.keys().next().value!)
  return table
}

/**
 * Returns the table of an executable file, or undefined if it gets no probes.
 * @param path its name as the supervisor sees it
 */
export const readPlaceTable = (file: string, path: string, purpose: Purpose) => {
  const fd = openSync(file, 'r')
  try {
    return loadTable(fd, path, purpose)
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  } finally {
    closeSync(fd)
  }
}

/** Answers the event `find_places`. @param proc the path on this host of the supervisor's /proc */
export const sendPlaces = (proc: string, { pid, purpose, fd }: EventFields<'find_places'>): void => {
  const file = `${proc}/${pid}/exe`
  const table = readPlaceTable(file, readlinkSync(file), PURPOSES[purpose]!)
  // The supervisor is process 1 of its namespace.
  writeFileSync(`${proc}/1/fd/${fd}`, table?.bytes ?? Buffer.alloc(HEADER_SIZE))
}
