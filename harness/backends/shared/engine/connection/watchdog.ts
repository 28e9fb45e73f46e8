/**
 * Detects an engine that stops responding, as in a frozen virtual machine. Its connections stay open, and requests
 * cannot have their own timeouts, because a build or a wait for a container may take arbitrarily long.
 */
import { succeeds } from '../../../../base/promises.ts'
import type { Connection } from './dial.ts'

const TICK_MS = 5000
/** Silence is measured in ticks, not in elapsed time, so that a laptop's sleep does not count. */
const MAX_SILENT_TICKS = 12
export const MAX_SILENCE_MS = MAX_SILENT_TICKS * TICK_MS

interface WatchedPool {
  /** Settles when the engine answers or the request fails. */
  ping(): Promise<unknown>
  countIdle(): number
  /** Marks the engine as unresponsive. Returns the error with which the watchdog then closes all connections. */
  giveUp(): Error
}

export class Watchdog {
  private readonly connections = new Set<Connection>()
  private timer: NodeJS.Timeout | undefined
  /** Ticks since the pending ping was sent; undefined if no ping is pending. */
  private silentTicks: number | undefined

  constructor(private readonly pool: WatchedPool) {}

  add(connection: Connection): void {
    this.connections.add(connection)
    this.timer ??= setInterval(() => this.tick(), TICK_MS).unref()
    connection.once('close', () => {
      this.connections.delete(connection)
      if (this.connections.size > 0) return
      clearInterval(this.timer)
      this.timer = undefined
    })
  }

  private tick(): void {
    if (this.silentTicks === undefined) {
      if (this.connections.size > this.pool.countIdle()) void this.ping()
    } else if (++this.silentTicks >= MAX_SILENT_TICKS) {
      const error = this.pool.giveUp()
      for (const connection of this.connections) connection.destroy(error)
    }
  }

  private async ping(): Promise<void> {
    this.silentTicks = 0
    await succeeds(this.pool.ping())
    this.silentTicks = undefined
  }
}
