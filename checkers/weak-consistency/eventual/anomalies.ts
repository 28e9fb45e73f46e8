/**
 * Collects and formats violations of eventual consistency. They are recorded per cell, which is a register or one
 * element of a set. Each anomaly type is reported once, with a short proof for one example.
 */
import type { Anomaly } from '../../core/checker.ts'
import { appendTo } from '../../core/maps.ts'
import { abbreviateList, makeAnomaly } from '../../shared/format.ts'
import type { ReplicaReads } from '../../shared/quiescence.ts'
import type { CellHistory } from './cells.ts'

/** The final state of a register or set element at one replica. */
export interface ReplicaState {
  readonly replica: ReplicaReads
  readonly state: number
}

interface Divergence {
  readonly cell: number
  readonly pair: readonly [ReplicaState, ReplicaState]
}

interface WrongState {
  readonly cell: number
  readonly state: number
  readonly replica: ReplicaReads
  readonly replicas: number
}

export class EventualAnomalies {
  private readonly divergences: Divergence[] = []
  private readonly wrong = new Map<string, WrongState[]>()

  constructor(private readonly cells: CellHistory) {}

  noteDivergence(cell: number, pair: readonly [ReplicaState, ReplicaState]): void {
    this.divergences.push({ cell, pair })
  }

  /** Records that these replicas agree on a state that no order of the updates produces. */
  noteWrongState(cell: number, state: number, replicas: readonly ReplicaReads[]): void {
    const { type } = this.cells.contradiction(cell, state) ?? {}
    // If no update could have produced the state, skip it here: it is reported as a phantom.
    if (type === undefined) return
    appendTo(this.wrong, type, { cell, state, replica: replicas[0]!, replicas: replicas.length })
  }

  formatAnomalies(): readonly (Anomaly | undefined)[] {
    return [
      this.formatDivergence(),
      ...['lost', 'resurrected'].map((type) => this.formatWrongState(type)),
      this.formatPhantom(),
      this.formatDuplicated(),
    ]
  }

  counts(): Readonly<Record<string, number>> {
    return {
      divergent: this.divergences.length,
      lost: this.wrong.get('lost')?.length ?? 0,
      resurrected: this.wrong.get('resurrected')?.length ?? 0,
      phantom: new Set(this.cells.phantoms.map(({ cell, state }) => `${cell} ${state}`)).size,
      duplicated: new Set(this.cells.duplicates.map(({ cell }) => cell)).size,
    }
  }

  private formatDivergence(): Anomaly | undefined {
    const { cells } = this
    const [example] = this.divergences
    if (example === undefined) return undefined
    const { cell, pair } = example
    const reads = pair.map(({ replica }) => replica.last.at(-1)!)
    const states = pair.map(
      ({ replica, state }, at) => `${replica.name} ${cells.describeState(cell, state)} ${this.formatRead(reads[at]!)}`,
    )
    const summary = `the replicas differ in the end about ${this.formatCells(this.divergences)}: ${states.join(', ')}`
    return this.anomaly('divergence', summary, this.divergences, reads)
  }

  private formatWrongState(type: string): Anomaly | undefined {
    const [example, ...others] = this.wrong.get(type) ?? []
    if (example === undefined) return undefined
    const { cells } = this
    const { cell, state, replica, replicas } = example
    const { updates, why } = cells.contradiction(cell, state)!
    const read = replica.last.at(-1)!
    const who = replicas === 1 ? replica.name : `all ${replicas} replicas agree and ${replica.name}`
    const summary =
      `${this.formatCells([example, ...others])} ${others.length === 0 ? 'is' : 'are'} ${type}: ` +
      `${who} ${cells.describeState(cell, state)} ${this.formatRead(read)}, but ${why}`
    return this.anomaly(type, summary, [example, ...others], [read], updates)
  }

  private formatPhantom(): Anomaly | undefined {
    const { phantoms } = this.cells
    const [example] = phantoms
    if (example === undefined) return undefined
    const { cell, state, read, why } = example
    const summary =
      `${this.formatCells(phantoms)}: ${this.formatReader(read)} saw that the replica ` +
      `${this.cells.describeState(cell, state)}, but ${why}`
    return this.anomaly('phantom', summary, phantoms, [read])
  }

  private formatDuplicated(): Anomaly | undefined {
    const { duplicates } = this.cells
    const [example] = duplicates
    if (example === undefined) return undefined
    const summary =
      `${this.formatCells(duplicates)} more than once in a read: ${this.formatReader(example.read)} ` +
      `read ${this.cells.name(example.cell)} more than once`
    return this.anomaly('duplicated', summary, duplicates, [example.read])
  }

  private anomaly(
    type: string,
    summary: string,
    cells: readonly { readonly cell: number }[],
    reads: readonly number[],
    updates: readonly number[] = [],
  ): Anomaly {
    const positions = [...updates, ...reads.map((read) => this.cells.reads[read]!.start)]
    const elements = distinctCells(cells)
      .slice(0, 1000)
      .map((cell) => this.cells.label(cell))
    return { ...makeAnomaly(this.cells.history, type, summary, positions), elements }
  }

  private formatCells(some: readonly { readonly cell: number }[]): string {
    const cells = distinctCells(some)
    if (cells.length === 1) return this.cells.name(cells[0]!)
    const names = cells.map((cell) => String(this.cells.label(cell)))
    return `${cells.length} (${abbreviateList(names)})`
  }

  /** Identifies a read, e.g. "(process 3's read of 12.410 s)". */
  private formatRead(read: number): string {
    const { history, reads } = this.cells
    const { start } = reads[read]!
    return `(process ${history.columns.process[start]}'s read of ${history.moment(start)})`
  }

  private formatReader(read: number): string {
    const { history, reads } = this.cells
    const { start, end } = reads[read]!
    return `process ${history.columns.process[start]}, reading at ${history.moment(end)},`
  }
}

const distinctCells = (some: readonly { readonly cell: number }[]): readonly number[] => [
  ...new Set(some.map(({ cell }) => cell)),
]
