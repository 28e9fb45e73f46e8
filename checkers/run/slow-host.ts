/**
 * Detects a host that was too slow to deliver the requested latency and rate. In such a run, the program is not blamed
 * for results that depend on timing. Anomalies that no delay can explain, such as a stale read, remain violations.
 */
import type { Verdict } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { type DeliveryDelay, findObservations } from '../shared/fault-events.ts'

/** The load and timing that the user requested. */
export interface RequestedLoad {
  /** Operations per second. */
  readonly rate: number
  readonly timeLimitS: number
  readonly concurrency: number
  readonly latencyMs: number
  readonly timeoutMs: number
}

/** Message delays below these values are normal timer jitter, and do not count as a slow host. */
const NORMAL_JITTER: DeliveryDelay = { meanMs: 2, maxMs: 50 }

/**
 * If the mean extra delay of messages reaches both thresholds, programs are likely to retry messages that were not
 * lost.
 */
const RETRY_THRESHOLD = { ms: 25, shareOfLatency: 0.25 }

/**
 * The number of message hops to assume per operation if the configured latency is 0, so that hops cannot be estimated
 * from it.
 */
const DEFAULT_HOPS = 4

/** If messages are delayed this much before the final reads, the nodes may not have had time to converge. */
const TOO_LATE_TO_CONVERGE: DeliveryDelay = { meanMs: 250, maxMs: 3000 }

/** At or above this load per core, processes have to wait for a CPU. */
const BUSY_LOAD = 1.5

const exceeds = (late: DeliveryDelay | undefined, limit: DeliveryDelay): boolean =>
  late !== undefined && (late.meanMs >= limit.meanMs || late.maxMs >= limit.maxMs)

const describeLateness = ({ meanMs, maxMs }: DeliveryDelay): string =>
  `messages were ${meanMs} ms late on average, and up to ${maxMs} ms`

/** The host's performance during the main phase of a run. */
export class HostSpeed {
  private readonly late: DeliveryDelay
  private readonly loadPerCore: number
  /**
   * The number of invoked operations as a fraction of the requested number; 1 if the shortfall is within random
   * variation.
   */
  private readonly rateShare: number

  /**
   * @param operations the number of operations that clients invoked
   * @param busyMs the sum of their durations
   */
  constructor(
    history: History,
    private readonly requested: RequestedLoad,
    private readonly operations: number,
    private readonly busyMs: number,
  ) {
    const [main] = findObservations(history, 'messages')
    this.late = main?.late ?? { meanMs: 0, maxMs: 0 }
    this.loadPerCore = main?.loadPerCore ?? 0
    const planned = requested.rate * requested.timeLimitS
    const isShort = operations < 0.9 * planned - 3 * Math.sqrt(planned)
    this.rateShare = isShort ? operations / planned : 1
  }

  /**
   * Whether late messages can explain the excess of `foundMs` over `limitMs`. A single stall does not move the median.
   */
  explainsLatency(quantile: string, foundMs: number, limitMs: number): boolean {
    const { meanMs, maxMs } = this.late
    const { latencyMs } = this.requested
    if (this.causesRetries) return true
    if (!exceeds(this.late, NORMAL_JITTER)) return false
    const hops = latencyMs > 0 ? Math.max(1, foundMs / (latencyMs + meanMs)) : DEFAULT_HOPS
    return foundMs - hops * meanMs - (quantile === 'p50' ? 0 : maxMs) <= limitMs
  }

  /**
   * Whether a slow host can explain too many messages per operation. Delays cause retries. A low rate also raises the
   * ratio, because periodic gossip sends the same number of messages at any load.
   */
  explainsMessages(found: number, limit: number): boolean {
    return this.causesRetries || (this.limitsRate && found * this.rateShare <= limit)
  }

  /**
   * Whether the host cut the load to less than half of the requested rate. Meeting a goal under so little load proves
   * nothing.
   */
  get hasSpoiledLoad(): boolean {
    return this.limitsRate && this.rateShare < 0.5
  }

  get explainsTimeouts(): boolean {
    const { timeoutMs } = this.requested
    return exceeds(this.late, { meanMs: timeoutMs / 20, maxMs: timeoutMs / 2 })
  }

  /** Describes how the host fell short of the requested latency and rate. */
  describe(): string {
    const { latencyMs } = this.requested
    const load = this.loadPerCore >= BUSY_LOAD ? `, at a load of ${this.loadPerCore} per core` : ''
    const rate = this.limitsRate ? `; ${this.describeRate()}` : ''
    return `the host was too slow: with a latency of ${latencyMs} ms, ${describeLateness(this.late)}${load}${rate}`
  }

  /** Returns a note if the actual latency or rate differed from the requested one. */
  listNotes(): readonly string[] {
    const isLate = this.late.meanMs >= Math.max(10, this.requested.latencyMs / 10)
    if (isLate || this.limitsRate) return [this.describe()]
    const why = 'they were waiting for answers; more clients (--concurrency) make more'
    return this.rateShare < 1 ? [`${this.describeRate()}: ${why}`] : []
  }

  private get causesRetries(): boolean {
    const thresholdMs = Math.max(RETRY_THRESHOLD.ms, RETRY_THRESHOLD.shareOfLatency * this.requested.latencyMs)
    return this.late.meanMs >= thresholdMs
  }

  /**
   * Whether the host caused a low rate. We assume so if clients were mostly idle, messages were late, or the CPUs were
   * overloaded.
   */
  private get limitsRate(): boolean {
    if (this.rateShare === 1) return false
    const { concurrency, timeLimitS } = this.requested
    const wereIdle = this.busyMs < 0.5 * concurrency * timeLimitS * 1000
    return wereIdle || this.late.meanMs >= NORMAL_JITTER.meanMs || this.loadPerCore >= BUSY_LOAD
  }

  private describeRate(): string {
    const { rate, timeLimitS } = this.requested
    const reached = Number((this.operations / timeLimitS).toPrecision(3))
    return `clients made ${reached} of the requested ${rate} operations per second`
  }
}

/**
 * Returns an unknown verdict if the host delivered messages too late for the nodes to converge. Callers report this
 * verdict instead of a divergence.
 */
export const findSlowHostVerdict = (history: History): Verdict | undefined => {
  const [, settling] = findObservations(history, 'messages')
  if (!exceeds(settling?.late, TOO_LATE_TO_CONVERGE)) return undefined
  const reason = `the host was too slow for the nodes to converge: ${describeLateness(settling!.late!)}`
  return { valid: 'unknown', code: 'starved-host', reason }
}
