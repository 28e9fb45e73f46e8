/**
 * The commands in this folder take parsed values, print nothing and return data. The command line and `library/run/`
 * call them. This file opens their executor: on this machine, or on the workers of a queue.
 */

import { type BackendName, testsHosts } from '../../results/contracts/backends.ts'
import type { SystemSpec } from '../../results/contracts/run.ts'
import { openStore } from '../../results/store.ts'
import { backends, findObstacle } from '../backends/index.ts'
import { UsageError } from '../base/errors.ts'
import type { Executor } from '../executor/executor.ts'
import { LocalExecutor, type LocalExecutorOptions } from '../executor/local.ts'
import type { Coordinator } from '../executor/queue/coordinator.ts'
import type { PrintLine, Progress } from '../run/progress.ts'
import { markCodeTrusted } from '../run/trust.ts'
import type { Violation } from '../search/minimize/violation.ts'

/** Where a command executes its runs, and where it reports progress. */
export interface CommandContext extends Pick<LocalExecutorOptions, 'store' | 'limits' | 'jobs' | 'observer'> {
  /** The address of the job queue. An empty string starts a new queue on this machine; undefined uses no queue. */
  readonly queueAddress?: string | undefined
  /** Displays the live progress of a single run. If it is set, that run executes in this process. */
  readonly progress?: Progress
  /** Whether the text of a violation must fit one screen. */
  readonly isBrief?: boolean
  /** Called with each line of progress output. */
  readonly printLine: PrintLine
  /** Called with each warning. The user must see warnings even if progress output is off. */
  readonly warn: (line: string) => void
  /** Called when the search has ended and minimizing begins. */
  readonly onMinimize?: (violation: Violation) => void
  readonly signal: AbortSignal
}

export interface ExecutionRequest {
  /** The name of the command. Workers show it in their messages. */
  readonly title: string
  /** Sample runs, used to find which backends and files are needed. They load only code that the user has chosen. */
  readonly runs: readonly (SystemSpec & { readonly backend: BackendName })[]
}

export interface Executors {
  readonly executor: Executor
  /** The executor on this machine. The minimizer uses it even with a queue, because local simulations are faster. */
  readonly local: Executor & { close(): Promise<void> }
  /** The queue's coordinator; absent if all runs execute locally. */
  readonly queue?: Coordinator
}

/** Whether runs can use containers. With a remote queue, the workers provide the container engine. */
export const hasContainerEngine = async (queueAddress: string | undefined): Promise<boolean> =>
  Boolean(queueAddress) || (await findObstacle(backends.docker, { hasServers: true })) === undefined

/**
 * Passes the executor to `use`, and closes it afterwards.
 * @throws StoreError before any run if the store is unusable
 */
export const withExecutors = async <T>(
  context: CommandContext,
  { title, runs }: ExecutionRequest,
  use: (execution: Executors) => Promise<T>,
): Promise<T> => {
  const { queueAddress: address, store, limits, jobs, observer, printLine, warn } = context
  const names = [...new Set(runs.map(({ backend }) => backend))]
  if (runs.some(testsHosts) && (address !== undefined || (names.length === 1 && (jobs ?? 1) > 1)))
    throw new UsageError(
      `--${address === undefined ? 'jobs' : 'queue'}: cannot be combined with --hosts, because runs would disturb each other`,
    )
  openStore(store)
  markCodeTrusted(runs)
  const options = { store, limits, jobs, printLine }
  await using local = new LocalExecutor({ ...options, observer })
  if (address === undefined) {
    // A remote host decides how many runs take place at once.
    for (const run of runs) await local.remote.findHost(run, { progress: printLine, signal: context.signal })
    return await use({ executor: local, local })
  }
  // Import the queue lazily, because BullMQ is slow to load.
  const { withQueue } = await import('../executor/queue/open-queue.ts')
  return await withQueue({ ...options, address, title, backends: names, runs, warn }, (queue) =>
    use({ executor: queue, local, queue }),
  )
}
