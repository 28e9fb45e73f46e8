/** Watches the contact with the containers: with the engine, its agents, and the tunnel if there is one. */
import { realClock, withDeadline } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import { ContactMonitor } from '../shared/agent/contact.ts'
import { type Engine, engineAddress } from '../shared/engine/engine.ts'
import type { Agent } from './agent.ts'
import type { OpenTunnel } from './tunnel/tunnel.ts'

/** A ping that takes this long counts as missed, because some clients give up connecting after about this time. */
export const SLOW_ROUND_TRIP_MS = 200
/** The timeout for pinging the engine after contact was lost. */
const ENGINE_PING_TIMEOUT_MS = 3000

interface Host {
  readonly engine: Engine
  readonly agent: Agent
}

export class EngineConnectionMonitor extends ContactMonitor {
  private engineAnswers: Promise<boolean> | undefined

  constructor(
    private readonly hosts: readonly Host[],
    tunnel: OpenTunnel | undefined,
  ) {
    super(
      hosts.map(({ agent }) => agent),
      tunnel && { label: 'the tunnel', slowMs: SLOW_ROUND_TRIP_MS, ping: () => tunnel.ping() },
      (why) =>
        `lost contact with the containers at ${engineAddress()}: ${why}; when the engine is back, "schism clean" removes them`,
    )
    for (const { agent } of hosts)
      agent.gone.addEventListener('abort', () => this.lose('the engine or the agent has stopped'))
    tunnel?.gone.addEventListener('abort', () => this.lose(messageOf(tunnel.gone.reason)))
    // Closing the tunnel fails the client operations that are waiting on it.
    this.lost.addEventListener('abort', () => tunnel?.close())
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

  private pingEngines(): Promise<boolean> {
    const ping = () => Promise.all(this.hosts.map(({ engine }) => engine.ping()))
    return succeeds(withDeadline(realClock(), ENGINE_PING_TIMEOUT_MS, ping, () => new Error('no answer')))
  }
}
