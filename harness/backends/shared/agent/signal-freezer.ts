/**
 * Pauses nodes with SIGSTOP on engines without a cgroup freezer. Another fault may also stop single processes with
 * SIGSTOP. The two are tracked separately, so that healing one does not undo the other, just as with the real freezer.
 */
import { milliseconds, realClock, sleep } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import { createSerialQueue } from '../../../base/promises.ts'
import type { NodeProcess } from '../../../plugin/capabilities/processes.ts'

export interface ProcessSignaller {
  /** The live processes of a node. */
  list(node: string): Promise<readonly NodeProcess[]>
  signal(pids: readonly number[], signal: 'SIGSTOP' | 'SIGCONT'): Promise<void>
}

/** Pausing takes several rounds: a process may fork before it stops, and one that is blocked on disk I/O stops late. */
const ROUNDS = 100
const BETWEEN_ROUNDS_MS = 10

export class SignalFreezer {
  /** Paused node → pid → whether to continue that process when the node resumes. */
  private readonly frozen = new Map<string, Map<number, boolean>>()
  private readonly inTurn = createSerialQueue()

  constructor(private readonly kernel: ProcessSignaller) {}

  pause(nodes: readonly string[]): Promise<unknown> {
    return this.inTurn(() => Promise.all(nodes.map((node) => this.stopAll(node))))
  }

  resume(nodes: readonly string[]): Promise<unknown> {
    return this.inTurn(() => Promise.all(nodes.map((node) => this.continueAll(node))))
  }

  /**
   * Whether `pause` has stopped this process. It is false for the new processes of a node that was restarted meanwhile.
   */
  holds(node: string, pid: number): boolean {
    return this.frozen.get(node)?.has(pid) ?? false
  }

  /** Lists a node's processes. One that is stopped only because its node is paused is not reported as stopped. */
  list(node: string): Promise<readonly NodeProcess[]> {
    const list = async () =>
      (await this.kernel.list(node)).map((one) =>
        this.frozen.get(node)?.get(one.pid) ? { ...one, isStopped: false } : one,
      )
    return this.frozen.size === 0 ? list() : this.inTurn(list)
  }

  /** Signals processes. For a process of a paused node, the signal takes effect only when the node resumes. */
  signal(pids: readonly number[], signal: 'SIGSTOP' | 'SIGCONT'): Promise<void> {
    return this.inTurn(() => {
      const findHeld = (pid: number) => [...this.frozen.values()].find((held) => held.has(pid))
      for (const pid of pids) findHeld(pid)?.set(pid, signal === 'SIGCONT')
      const free = pids.filter((pid) => findHeld(pid) === undefined)
      return this.kernel.signal(free, signal)
    })
  }

  private async stopAll(node: string): Promise<void> {
    const held = this.frozen.getOrInsertComputed(node, () => new Map())
    for (let round = 0; round < ROUNDS; round++) {
      const processes = await this.kernel.list(node)
      for (const { pid, isStopped } of processes) if (!held.has(pid)) held.set(pid, !isStopped)
      const running = processes.filter(({ isStopped }) => !isStopped).map(({ pid }) => pid)
      if (running.length === 0) return
      await this.kernel.signal(running, 'SIGSTOP')
      if (round > 0) await sleep(realClock(), milliseconds(BETWEEN_ROUNDS_MS))
    }
    throw new EnvironmentError(`cannot pause ${node}: some of its processes do not stop`)
  }

  private async continueAll(node: string): Promise<void> {
    const held = this.frozen.get(node)
    if (held === undefined) return
    const pids = (await this.kernel.list(node)).map(({ pid }) => pid).filter((pid) => held.get(pid))
    await this.kernel.signal(pids, 'SIGCONT')
    this.frozen.delete(node)
  }
}
