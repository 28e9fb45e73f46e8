/**
 * Checks order rules on the reads of a grow-only set. The first four are the session guarantees (Terry et al. 1994),
 * which together give causal consistency. With `long-fork` they give sequential consistency: the reads then form a
 * chain under inclusion, and each add can be placed just before the first read that contains it.
 *
 * Each rule has the name of the anomaly that violates it:
 * - `read-your-writes`: a read contains the acknowledged adds of its own process.
 * - `monotonic-reads`: a read is a superset of the previous read of its process.
 * - `monotonic-writes`: a read that contains x also contains the earlier adds of the process that added x.
 * - `writes-follow-reads`: a read that contains x also contains everything that x's process had read before adding x.
 * - `long-fork`: of any two reads, one is a subset of the other.
 * - `causal-reverse`: a read that contains x also contains every element acknowledged before the add of x began.
 *
 * Assumes that every element is added once, and that no read contains an element twice or before its add. O(length of
 * the reads); without `long-fork`, `writes-follow-reads` multiplies that by the number of processes.
 */
import type { Anomaly } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { appendTo } from '../../core/maps.ts'
import { show } from '../../core/model.ts'
import { makeAnomaly } from '../../shared/format.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import type { SetRead } from '../../shared/set-history.ts'
import { type ElementTimelines, NEVER } from './element-fates.ts'

export const orderRules = [
  'read-your-writes',
  'monotonic-reads',
  'monotonic-writes',
  'writes-follow-reads',
  'long-fork',
  'causal-reverse',
] as const
export type OrderRule = (typeof orderRules)[number]

const causal = ['read-your-writes', 'monotonic-reads', 'monotonic-writes', 'writes-follow-reads'] as const

/** The rules that make up each promise that lets reads lag. The last rule sets it apart from weaker promises. */
export const orderRulesByPromise = {
  'ordered-sequential': orderRules,
  sequential: [...causal, 'long-fork'],
  causal,
  'linearizable-writes': ['causal-reverse'],
  pram: ['read-your-writes', 'monotonic-reads', 'monotonic-writes'],
  'consistent-prefix': ['monotonic-reads', 'monotonic-writes', 'long-fork'],
  'writes-follow-reads': ['monotonic-reads', 'writes-follow-reads'],
  'monotonic-writes': ['monotonic-reads', 'monotonic-writes'],
  'monotonic-reads': ['monotonic-reads'],
  'read-your-writes': ['read-your-writes'],
} as const satisfies Readonly<Record<string, readonly OrderRule[]>>

/** Returns the first violation of any of the given rules, or undefined if all hold. */
export const findOrderViolation = (
  history: History,
  fates: ElementTimelines,
  rules: readonly OrderRule[],
  meter: ResourceMeter,
): Anomaly | undefined => {
  if (rules.length === 0) return undefined
  const order = new ReadOrder(history, fates, rules, meter)
  const fork = rules.includes('long-fork') ? order.findFork() : undefined
  // Report a long fork only if no other rule is violated, because the other proofs are easier to read.
  return order.findRuleViolation() ?? fork
}

class ReadOrder {
  /** For each element, the last read passed to `mark` that contains it. This makes membership tests O(1). */
  private readonly lastReadWith: (SetRead | undefined)[]
  /** For each element, the last acknowledged add and the last read that its process made before adding it. */
  private readonly previousAdd: Int32Array
  private readonly readBeforeAdd: (SetRead | undefined)[]
  /** For each read: how many acknowledged adds its process had made before, and the process's previous read. */
  private readonly before = new Map<SetRead, { adds: number; read: SetRead | undefined }>()
  /** The acknowledged adds of each process, in program order. */
  private readonly addsByProcess = new Map<number, number[]>()
  /** The acknowledged elements, in the order of their acknowledgements. */
  private readonly acknowledged: readonly number[]
  /**
   * True once we know that the reads are totally ordered by inclusion. A subset test then only has to compare sizes.
   */
  private isChain = false

  constructor(
    private readonly history: History,
    private readonly fates: ElementTimelines,
    private readonly rules: readonly OrderRule[],
    private readonly meter: ResourceMeter,
  ) {
    const { elements, added, acked, reads } = fates
    this.lastReadWith = new Array(elements.length).fill(undefined)
    this.readBeforeAdd = new Array(elements.length).fill(undefined)
    this.previousAdd = new Int32Array(elements.length).fill(NEVER)
    const attempted = [...elements.keys()].filter((element) => added[element]! >= 0)
    this.acknowledged = attempted.filter((element) => acked[element]! >= 0).sort((a, b) => acked[a]! - acked[b]!)
    const getStart = (step: number | SetRead): number => (typeof step === 'number' ? added[step]! : step.start)
    const lastReads = new Map<number, SetRead>()
    for (const step of [...attempted, ...reads].sort((a, b) => getStart(a) - getStart(b))) {
      const process = this.processAt(getStart(step))
      const adds = this.addsByProcess.get(process) ?? []
      if (typeof step === 'number') {
        this.previousAdd[step] = adds.at(-1) ?? NEVER
        this.readBeforeAdd[step] = lastReads.get(process)
        if (acked[step]! >= 0) appendTo(this.addsByProcess, process, step)
      } else {
        this.before.set(step, { adds: adds.length, read: lastReads.get(process) })
        lastReads.set(process, step)
      }
    }
  }

  /**
   * Finds a long fork: two reads of which neither is a subset of the other, such as {1, 2} and {1, 3}. It sorts the
   * reads by size and compares neighbours. If each read is a subset of the next, there is no fork.
   */
  findFork(): Anomaly | undefined {
    const bySize = this.fates.reads.toSorted((a, b) => a.elements.length - b.elements.length)
    for (let at = 1; at < bySize.length; at++) {
      const [smaller, larger] = [bySize[at - 1]!, bySize[at]!]
      this.mark(larger)
      const missing = this.findMissing(larger, smaller.elements)
      if (missing === undefined) continue
      this.mark(smaller)
      const other = this.findMissing(smaller, larger.elements)!
      const why = `holds ${this.name(other)}, and ${this.describe(smaller)} shows the opposite`
      return this.report('long-fork', larger, missing, why, [smaller.start, this.getAddPosition(other)])
    }
    this.isChain = true
    return undefined
  }

  /** Finds a read that lacks an element required by a rule other than `long-fork`. */
  findRuleViolation(): Anomaly | undefined {
    const checks = {
      'read-your-writes': this.checkOwnAdds,
      'monotonic-reads': this.checkPreviousRead,
      'monotonic-writes': this.checkEarlierAdds,
      'writes-follow-reads': this.checkReadsBeforeAdds,
      'causal-reverse': this.checkAcknowledgedAdds,
    }
    const chosen = this.rules.flatMap((rule) => (rule === 'long-fork' ? [] : [checks[rule]]))
    for (const read of this.fates.reads) {
      this.mark(read)
      for (const check of chosen) {
        const anomaly = check.call(this, read)
        if (anomaly !== undefined) return anomaly
      }
    }
    return undefined
  }

  private checkOwnAdds(read: SetRead): Anomaly | undefined {
    const own = this.addsByProcess.get(this.processAt(read.start)) ?? []
    const missing = this.findMissing(read, own.slice(0, this.before.get(read)!.adds))
    if (missing === undefined) return undefined
    return this.report('read-your-writes', read, missing, 'follows its own add of that element', [])
  }

  private checkPreviousRead(read: SetRead): Anomaly | undefined {
    const previous = this.before.get(read)!.read
    const missing = previous && this.findMissingFromRead(read, previous)
    if (missing === undefined) return undefined
    const why = `follows ${this.describe(previous!)}, which held it`
    return this.report('monotonic-reads', read, missing, why, [previous!.start])
  }

  private checkEarlierAdds(read: SetRead): Anomaly | undefined {
    for (const element of read.elements) {
      const earlier = this.previousAdd[element]!
      if (earlier === NEVER || this.lastReadWith[earlier] === read) continue
      const why = `holds ${this.name(element)}, which the same process added later`
      return this.report('monotonic-writes', read, earlier, why, [this.getAddPosition(element)])
    }
    return undefined
  }

  private checkReadsBeforeAdds(read: SetRead): Anomaly | undefined {
    // A subset test can cost the length of a read, so test only the latest relevant read of each process. That is
    // enough because this rule is always checked together with `monotonic-reads`.
    const lastAdds = new Map<number, number>()
    for (const element of read.elements) {
      const earlier = this.readBeforeAdd[element]
      if (earlier === undefined || this.isKnownToHold(read, earlier)) continue
      const process = this.processAt(earlier.start)
      const last = lastAdds.get(process)
      if (last === undefined || this.getAddPosition(last) < this.getAddPosition(element)) lastAdds.set(process, element)
    }
    for (const element of lastAdds.values()) {
      const earlier = this.readBeforeAdd[element]!
      const missing = this.findMissingFromRead(read, earlier)
      if (missing === undefined) continue
      const why = `holds ${this.name(element)}, whose process had read ${this.name(missing)} before it added that`
      const proof = [earlier.start, this.getAddPosition(element)]
      return this.report('writes-follow-reads', read, missing, why, proof)
    }
    return undefined
  }

  private checkAcknowledgedAdds(read: SetRead): Anomaly | undefined {
    let latest = read.elements[0]
    if (latest === undefined) return undefined
    for (const element of read.elements)
      if (this.getAddPosition(element) > this.getAddPosition(latest)) latest = element
    for (const element of this.acknowledged) {
      if (this.fates.acked[element]! > this.getAddPosition(latest)) break
      if (this.lastReadWith[element] === read) continue
      const why = `holds ${this.name(latest)}, whose add began after ${this.name(element)} was acknowledged`
      return this.report('causal-reverse', read, element, why, [this.getAddPosition(latest)])
    }
    return undefined
  }

  private mark(read: SetRead): void {
    this.meter.poll()
    for (const element of read.elements) this.lastReadWith[element] = read
  }

  /** Returns the first of `elements` that `read` lacks. Call `mark(read)` first. */
  private findMissing(read: SetRead, elements: Iterable<number>): number | undefined {
    for (const element of elements) if (this.lastReadWith[element] !== read) return element
    return undefined
  }

  private findMissingFromRead(read: SetRead, other: SetRead): number | undefined {
    return this.isKnownToHold(read, other) ? undefined : this.findMissing(read, other.elements)
  }

  private isKnownToHold(read: SetRead, other: SetRead): boolean {
    return this.isChain && other.elements.length <= read.elements.length
  }

  private report(rule: OrderRule, read: SetRead, missing: number, why: string, others: readonly number[]): Anomaly {
    const summary = `${this.describe(read)} lacks ${this.name(missing)}, although it ${why}`
    // Initial elements have no add in the history, so drop their negative positions.
    const proof = [this.getAddPosition(missing), read.start, ...others].filter((position) => position >= 0)
    return makeAnomaly(this.history, rule, summary, proof)
  }

  private describe({ start }: SetRead): string {
    return `the read that process ${this.processAt(start)} began at ${this.history.moment(start)}`
  }

  private name(element: number): string {
    return show(this.fates.elements[element]!)
  }

  private getAddPosition(element: number): number {
    return this.fates.added[element]!
  }

  private processAt(position: number): number {
    return this.history.columns.process[position]!
  }
}
