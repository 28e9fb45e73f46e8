/**
 * Collects violations of eventual consistency by cell. Each anomaly type is reported once, with a short proof for one
 * example cell.
 */
import type { Anomaly } from '../../core/checker.ts'
import { appendTo } from '../../core/maps.ts'
import { abbreviateList, makeAnomaly } from '../../shared/format.ts'
import type { ReplicaReads } from '../../shared/quiescence.ts'
import type { Cells } from './cells.ts'

/** The last state of a cell at one replica. */
export interface ReplicaState {
  readonly site: ReplicaReads
  readonly state: number
}

interface Divergence {
  readonly cell: number
  readonly pair: readonly [ReplicaState, ReplicaState]
}

interface Wrong {
  readonly cell: number
  readonly state: number
  readonly site: ReplicaReads
  readonly sites: number
}

export class EventualAnomalies {
  private readonly divergences: Divergence[] = []
  private readonly wrong = new Map<string, Wrong[]>()

  constructor(private readonly cells: Cells) {}

  noteDivergence(cell: number, pair: readonly [ReplicaState, ReplicaState]): void {
    this.divergences.push({ cell, pair })
  }

  /** Records that these replicas agree on a state that no order of the updates produces. */
  noteWrongState(cell: number, state: number, sites: readonly ReplicaReads[]): void {
    const { type } = this.cells.contradiction(cell, state) ?? {}
    // A state that no update produces is reported as a phantom instead.
    if (type === undefined) return
    appendTo(this.wrong, type, { cell, state, site: sites[0]!, sites: sites.length })
  }

  formatAnomalies(): readonly (Anomaly | undefined)[] {
    return [
      this.formatDivergence(),
      ...['lost', 'resurrected'].map((type) => this.formatWrongState(type)),
      this.phantom(),
      this.duplicated(),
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
    const reads = pair.map(({ site }) => site.last.at(-1)!)
    const told = pair.map(
      ({ site, state }, at) =>
        `${site.name} ${cells.describeState(cell, state)} ${this.at(reads[at]!)}`,
    )
    const summary = `the replicas differ in the end about ${this.list(this.divergences)}: ${told.join(', ')}`
    return this.anomaly('divergence', summary, this.divergences, reads)
  }

  private formatWrongState(type: string): Anomaly | undefined {
    const [example, ...others] = this.wrong.get(type) ?? []
    if (example === undefined) return undefined
    const { cells } = this
    const { cell, state, site, sites } = example
    const { updates, why } = cells.contradiction(cell, state)!
    const read = site.last.at(-1)!
    const who = sites === 1 ? site.name : `all ${sites} replicas agree and ${site.name}`
    const summary =
      `${this.list([example, ...others])} ${others.length === 0 ? 'is' : 'are'} ${type}: ` +
      `${who} ${cells.describeState(cell, state)} ${this.at(read)}, but ${why}`
    return this.anomaly(type, summary, [example, ...others], [read], updates)
  }

  private phantom(): Anomaly | undefined {
    const { phantoms } = this.cells
    const [example] = phantoms
    if (example === undefined) return undefined
    const { cell, state, read, why } = example
    const summary =
      `${this.list(phantoms)}: ${this.who(read)} saw that the replica ` +
      `${this.cells.describeState(cell, state)}, but ${why}`
    return this.anomaly('phantom', summary, phantoms, [read])
  }

  private duplicated(): Anomaly | undefined {
    const { duplicates } = this.cells
    const [example] = duplicates
    if (example === undefined) return undefined
    const summary =
      `${this.list(duplicates)} more than once in a read: ${this.who(example.read)} ` +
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
    const elements = distinct(cells)
      .slice(0, 1000)
      .map((cell) => this.cells.label(cell))
    return { ...makeAnomaly(this.cells.history, type, summary, positions), elements }
  }

  private list(some: readonly { readonly cell: number }[]): string {
    const cells = distinct(some)
    if (cells.length === 1) return this.cells.name(cells[0]!)
    const names = cells.map((cell) => String(this.cells.label(cell)))
    return `${cells.length} (${abbreviateList(names)})`
  }

  /** `(process 3's read of 12.410 s)` */
  private at(read: number): string {
    const { history, reads } = this.cells
    const { start } = reads[read]!
    return `(process ${history.columns.process[start]}'s read of ${history.moment(start)})`
  }

  private who(read: number): string {
    const { history, reads } = this.cells
    const { start, end } = reads[read]!
    return `process ${history.columns.process[start]}, reading at ${history.moment(end)},`
  }
}

const distinct = (some: readonly { readonly cell: number }[]): readonly number[] => [
  ...new Set(some.map(({ cell }) => cell)),
]
