/**
 * Formats set anomalies. Each type gets one sentence and a minimal proof for one example element. For a lost element,
 * the proof is its add and the last read that should have contained it.
 */
import type { Anomaly } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { show } from '../../core/model.ts'
import { abbreviateList, makeAnomaly, pluralize } from '../../shared/format.ts'
import { type ElementTimelines, NEVER } from './element-fates.ts'
import type { ReplicaGap } from './final-gaps.ts'

/**
 * The IDs of a set's elements, grouped by outcome (lost, stale, and so on). Each list is in order of first appearance.
 */
export interface ElementsByOutcome {
  /** Number of acknowledged adds. */
  acked: number
  readonly lost: number[]
  /** Elements that some replicas have in their final reads and others lack. */
  readonly divergent: number[]
  readonly stale: number[]
  readonly unexpected: number[]
  readonly duplicated: number[]
  readonly recovered: number[]
  readonly unjudged: number[]
}

export class AnomalyFormatter {
  constructor(
    private readonly history: History,
    private readonly fates: ElementTimelines,
    private readonly groups: ElementsByOutcome,
  ) {}

  formatLost(): Anomaly | undefined {
    const { lost } = this.groups
    if (lost.length === 0) return undefined
    const [example] = lost as [number]
    const { start } = this.fates.reads[this.fates.missing[example]!]!
    const [first, last] = this.formatTimeRange(lost)
    const acknowledged = lost.every((element) => this.fates.acked[element]! >= 0)
    const what = acknowledged
      ? `${lost.length} of ${this.groups.acked} acknowledged adds ${isOrAre(lost)} lost`
      : `${pluralize(lost.length, 'element')} that had been there ${isOrAre(lost)} lost`
    const when = lost.length === 1 ? `at ${first}` : `from ${first} to ${last}`
    const summary =
      `${what}: ${formatElements(this.fates, lost)}, ${acknowledged ? 'acknowledged' : 'there'} ${when}; ` +
      `${this.name(example)} is missing from the read that ${this.process(start)} began ` +
      `at ${this.time(start)}, and no read from then on holds it`
    return this.anomaly('lost', summary, lost, [...this.proveExistence(example), start])
  }

  formatDivergence(gaps: readonly ReplicaGap[]): Anomaly | undefined {
    const [gap] = gaps
    if (gap === undefined) return undefined
    const { divergent, acked } = this.groups
    const [example] = gap.elements as readonly [number]
    const { start } = this.fates.reads[gap.read]!
    const sites = gaps.map(
      ({ site, elements }) => `${site} lacks ${elements.length} (${formatElements(this.fates, elements)})`,
    )
    const summary =
      `${divergent.length} of ${acked} acknowledged adds ${isOrAre(divergent)} missing from some replicas ` +
      `in the end: ${abbreviateList(sites)}; ${this.name(example)}, acknowledged at ` +
      `${this.time(this.fates.acked[example]!)}, ` +
      `is missing from the last read of ${gap.site}, begun at ${this.time(start)}`
    return this.anomaly('divergence', summary, divergent, [this.fates.ackedAdd[example]!, start])
  }

  formatStaleRead(): Anomaly | undefined {
    const { stale } = this.groups
    if (stale.length === 0) return undefined
    const [example] = stale as [number]
    const { start } = this.fates.reads[this.fates.missing[example]!]!
    const summary =
      `${pluralize(stale.length, 'element')} already there when a read without ${stale.length === 1 ? 'it' : 'them'} began: ` +
      `${formatElements(this.fates, stale)}; ${this.name(example)} was there by ` +
      `${this.time(this.findKnownPosition(example))} and is missing from the read that ` +
      `${this.process(start)} began at ${this.time(start)}`
    return this.anomaly('stale-read', summary, stale, [...this.proveExistence(example), start])
  }

  formatUnexpected(): Anomaly | undefined {
    const { unexpected } = this.groups
    if (unexpected.length === 0) return undefined
    const [example] = unexpected as [number]
    const read = this.fates.reads[this.fates.unexpected[example]!]!
    const attempted = this.fates.attempted[example]!
    const why =
      attempted === NEVER
        ? 'nobody ever added it'
        : this.fates.added[example] === NEVER
          ? 'every add of it failed'
          : 'its add began only later'
    const summary =
      `${pluralize(unexpected.length, 'element')} in a read that could not be there: ${formatElements(this.fates, unexpected)}; ` +
      `${this.process(read.start)} read ${this.name(example)} at ${this.time(read.end)}, but ${why}`
    const add = attempted === NEVER ? [] : [attempted]
    return this.anomaly('unexpected', summary, unexpected, [...add, read.start])
  }

  formatDuplicated(): Anomaly | undefined {
    const { duplicated } = this.groups
    if (duplicated.length === 0) return undefined
    const [example] = duplicated as [number]
    const read = this.fates.reads[this.fates.doubled[example]!]!
    const summary =
      `${pluralize(duplicated.length, 'element')} more than once in one read: ${formatElements(this.fates, duplicated)}; ` +
      `${this.process(read.start)} read ${this.name(example)} more than once at ${this.time(read.end)}`
    const attempted = this.fates.attempted[example]!
    const add = attempted === NEVER ? [] : [attempted]
    return this.anomaly('duplicated', summary, duplicated, [...add, read.start])
  }

  private anomaly(type: string, summary: string, elements: readonly number[], positions: readonly number[]): Anomaly {
    // Leave out the adds of initial elements: they are not in the history, and have negative positions.
    const proof = positions.filter((position) => position >= 0)
    const values = elements.map((element) => this.fates.elements[element]!)
    return makeAnomaly(this.history, type, summary, proof, values)
  }

  /** Lists the operations that prove that the element was in the set before the read that missed it. */
  private proveExistence(element: number): number[] {
    const { acked, ackedAdd, attempted, firstSeen, missing, reads } = this.fates
    const lacking = reads[missing[element]!]!
    if (acked[element] !== NEVER && acked[element]! < lacking.start) return [ackedAdd[element]!]
    const seenBy = this.history.columns.partner[firstSeen[element]!]!
    return attempted[element] === NEVER ? [seenBy] : [attempted[element]!, seenBy]
  }

  /** Returns the history position from which the element was certainly in the set. */
  private findKnownPosition(element: number): number {
    const acked = this.fates.acked[element]!
    const seen = this.fates.firstSeen[element]!
    const lacking = this.fates.reads[this.fates.missing[element]!]!
    return acked !== NEVER && acked < lacking.start ? acked : seen
  }

  private formatTimeRange(elements: readonly number[]): readonly [first: string, last: string] {
    const at = elements.map((element) => this.findKnownPosition(element))
    const first = at.reduce((a, b) => Math.min(a, b))
    const last = at.reduce((a, b) => Math.max(a, b))
    return [this.time(first), this.time(last)]
  }

  private name(element: number): string {
    return show(this.fates.elements[element]!)
  }

  private process(position: number): string {
    return `process ${this.history.columns.process[position]}`
  }

  private time(position: number): string {
    return position < 0 ? 'the beginning' : this.history.moment(position)
  }
}

export const formatElements = ({ elements }: ElementTimelines, some: readonly number[]): string =>
  abbreviateList(some.map((element) => show(elements[element]!)))

const isOrAre = ({ length }: readonly number[]): string => (length === 1 ? 'is' : 'are')
