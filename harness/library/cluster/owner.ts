/** The operations that the owner process performs on behalf of the user's process. */
import { z } from 'zod'
import type { Exit, Json } from '../../../checkers/shared/fault-events.ts'
import type { ExitSubscription } from '../../backends/cluster.ts'
import { realClock, withDeadline } from '../../base/clock.ts'
import { Interrupted, UsageError } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import type { Endpoint } from '../../plugin/members.ts'
import { ConnectionLossGuard } from '../../run/contact-watch.ts'
import { ManualFaults } from './faults.ts'
import type { OwnerOperations } from './messages.ts'
import {
  attachExistingContainers,
  type OpenCluster,
  type OpenContext,
  parseOrThrow,
  startOwnedCluster,
  timeoutSchema,
} from './open.ts'

/** How long to wait for a pending injection or heal after the containers have been removed, ms. */
const LATE_FAULT_MS = 2000

export class ClusterOwner implements OwnerOperations {
  private readonly interrupt = new AbortController()
  private readonly contact = new ConnectionLossGuard(realClock(), () => {})
  private readonly ended: Exit[] = []
  /** The injections and heals that are under way. */
  private readonly changes = new Set<Promise<unknown>>()
  private opening: Promise<unknown> | undefined
  private stopping: Promise<void> | undefined
  private opened: { readonly cluster: OpenCluster; readonly faults: ManualFaults } | undefined
  private watch: ExitSubscription | undefined

  constructor(private readonly progress: (line: string) => void) {}

  /**
   * Performs one operation for the user's process.
   * @throws if contact with the container engine was lost, because healthy nodes then appear to crash or hang
   */
  async perform(operation: keyof OwnerOperations, args: readonly unknown[]): Promise<unknown> {
    if (operation === 'stop') return this.stop()
    let result: unknown
    await this.contact.guard(async () => {
      result = await Reflect.apply(this[operation], this, args)
    })
    return result
  }

  start(source: unknown, options: unknown): Promise<void> {
    return this.open((context) => startOwnedCluster(source, options, context))
  }

  attach(containers: unknown, options: unknown): Promise<void> {
    return this.open((context) => attachExistingContainers(containers, options, context))
  }

  async list() {
    const { access, tunnel } = this.running
    return { containers: await access!.list(), route: access!.findRoute(), proxy: tunnel?.proxy }
  }

  async forward(endpoint: Endpoint): Promise<Endpoint> {
    return this.running.tunnel?.forward(endpoint) ?? endpoint
  }

  primaries() {
    if (this.opened!.cluster.topology.hasPrimaries) return this.running.primaries()
    throw new UsageError('primaries: this system does not report its leader')
  }

  inject(fault: string, plan: Json) {
    return this.change((faults) => faults.inject(fault, plan))
  }

  heal(episode: number) {
    return this.change((faults) => faults.heal(episode))
  }

  ready(timeoutMs?: number): Promise<void> {
    const deadlineMs = parseOrThrow('ready', timeoutSchema, timeoutMs ?? this.opened!.cluster.readyMs)
    return this.running.awaitReady(deadlineMs, this.interrupt.signal)
  }

  async logs(node: string, lines: number): Promise<string> {
    const found = await this.running.access!.readLog(node, parseOrThrow('logs', z.int().min(1), lines))
    return found.map((line) => `${line}\n`).join('')
  }

  exec(node: string, argv: readonly string[]): Promise<string> {
    return this.running.access!.exec(node, parseOrThrow('exec', z.array(z.string()).min(1), argv))
  }

  async exits(): Promise<readonly Exit[]> {
    await this.opened!.cluster.refresh()
    await this.watch?.flush?.()
    return this.ended
  }

  stop(): Promise<void> {
    // Report lost contact with the engine here too. A test that uses only its own driver would not learn of it
    // otherwise.
    this.stopping ??= this.tearDown().finally(() => this.contact.lost.throwIfAborted())
    return this.stopping
  }

  private get running() {
    return this.opened!.cluster.running
  }

  private async open(make: (context: OpenContext) => Promise<OpenCluster>): Promise<void> {
    const { signal } = this.interrupt
    signal.throwIfAborted()
    this.opening = make({ progress: this.progress, signal }).then((cluster) => {
      this.opened = { cluster, faults: new ManualFaults(cluster) }
    })
    await this.opening
    this.contact.begin(this.running.contact)
    await this.ready()
    this.watch = this.running.watchNodes?.((seen) => seen.kind === 'exit' && this.ended.push(seen))
  }

  private change<T>(work: (faults: ManualFaults) => Promise<T>): Promise<T> {
    this.interrupt.signal.throwIfAborted()
    const change = work(this.opened!.faults).finally(() => this.changes.delete(change))
    this.changes.add(change)
    return change
  }

  private async tearDown(): Promise<void> {
    this.interrupt.abort(new Interrupted())
    await Promise.allSettled([this.opening])
    if (this.opened === undefined) return
    const { cluster, faults } = this.opened
    const settle = () => Promise.allSettled(this.changes)
    this.watch?.stop()
    this.contact.end()
    try {
      if (cluster.isAttached) await settle().then(() => faults.healRest())
      else if (this.changes.size > 0) {
        // Remove the containers first, so that a pending fault fails fast instead of waiting a minute for a leader.
        // Then wait briefly for that fault, because it may still create a helper container.
        await succeeds(cluster.running.down())
        await succeeds(withDeadline(realClock(), LATE_FAULT_MS, settle, () => new Interrupted()))
      }
    } finally {
      await cluster.running.down()
    }
  }
}
