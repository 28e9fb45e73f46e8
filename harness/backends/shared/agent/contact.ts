/**
 * Detects when the controller loses contact with its agents: an engine stops, a laptop sleeps, or a connection breaks.
 * To clients this looks like a dead system under test, so the run must be able to tell the two apart.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { monotonicMs } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import { succeeds } from '../../../base/promises.ts'
import type { ConnectionMonitor, Outage } from '../../cluster.ts'
import type { Agent } from './agent.ts'

const HEARTBEAT_MS = 250
/** A gap in contact of this length is reported as an outage, even if the cause is that this process was suspended. */
const OUTAGE_MS = 2000
/**
 * Contact is lost for good after this many missed heartbeats. They are counted, not timed, so a laptop may sleep
 * meanwhile.
 */
const MAX_MISSED_HEARTBEATS = 60

/** A connection that may fall silent without closing. */
export interface Heartbeat {
  /** Names it in errors. */
  readonly label: string
  /** A ping that takes this long counts as missed. */
  readonly slowMs: number
  ping(): Promise<unknown>
}

export class ContactMonitor implements ConnectionMonitor {
  private readonly loss = new AbortController()
  private readonly listeners = new Set<(outage: Outage) => void>()
  private readonly timer: NodeJS.Timeout | undefined
  /**
   * The start of the current gap in contact: the time of the last fast ping, or the end of the last reported outage.
   */
  private knownUntilMs = monotonicMs()
  private missed = 0

  /** @param describeLoss turns the cause of a loss into the whole message */
  constructor(
    private readonly agents: readonly Agent[],
    private readonly heartbeat: Heartbeat | undefined,
    private readonly describeLoss: (why: string) => string,
  ) {
    this.timer = heartbeat && setInterval(() => void this.beat(), HEARTBEAT_MS).unref()
  }

  get lost(): AbortSignal {
    return this.loss.signal
  }

  watch(onOutage: (outage: Outage) => void): () => void {
    this.listeners.add(onOutage)
    return () => this.listeners.delete(onOutage)
  }

  async confirm(): Promise<void> {
    if (this.lost.aborted) return
    const answered = new AbortController()
    const signal = AbortSignal.any([this.lost, answered.signal])
    await Promise.race([this.ask(), succeeds(wait(2 * MAX_MISSED_HEARTBEATS * HEARTBEAT_MS, 0, { signal }))])
    answered.abort()
    if (this.heartbeat !== undefined && !this.lost.aborted) this.reportOutageUntilNow()
  }

  close(): void {
    clearInterval(this.timer)
  }

  private async ask(): Promise<void> {
    if (this.heartbeat !== undefined) return this.ping()
    // A permanent failure of an agent is reported through its `gone` signal.
    await Promise.all(this.agents.map((agent) => succeeds(agent.observe(1))))
  }

  private async beat(): Promise<void> {
    if (++this.missed <= MAX_MISSED_HEARTBEATS) return this.ping()
    this.lose(`nothing came through ${this.heartbeat!.label} for ${(MAX_MISSED_HEARTBEATS * HEARTBEAT_MS) / 1000} s`)
  }

  private async ping(): Promise<void> {
    const sentMs = monotonicMs()
    if (!(await succeeds(this.heartbeat!.ping())) || this.lost.aborted) return
    this.missed = 0
    if (monotonicMs() - sentMs >= this.heartbeat!.slowMs) return
    this.reportOutageUntilNow()
    this.knownUntilMs = monotonicMs()
  }

  private reportOutageUntilNow(): void {
    const forMs = Math.round(monotonicMs() - this.knownUntilMs)
    if (forMs < OUTAGE_MS) return
    this.knownUntilMs += forMs
    this.report({ kind: 'outage', forMs })
  }

  lose(why: string): void {
    if (this.lost.aborted) return
    this.close()
    const forMs = this.heartbeat ? Math.round(monotonicMs() - this.knownUntilMs) : 0
    this.report({ kind: 'outage', forMs, isFinal: true })
    this.loss.abort(new EnvironmentError(this.describeLoss(why)))
  }

  private report(outage: Outage): void {
    for (const listener of this.listeners) listener(outage)
  }
}
