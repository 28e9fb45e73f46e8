/** Measures the staleness of each key of a register history and compares it with the configured bounds. */
import type { Anomaly, Limits, Stats, Verdict } from '../../core/checker.ts'
import { NONE } from '../../core/history/history.ts'
import { makeVerdict } from '../../shared/define-checker.ts'
import { checkLimits, searchKeepingViolations } from '../../shared/limits.ts'
import { minimize } from '../../shared/minimize.ts'
import { roundToThousandths, summarizeQuantiles } from '../../shared/quantiles.ts'
import type { RegisterColumns } from '../../shared/registers/registers.ts'
import { findProducers } from '../../strong-consistency/sequential/blocks.ts'
import { findThinAirReads } from '../../strong-consistency/sequential/thin-air.ts'
import { createWriteCluster, createWriteClusters, isWrite, type WriteClusters } from './clusters.ts'
import { ClusterZones, type PositionToTime } from './delta-atomicity.ts'
import { StalenessFormatter } from './describe-staleness.ts'
import { measureStaleness } from './staleness.ts'
import { isTwoAtomic } from './two-atomic.ts'

export interface StalenessBounds {
  /** The k of k-atomicity: a read must return one of the last k values. */
  readonly versions?: number | undefined
  /** The Δ of Δ-atomicity: a read must not return a value that was overwritten more than Δ ms before the read began. */
  readonly milliseconds?: number | undefined
}

const MAX_REPORTED = 10

interface KeyStaleness {
  readonly clusters: WriteClusters
  readonly atLeast: number
  readonly atMost: number
  /** The smallest Δ for which the key is Δ-atomic, in nanoseconds. Undefined if the history has no timestamps. */
  readonly delta: number | undefined
}

export class StalenessAnalysis {
  private readonly clock: PositionToTime
  private readonly formatter: StalenessFormatter

  constructor(
    private readonly registers: RegisterColumns,
    private readonly bounds: StalenessBounds,
    private readonly limits: Limits,
  ) {
    const { time } = registers.history.columns
    this.clock = (position) => (position < 0 ? Number.NEGATIVE_INFINITY : time[position]!)
    this.formatter = new StalenessFormatter(registers)
  }

  verdict(): Verdict {
    const { registers } = this
    const thinAir = findThinAirReads(registers)
    const thinAirAnomalies = thinAir.cores.map((core) => this.formatter.describeThinAirRead(core))
    const producer = findProducers(registers)
    if (typeof producer === 'string')
      return makeVerdict(
        thinAirAnomalies,
        [`staleness is judged where every value of a key is written once: ${producer}`],
        { reads: this.countReads(), thinAirReads: thinAir.reads },
        undefined,
      )
    const futureReads = this.findFutureReads(producer)
    const wrong = [
      ...thinAirAnomalies,
      ...futureReads.map(([read, write]) => this.formatter.describeFutureRead(read, write)),
    ]
    if (wrong.length > 0)
      return makeVerdict(
        wrong,
        [],
        {
          reads: this.countReads(),
          thinAirReads: thinAir.reads,
          futureReads: futureReads.length,
        },
        undefined,
      )
    return this.measureKeys(producer)
  }

  private measureKeys(producer: Int32Array): Verdict {
    const { registers, limits } = this
    const found: KeyStaleness[] = []
    const behind: number[] = []
    const late: number[] = []
    const measure = (clusters: WriteClusters): void => {
      checkLimits(limits, registers.size * 64)
      const { behind: versions, late: ns, maxBehind } = measureStaleness(clusters, this.clock)
      for (const count of versions) if (count > 0) behind.push(count)
      for (const one of ns) if (one > 0) late.push(one / 1e6)
      const minBehind = versions.reduce((a, b) => Math.max(a, b), 0)
      found.push({
        clusters,
        ...this.boundK(clusters, minBehind, maxBehind),
        delta: this.findDelta(clusters),
      })
    }
    const { versions = Infinity, milliseconds = Infinity } = this.bounds
    searchKeepingViolations(
      () => {
        for (const clusters of createWriteClusters(registers, producer)) measure(clusters)
      },
      () => found.some(({ atLeast, delta = 0 }) => atLeast > versions || delta > milliseconds * 1e6),
    )
    return this.compareWithBounds(found, producer, this.stats(found, behind, late))
  }

  private boundK(
    clusters: WriteClusters,
    minBehind: number,
    maxBehind: number,
  ): Pick<KeyStaleness, 'atLeast' | 'atMost'> {
    if (isLinearizable(clusters)) return { atLeast: 1, atMost: 1 }
    if (isTwoAtomic(clusters)) return { atLeast: 2, atMost: 2 }
    return { atLeast: Math.max(3, minBehind + 1), atMost: Math.max(3, maxBehind + 1) }
  }

  private findDelta(clusters: WriteClusters): number | undefined {
    const { registers } = this
    const { history } = registers
    if (!history.timed) return undefined
    const { time } = history.columns
    const step = (): void => checkLimits(this.limits, registers.size * 64)
    const span = time[history.length - 1]! - time[0]!
    return new ClusterZones(clusters, this.clock).findSmallestDelta(span, step)
  }

  private compareWithBounds(found: readonly KeyStaleness[], producer: Int32Array, stats: Stats): Verdict {
    const { versions, milliseconds } = this.bounds
    const anomalies: Anomaly[] = []
    let reason: string | undefined
    if (versions !== undefined) {
      const over = found.filter(({ atLeast }) => atLeast > versions)
      for (const { clusters } of over.slice(0, MAX_REPORTED))
        anomalies.push(this.describeVersionViolation(clusters, versions, producer))
      const open = found.filter(({ atLeast, atMost }) => atLeast <= versions && atMost > versions)
      if (open.length > 0)
        reason =
          `whether all reads returned one of the last ${versions} values is undecided ` +
          `for ${open.length} of ${found.length} keys`
    }
    if (milliseconds !== undefined) {
      const bound = milliseconds * 1e6
      if (found.some(({ delta }) => delta === undefined)) reason = 'the history has no times'
      const over = found.filter(({ delta }) => delta !== undefined && delta > bound)
      for (const { clusters } of over.slice(0, MAX_REPORTED))
        anomalies.push(this.describeTimeViolation(clusters, milliseconds, producer))
    }
    return makeVerdict(anomalies, [reason], stats, undefined)
  }

  private describeVersionViolation(clusters: WriteClusters, versions: number, producer: Int32Array): Anomaly {
    const position: PositionToTime = (at) => at
    const exceeds = (some: WriteClusters): boolean => {
      if (versions === 1) return !isLinearizable(some)
      if (versions === 2) return !isTwoAtomic(some)
      return measureStaleness(some, position).behind.some((count) => count >= versions)
    }
    const ops = this.minimizeProof(clusters, producer, exceeds)
    const proof = createWriteCluster(this.registers, producer, clusters.key, ops)
    const { behind } = measureStaleness(proof, position)
    const read = behind.findIndex((count) => count >= versions)
    return this.formatter.describeVersionsBehind(ops, proof, versions, read)
  }

  private describeTimeViolation(clusters: WriteClusters, milliseconds: number, producer: Int32Array): Anomaly {
    const bound = milliseconds * 1e6
    const exceeds = (some: WriteClusters): boolean => !new ClusterZones(some, this.clock).isAtomic(bound)
    const ops = this.minimizeProof(clusters, producer, exceeds)
    const proof = createWriteCluster(this.registers, producer, clusters.key, ops)
    const { late } = measureStaleness(proof, this.clock)
    const read = late.findIndex((ns) => ns > bound)
    return this.formatter.describeMillisecondsLate(ops, proof, milliseconds, read, late[read])
  }

  /** Finds a minimal subset of the operations on one key for which `exceeds` still holds. */
  private minimizeProof(
    { key, op, reader }: WriteClusters,
    producer: Int32Array,
    exceeds: (some: WriteClusters) => boolean,
  ): readonly number[] {
    const { registers } = this
    const all = [...op.subarray(1), ...reader].sort((a, b) => a - b)
    const without = (ops: readonly number[], dropped: readonly number[]): readonly number[] => {
      const kept = new Set(ops)
      for (const one of dropped) kept.delete(one)
      return [...kept].filter((one) => {
        const source = isWrite(registers, one) ? NONE : producer[registers.observed[one]!]!
        return source === NONE || kept.has(source)
      })
    }
    const violates = (ops: readonly number[]): boolean => {
      checkLimits(this.limits, 0)
      return exceeds(createWriteCluster(registers, producer, key, ops))
    }
    return minimize(all, violates, without)
  }

  /**
   * Finds reads that completed before their value's write was invoked. Returns the first few as [read, write] pairs.
   */
  private findFutureReads(producer: Int32Array): [number, number][] {
    const { size, observed, start, end } = this.registers
    const found: [number, number][] = []
    for (let op = 0; op < size && found.length < MAX_REPORTED; op++) {
      const source = observed[op] === NONE ? NONE : producer[observed[op]!]!
      if (source !== NONE && end[op]! < start[source]!) found.push([op, source])
    }
    return found
  }

  private countReads(): number {
    const { size, observed } = this.registers
    let count = 0
    for (let op = 0; op < size; op++) if (observed[op] !== NONE && !isWrite(this.registers, op)) count++
    return count
  }

  private stats(found: readonly KeyStaleness[], behind: readonly number[], late: readonly number[]): Stats {
    const largest = (of: (one: KeyStaleness) => number): number => found.reduce((max, one) => Math.max(max, of(one)), 1)
    const atLeast = largest((one) => one.atLeast)
    const atMost = largest((one) => one.atMost)
    const delta = found.reduce((max, one) => Math.max(max, one.delta ?? 0), 0)
    return {
      keys: found.length,
      reads: this.countReads(),
      versions: atLeast === atMost ? atLeast : `at least ${atLeast}, at most ${atMost}`,
      ...(this.registers.history.timed ? { staleByAtMostMs: roundToThousandths(delta / 1e6) } : {}),
      staleReads: behind.length,
      ...summarizeQuantiles('versionsBehind', behind),
      ...summarizeQuantiles('staleMs', this.registers.history.timed ? late : []),
    }
  }
}

const isLinearizable = (clusters: WriteClusters): boolean =>
  new ClusterZones(clusters, (position) => position).isAtomic(0)
