/** Detects when a node's process exits without a signal from schism, and finds the reason in its log. */

import { setMaxListeners } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { codeOf } from '../../../checkers/core/js-values.ts'
import type { Exit } from '../../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { monotonicMs, wallTime } from '../../base/clock.ts'
import type { ExitSubscription } from '../cluster.ts'
import { describeExitCode, KILLED } from '../shared/agent/exit-codes.ts'
import { quoteLoggedError } from '../shared/logged-error.ts'
import { inspectNode } from './containers.ts'
import { readOutput } from './logs.ts'
import type { DockerNode } from './node.ts'

const RETRY_MS = 100

/** How schism ends a process. After `stop`, any exit code counts as a response to the signal, not as a crash. */
type EndRequest = 'kill' | 'stop'

/** One execution of a node's container, from start to exit. */
interface Execution {
  readonly node: DockerNode
  readonly startedAt: Date
  readonly startedMs: number
  /** The kills and stops that schism has requested during this execution. */
  readonly requests: Set<EndRequest>
  /** Resolves when the exit has been handled; absent while the container is starting. */
  reported?: Promise<void>
}

export class ExitWatcher {
  private readonly executions = new Set<Execution>()
  /** The kills and stops in progress. They also apply to a process that another fault is starting at that moment. */
  private readonly pending = new Set<{ readonly node: DockerNode; readonly request: EndRequest }>()
  private readonly lastStarts = new Map<DockerNode, Date>()
  private watch: { observe(exit: Exit): void; readonly stopped: AbortSignal } | undefined

  /** Watches the nodes that run now, and all that start later. */
  begin(nodes: readonly DockerNode[], observe: (exit: Exit) => void): ExitSubscription {
    const stopped = new AbortController()
    // Remove the listener limit, because dockerode adds abort listeners for every node.
    setMaxListeners(0, stopped.signal)
    this.watch = { observe, stopped: stopped.signal }
    for (const node of nodes) this.follow(this.addExecution(node, this.findLastStart(node)))
    return {
      flush: () => this.flush(),
      stop: () => {
        this.watch = undefined
        this.executions.clear()
        stopped.abort()
      },
    }
  }

  /** When a node was last restarted; the epoch if it never was. */
  findLastStart(node: DockerNode): Date {
    return this.lastStarts.get(node) ?? node.restartedAt ?? new Date(0)
  }

  /** Runs `work`, which ends a node's process, and keeps that exit from being reported. */
  async whileEnding<T>(node: DockerNode, request: EndRequest, work: () => Promise<T>): Promise<T> {
    const entry = { node, request }
    this.pending.add(entry)
    for (const execution of this.executions) if (execution.node === node) execution.requests.add(request)
    try {
      return await work()
    } finally {
      this.pending.delete(entry)
    }
  }

  /** Runs work that starts a node. @param start returns false if the node was running already */
  async whileStarting(node: DockerNode, start: () => Promise<boolean>): Promise<void> {
    const execution = this.addExecution(node, wallTime())
    let isNew = false
    try {
      isNew = await start()
    } finally {
      if (!isNew) this.executions.delete(execution)
    }
    if (!isNew) return
    this.lastStarts.set(node, execution.startedAt)
    this.follow(execution)
  }

  private addExecution(node: DockerNode, startedAt: Date): Execution {
    const requests = [...this.pending].flatMap((one) => (one.node === node ? [one.request] : []))
    const execution = { node, startedAt, startedMs: monotonicMs(), requests: new Set(requests) }
    this.executions.add(execution)
    return execution
  }

  private follow(execution: Execution): void {
    execution.reported = this.report(execution)
      // Either the watch was stopped, or the engine has failed and the next request to it will report that.
      .catch(() => {})
      .finally(() => this.executions.delete(execution))
  }

  private async report(execution: Execution): Promise<void> {
    const { watch } = this
    if (watch === undefined) return
    const { node, requests } = execution
    const exitCode = await awaitExit(node, watch.stopped)
    if (requests.has('stop') || (requests.has('kill') && exitCode === KILLED)) return
    const exit = await describeExit(execution, exitCode)
    if (!watch.stopped.aborted) watch.observe(exit)
  }

  private async flush(): Promise<void> {
    await Promise.all(
      [...this.executions].map(async ({ node, reported }) => {
        if (!(await inspectNode(node)).State.Running) await reported
      }),
    )
  }
}

/** Retries after a reset: the request stays open for the whole run, so a proxy or an exiting `ssh` may break it. */
const awaitExit = async (node: DockerNode, abortSignal: AbortSignal): Promise<number> => {
  const container = node.engine.getContainer(node.container)
  for (;;)
    try {
      return (await container.wait({ condition: 'not-running', abortSignal })).StatusCode
    } catch (error) {
      if (codeOf(error) !== 'ECONNRESET') throw error
      await delay(RETRY_MS, undefined, { signal: abortSignal })
    }
}

const describeExit = async (execution: Execution, exitCode: number): Promise<Exit> => {
  const { node, startedAt, startedMs } = execution
  // The log only adds an explanation. Report the exit even if the log cannot be read.
  const reading = readOutput(node, startedAt).catch(() => [])
  const [{ State }, output] = await Promise.all([inspectNode(node), reading])
  return {
    kind: 'exit',
    node: node.name,
    ...describeExitCode(exitCode, State.OOMKilled ? 'lack-of-memory' : 'outsider'),
    ...omitUndefined({ isSupervised: node.isSupervised }),
    ...quoteLoggedError(output),
    // Measured last, because the checker subtracts it from the time at which the exit is recorded.
    upMs: Math.round(monotonicMs() - startedMs),
  }
}
