/**
 * Detects when the controller loses contact with its containers: the engine stops, a laptop sleeps, or the tunnel
 * breaks. To clients this looks like a dead system under test, so the run must be able to tell the two apart.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { monotonicMs, realClock, withDeadline } from '../../base/clock.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import type { ConnectionMonitor, Outage } from '../cluster.ts'
import { type Engine, engineAddress } from '../shared/engine/engine.ts'
import type { Agent } from './agent.ts'
import type { OpenTunnel } from './tunnel/tunnel.ts'

const HEARTBEAT_MS = 250
/** A ping that takes this long counts as missed, because some clients give up connecting after about this time. */
export const SLOW_ROUND_TRIP_MS = 200
/** A gap in contact of this length is reported as an outage, even if the cause is that this process was suspended. */
const OUTAGE_MS = 2000
/**
 * Contact is lost for good after this many missed heartbeats. They are counted, not timed, so a laptop may sleep
 * meanwhile.
 */
const MAX_MISSED_HEARTBEATS = 60
/** The timeout for pinging the engine after contact was lost. */
const ENGINE_PING_TIMEOUT_MS = 3000

interface Host {
  readonly engine: Engine
  readonly agent: Agent
}

export class EngineConnectionMonitor implements ConnectionMonitor {
  private readonly loss = new AbortController()
  private readonly listeners = new Set<(outage: Outage) => void>()
  private readonly heartbeat: NodeJS.Timeout | undefined
  /**
   * The start of the current gap in contact: the time of the last fast ping, or the end of the last reported outage.
   */
  private knownUntilMs = monotonicMs()
  private missed = 0
  private engineAnswers: Promise<boolean> | undefined

  constructor(
    private readonly hosts: readonly Host[],
    private readonly tunnel: OpenTunnel | undefined,
  ) {
    for (const { agent } of hosts)
      agent.gone.addEventListener('abort', () => this.lose('the engine or the agent has stopped'))
    tunnel?.gone.addEventListener('abort', () => this.lose(messageOf(tunnel.gone.reason)))
    this.heartbeat = tunnel && setInterval(() => void this.beat(), HEARTBEAT_MS).unref()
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
    if (this.tunnel !== undefined && !this.lost.aborted) this.reportOutageUntilNow()
  }

  /**
   * Runs `work`, unless the engine is gone. The work would then fail or hang, and the loss has already been reported.
   */
  async unlessEngineIsGone(work: () => Promise<unknown>): Promise<void> {
    if (this.lost.aborted) this.engineAnswers ??= this.pingEngines()
    if ((await this.engineAnswers) === false) return
    // After a loss of contact, ignore errors: an engine that is shutting down may still have answered the ping.
    await (this.lost.aborted ? succeeds(work()) : work())
  }

  close(): void {
    clearInterval(this.heartbeat)
  }

  private async ask(): Promise<void> {
    if (this.tunnel !== undefined) return this.pingTunnel()
    // A permanent failure of an agent is reported through its `gone` signal.
    await Promise.all(this.hosts.map(({ agent }) => succeeds(agent.observe(1))))
  }

  private async beat(): Promise<void> {
    if (++this.missed <= MAX_MISSED_HEARTBEATS) return this.pingTunnel()
    this.lose(`nothing came through the tunnel for ${(MAX_MISSED_HEARTBEATS * HEARTBEAT_MS) / 1000} s`)
  }

  private async pingTunnel(): Promise<void> {
    const sentMs = monotonicMs()
    if (!(await succeeds(this.tunnel!.ping())) || this.lost.aborted) return
    this.missed = 0
    if (monotonicMs() - sentMs >= SLOW_ROUND_TRIP_MS) return
    this.reportOutageUntilNow()
    this.knownUntilMs = monotonicMs()
  }

  private reportOutageUntilNow(): void {
    const forMs = Math.round(monotonicMs() - this.knownUntilMs)
    if (forMs < OUTAGE_MS) return
    this.knownUntilMs += forMs
    this.report({ kind: 'outage', forMs })
  }

  private lose(why: string): void {
    if (this.lost.aborted) return
    this.close()
    const forMs = this.tunnel ? Math.round(monotonicMs() - this.knownUntilMs) : 0
    this.report({ kind: 'outage', forMs, isFinal: true })
    this.loss.abort(
      new EnvironmentError(
        `lost contact with the containers at ${engineAddress()}: ${why}; when the engine is back, "schism clean" removes them`,
      ),
    )
    // Closing the tunnel fails the client operations that are waiting on it.
    this.tunnel?.close()
  }

  private report(outage: Outage): void {
    for (const listener of this.listeners) listener(outage)
  }

  private pingEngines(): Promise<boolean> {
    const ping = () => Promise.all(this.hosts.map(({ engine }) => engine.ping()))
    return succeeds(withDeadline(realClock(), ENGINE_PING_TIMEOUT_MS, ping, () => new Error('no answer')))
  }
}
