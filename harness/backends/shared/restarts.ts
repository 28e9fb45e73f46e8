/**
 * Restarts supervised nodes that exit during the first start, as Kubernetes and Docker's restart policies do. Many
 * applications rely on this: they crash if their database is not up yet. `supervision.ts` takes over once the system is
 * ready.
 */
import { type Clock, seconds } from '../../base/clock.ts'
import type { NodeSpec, StartsAfter } from '../../plugin/container.ts'
import type { Lifecycle } from './lifecycle.ts'

/**
 * The pause before each restart. The sum gives a database half a minute to start. They repeat if a node declares more
 * restarts.
 */
const PAUSES_S = [1, 2, 4, 8, 16]
/** Several callers may wait at once, but the nodes are inspected only this often. */
const INSPECTION_S = 0.5

/** After which exits a node is restarted. */
export type RestartPolicy = 'always' | 'on-failure'

export const chooseRestartPolicy = ({ isSupervised, settings = {} }: NodeSpec): RestartPolicy | undefined => {
  if (settings.restart !== undefined) return settings.restart === 'no' ? undefined : settings.restart
  return isSupervised && (settings.isOneShot ? 'on-failure' : 'always')
}

export interface RestartableNode {
  readonly name: string
  readonly restartPolicy?: RestartPolicy | undefined
  /** These two are as in `ContainerSettings`. */
  readonly maxRestarts?: number | undefined
  readonly mayFinish?: boolean | undefined
  /** Returns undefined unless the node's process has exited. */
  readExitCode(): Promise<number | undefined>
  /** Does nothing if the node runs. */
  start(): Promise<void>
}

export class Restarts {
  private readonly counts = new Map<string, number>()
  /** When each node that is down will be restarted. */
  private readonly due = new Map<string, number>()
  private nextInspection = Number.NEGATIVE_INFINITY

  constructor(private readonly clock: Clock) {}

  /** Whether a node that has exited with this code will be restarted. */
  willRestart(node: RestartableNode, exitCode: number): boolean {
    const { name, restartPolicy, maxRestarts = PAUSES_S.length } = node
    if (restartPolicy === undefined || (restartPolicy === 'on-failure' && exitCode === 0)) return false
    return this.count(name) < maxRestarts
  }

  count(name: string): number {
    return this.counts.get(name) ?? 0
  }

  /** Restarts the nodes whose pause is over. Call it repeatedly while waiting. */
  async restartExited(nodes: readonly RestartableNode[]): Promise<void> {
    if (this.clock.now() < this.nextInspection) return
    this.nextInspection = Number.POSITIVE_INFINITY
    try {
      const supervised = nodes.filter(({ restartPolicy }) => restartPolicy !== undefined)
      await Promise.all(supervised.map((node) => this.restartIfDue(node)))
    } finally {
      this.nextInspection = this.clock.now() + seconds(INSPECTION_S)
    }
  }

  private async restartIfDue(node: RestartableNode): Promise<void> {
    const { name } = node
    const exitCode = await node.readExitCode()
    if (exitCode === undefined || !this.willRestart(node, exitCode)) return
    const now = this.clock.now()
    const due = this.due.getOrInsert(name, now + seconds(PAUSES_S[this.count(name) % PAUSES_S.length]!))
    if (now < due) return
    await node.start()
    this.due.delete(name)
    this.counts.set(name, this.count(name) + 1)
  }
}

/** Docker Compose waits for a job without a limit, and a migration may take minutes. */
const DEPENDENCY_MS = { usual: 60_000, job: 600_000 }

/** How long a container waits until a dependency is healthy or has completed, ms. */
export const chooseDependencyTimeoutMs = (until: StartsAfter['until'], { health }: Lifecycle): number =>
  until === 'completed' ? DEPENDENCY_MS.job : (health?.withinMs ?? DEPENDENCY_MS.usual)
