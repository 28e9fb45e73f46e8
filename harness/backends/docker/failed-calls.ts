/**
 * Counts the system calls of nodes that fail with the error of a fault. The kernel does that at its tracepoint
 * `sys_exit`, for a node's control group. schism's own test writes are in another group, so they do not count.
 *
 * No count exists without that tracepoint or without a control group for perf, nor for a rootless engine: the
 * tracepoint needs rights on the whole host. And errors of io_uring or of mapped files return from no call.
 */
import { findNode } from '../cluster.ts'
import type { Agent } from './agent.ts'
import { readNodePid } from './containers.ts'
import type { DockerNode } from './node.ts'

/** The numbers of Linux, which the controller's own system need not share. */
const ERRNOS = { EIO: 5, EMFILE: 24, ENOSPC: 28 }

const READ_TRACEPOINT = 'mount -t tracefs none /mnt && cat /mnt/events/raw_syscalls/sys_exit/id'

const tracepoints = new WeakMap<Agent, Promise<number>>()

const findTracepoint = (agent: Agent): Promise<number> =>
  tracepoints.getOrInsertComputed(agent, () => agent.run(['unshare', '-m', 'sh', '-c', READ_TRACEPOINT]).then(Number))

export class FailedCalls {
  /** For each watched node, its first process at that time. */
  private readonly pids = new Map<string, number>()

  constructor(
    private readonly agent: Agent,
    private readonly nodes: readonly DockerNode[],
    private readonly error: keyof typeof ERRNOS,
  ) {}

  /** Call this before the fault begins. A kernel that cannot count does not prevent the fault. */
  async watch(names: readonly string[]): Promise<void> {
    const { agent, nodes, error } = this
    const watch = async (name: string): Promise<void> => {
      this.pids.delete(name)
      const [pid, tracepoint] = await Promise.all([readNodePid(findNode(nodes, name)), findTracepoint(agent)])
      await agent.askCounter('watch', this.toKey(name), pid, tracepoint, ERRNOS[error])
      this.pids.set(name, pid)
    }
    await Promise.allSettled(names.map(watch))
  }

  /** Undefined if the node is not watched, or if it may have met the fault in a new control group, after a restart. */
  async count(name: string): Promise<number | undefined> {
    if (!this.pids.has(name)) return undefined
    const count = Number.parseInt(await this.agent.askCounter('watched', this.toKey(name)), 10)
    if (count > 0) return count
    return count === 0 && (await readNodePid(findNode(this.nodes, name))) === this.pids.get(name) ? 0 : undefined
  }

  /** Each call on the host takes slightly longer while the tracepoint is in use. */
  async stop(names: readonly string[] = [...this.pids.keys()]): Promise<void> {
    const watched = names.filter((name) => this.pids.delete(name))
    await Promise.all(watched.map((name) => this.agent.askCounter('unwatch', this.toKey(name))))
  }

  private toKey(name: string): string {
    return `${this.error}/${name}`
  }
}
