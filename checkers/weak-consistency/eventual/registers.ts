/**
 * Eventual consistency for registers, with one cell per register. A value may be final only if no acknowledged write
 * must come after it.
 */
import { type History, NONE } from '../../core/history/history.ts'
import { type RegisterSettings, show } from '../../core/model.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { NEVER } from '../../shared/part.ts'
import type { CompletedRead, ReplicaReads } from '../../shared/quiescence.ts'
import { type RegisterColumns, toRegisterColumns } from '../../shared/registers/registers.ts'
import { filterIndices } from '../../shared/sorting.ts'
import { CellHistory, type IllegalCellState, UNSETTLED, type UpdateOrder } from './cells.ts'

export interface RegisterOptions {
  /** With the order `any`: whether replicas and their clients may end in different states, if each of them is legal. */
  readonly mayDisagree?: boolean
  /** The initial values. Default: null. */
  readonly registers?: Pick<RegisterSettings, 'initial' | 'initialOf'>
}

/** One cell per register. Each value of a register is one state. */
export class RegisterCells extends CellHistory {
  readonly reads: readonly CompletedRead[]
  private readonly all: RegisterColumns
  /** The version that each of `reads` returned. */
  private readonly saw: Int32Array
  private states: readonly number[] = []
  /**
   * Used if `order` is `session`: the versions that a process saw and then overwrote, and that therefore cannot be
   * final.
   */
  private readonly replaced: ReadonlyMap<number, Replacement>

  constructor(
    history: History,
    quiescentFrom: number,
    order: UpdateOrder,
    meter: ResourceMeter,
    private readonly options: RegisterOptions,
  ) {
    const all = toRegisterColumns(history, { initial: null, ...options.registers, failedCas: 'drop', cas: true })
    const { start, end, key, observed, installed, versions } = all
    super(history, order, versions.keys, versions.size, Array(versions.keys).keys())
    this.all = all
    meter.bytes += all.size * 24 + versions.bytes + versions.size * 21
    for (let op = 0; op < all.size; op++) {
      meter.step()
      if (installed[op] === NONE) continue
      this.noteUpdate(key[op]!, key[op]!, installed[op]!, start[op]!, end[op]!)
    }
    this.replaced = order === 'session' ? findReplaced(all, meter) : new Map()
    const isRead = (op: number): boolean => installed[op] === NONE && observed[op] !== NONE
    const reading = Int32Array.from(filterIndices(all.size, isRead))
    reading.sort((a, b) => end[a]! - end[b]!)
    this.reads = Array.from(reading, (op) => ({ start: start[op]!, end: end[op]!, key: key[op]! }))
    this.saw = reading.map((op) => observed[op]!)
    this.reads.forEach((read, at) => {
      meter.step()
      const state = this.saw[at]!
      if (read.end <= quiescentFrom) this.early[state] = 1
      const first = this.first[state]!
      if (state < this.keys || (first !== NONE && first < read.end)) return
      const why = first === NONE ? 'it was never written' : 'its write began only later'
      this.phantoms.push({ cell: read.key, state, read: at, why })
    })
  }

  override isLegalFinalState(cell: number, state: number): boolean {
    return super.isLegalFinalState(cell, state) && this.findReplacement(state) === undefined
  }

  /**
   * Returns the write that overwrote this value, if any. A value that was written more than once is exempt, because it
   * may have been restored.
   */
  private findReplacement(state: number): Replacement | undefined {
    return this.updates[state] === 1 && state >= this.keys ? this.replaced.get(state) : undefined
  }

  cellsOf(key: number): readonly number[] {
    return [key]
  }

  visit(_: number, replicas: readonly ReplicaReads[]): void {
    this.states = replicas.map(({ last }) => {
      const first = this.saw[last[0]!]!
      if (last.every((read) => this.saw[read] === first)) return first
      // Then only the initial value can be wrong, and its version is the lowest.
      return this.options.mayDisagree ? Math.min(...last.map((read) => this.saw[read]!)) : UNSETTLED
    })
  }

  state(_: number, replica: number): number {
    return this.states[replica]!
  }

  protected mayRecur(_: number, state: number): boolean {
    return this.updates[state]! > 1
  }

  differs(_: number, read: number): boolean {
    return this.saw[read] !== this.states[0]
  }

  name(cell: number): string {
    return String(this.label(cell))
  }

  label(cell: number): string | number {
    return this.history.keys[cell] ?? 'the register'
  }

  describeState(cell: number, state: number): string {
    return `${this.name(cell)} = ${show(this.all.versions.value(state))}`
  }

  contradiction(cell: number, state: number): IllegalCellState | undefined {
    if (state >= this.keys && this.first[state] === NONE) return undefined
    const { history, all } = this
    const { partner, process } = history.columns
    const value = (version: number): string => show(all.versions.value(version))
    const replacement = this.findReplacement(state)
    if (replacement !== undefined) {
      const { knew, write } = replacement
      return {
        type: 'lost',
        updates: [this.first[state]!, all.start[knew]!, all.start[write]!],
        why:
          `process ${all.process[write]} had seen ${value(state)} before its write of ` +
          `${value(all.installed[write]!)}, which was acknowledged at ${history.moment(all.end[write]!)}`,
      }
    }
    const [before, acked] = [this.last[state]!, this.acked[cell]!]
    const after =
      before === NONE
        ? 'and the register held that before the first write'
        : `and began after every write of ${value(state)} was over (${history.moment(partner[before]!)})`
    return {
      type: 'lost',
      updates: before === NONE ? [acked] : [before, acked],
      why:
        `process ${process[acked]}'s write of ${value(all.installed[all.start.indexOf(acked)]!)} was acknowledged at ` +
        `${history.moment(partner[acked]!)} ${after}`,
    }
  }
}

/**
 * Evidence that a version was overwritten: one process read or wrote it in operation `knew`, and later overwrote it in
 * operation `write`.
 */
interface Replacement {
  readonly knew: number
  readonly write: number
}

/** Finds the versions that a process read or wrote and then overwrote with an acknowledged write. O(n). */
const findReplaced = (all: RegisterColumns, meter: ResourceMeter): ReadonlyMap<number, Replacement> => {
  const { key, process, end, observed, installed, versions } = all
  const replaced = new Map<number, Replacement>()
  /** For each process and key: its next acknowledged write. The scan runs backwards. */
  const nextWrites = new Map<number, number>()
  for (let op = all.size - 1; op >= 0; op--) {
    meter.step()
    if (end[op] === NEVER) continue
    const session = process[op]! * versions.keys + key[op]!
    const note = (version: number): void => {
      const write = nextWrites.get(session)
      if (write !== undefined && version !== NONE && version !== installed[write])
        replaced.set(version, { knew: op, write })
    }
    note(installed[op]!)
    if (installed[op] !== NONE) nextWrites.set(session, op)
    note(observed[op]!)
  }
  return replaced
}
