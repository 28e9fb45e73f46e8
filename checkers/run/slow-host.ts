/**
 * Whether the host was too slow to give a program the requested latency and rate. Such a run cannot blame the program for
 * anything that depends on time. Anomalies that no timing allows, such as a stale read, remain violations.
 */
import type { Verdict } from '../core/checker.ts'
import type { History } from '../core/history/history.ts'
import { findObservations, type Lateness } from '../shared/fault-events.ts'

/** What the user has asked for. */
export interface Requested {
  /** Operations per second. */
  readonly rate: number
  readonly timeLimitS: number
  readonly concurrency: number
  readonly latencyMs: number
  readonly timeoutMs: number
}

/** Timers are never exact. Below these figures, the host counts as punctual. */
const PUNCTUAL: Lateness = { meanMs: 2, maxMs: 50 }

/** A mean lateness above both of these makes programs retry messages that are not lost. */
const RETRIES = { ms: 25, shareOfLatency: 0.25 }

/** The hops of an operation, if there is no latency from which to estimate them. */
const USUAL_HOPS = 4

/** With messages this late while the nodes settle, they may not have had the time to converge. */
const UNSETTLED: Lateness = { meanMs: 250, maxMs: 3000 }

/** From this load per core on, processes wait for the processor. */
const BUSY_LOAD = 1.5

const exceeds = (late: Lateness | undefined, limit: Lateness): boolean =>
  late !== undefined && (late.meanMs >= limit.meanMs || late.maxMs >= limit.maxMs)

const describeLateness = ({ meanMs, maxMs }: Lateness): string =>
  `messages were ${meanMs} ms late on average, and up to ${maxMs} ms`

/** How the host did in the main phase of a run. */
export class HostSpeed {
  private readonly late: Lateness
  private readonly loadPerCore: number
  /** The share of the requested operations that clients made; 1 if chance explains the difference. */
  private readonly rateShare: number

  /** @param operations how many clients made @param busyMs the sum of their durations */
  constructor(
    history: History,
    private readonly requested: Requested,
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

  /** Whether the host may have added this much to a latency, ms. A single stall does not move the median. */
  explainsLatency(quantile: string, foundMs: number, limitMs: number): boolean {
    const { meanMs, maxMs } = this.late
    const { latencyMs } = this.requested
    if (this.causesRetries) return true
    if (!exceeds(this.late, PUNCTUAL)) return false
    const hops = latencyMs > 0 ? Math.max(1, foundMs / (latencyMs + meanMs)) : USUAL_HOPS
    return foundMs - hops * meanMs - (quantile === 'p50' ? 0 : maxMs) <= limitMs
  }

  /** Gossip on a timer costs the same for fewer operations, and so more for each. */
  explainsMessages(found: number, limit: number): boolean {
    return this.causesRetries || (this.limitsRate && found * this.rateShare <= limit)
  }

  /** A goal that is met under a fraction of the load may be missed under all of it. */
  get hasSpoiledLoad(): boolean {
    return this.limitsRate && this.rateShare < 0.5
  }

  get explainsTimeouts(): boolean {
    const { timeoutMs } = this.requested
    return exceeds(this.late, { meanMs: timeoutMs / 20, maxMs: timeoutMs / 2 })
  }

  /** What the host has failed to deliver. */
  describe(): string {
    const { latencyMs } = this.requested
    const load = this.loadPerCore >= BUSY_LOAD ? `, at a load of ${this.loadPerCore} per core` : ''
    const rate = this.limitsRate ? `; ${this.describeRate()}` : ''
    return `the host was too slow: with a latency of ${latencyMs} ms, ${describeLateness(this.late)}${load}${rate}`
  }

  /** Says so if the run was not the one that the user has asked for. */
  listNotes(): readonly string[] {
    const isLate = this.late.meanMs >= Math.max(10, this.requested.latencyMs / 10)
    if (isLate || this.limitsRate) return [this.describe()]
    const why = 'they were waiting for answers; more clients (--concurrency) make more'
    return this.rateShare < 1 ? [`${this.describeRate()}: ${why}`] : []
  }

  private get causesRetries(): boolean {
    const mostMs = Math.max(RETRIES.ms, RETRIES.shareOfLatency * this.requested.latencyMs)
    return this.late.meanMs >= mostMs
  }

  /** Clients that were idle, or waited for nodes that lacked a processor, were held back by the host. */
  private get limitsRate(): boolean {
    if (this.rateShare === 1) return false
    const { concurrency, timeLimitS } = this.requested
    const wereIdle = this.busyMs < 0.5 * concurrency * timeLimitS * 1000
    return wereIdle || this.late.meanMs >= PUNCTUAL.meanMs || this.loadPerCore >= BUSY_LOAD
  }

  private describeRate(): string {
    const { rate, timeLimitS } = this.requested
    const reached = Number((this.operations / timeLimitS).toPrecision(3))
    return `clients made ${reached} of the requested ${rate} operations per second`
  }
}

/** The verdict instead of "the nodes have not converged", if the host did not deliver their messages in the time for it. */
export const excuseDivergence = (history: History): Verdict | undefined => {
  const [, settling] = findObservations(history, 'messages')
  if (!exceeds(settling?.late, UNSETTLED)) return undefined
  const reason = `the host was too slow for the nodes to converge: ${describeLateness(settling!.late!)}`
  return { valid: 'unknown', code: 'starved-host', reason }
}
