/**
 * The commands in this folder take parsed values, print nothing and return data. The command line and `schism/run` call
 * them. This file opens their executor: on this machine, or on the workers of a queue.
 */
import type { SystemSpec } from '../../../results/run.ts'
import type { ClusterName } from '../../../results/run-parameters.ts'
import { openStore } from '../../../results/store.ts'
import { UsageError } from '../../errors.ts'
import type { Executor } from '../../executor/executor.ts'
import { type LocalOptions, withLocalExecutor } from '../../executor/local.ts'
import type { Violation } from '../../minimize/violation.ts'
import type { Coordinator } from '../../queue/coordinator.ts'
import type { Progress } from '../../run/progress.ts'
import { rememberCode } from '../../run/trust.ts'

/** Where a command executes its runs, and where it reports progress. */
export interface CommandContext
  extends Pick<LocalOptions, 'store' | 'limits' | 'jobs' | 'observer'> {
  /** The address of a queue; empty: a new one on this machine; absent: none. */
  readonly queueAddress?: string | undefined
  /** Shows a single run live, which then takes place in this process. */
  readonly progress?: Progress
  /** Gets progress, one line at a time. */
  readonly printLine: (line: string) => void
  /** Gets the lines that the user must see even without progress. */
  readonly warn: (line: string) => void
  /** Called when the search has ended and minimizing begins. */
  readonly onMinimize?: (violation: Violation) => void
  readonly signal: AbortSignal
}

export interface Session {
  /** The command, for the messages of workers. */
  readonly title: string
  /** Representative runs, which determine the backends and files needed. The user has chosen all code that they load. */
  readonly runs: readonly (SystemSpec & { readonly cluster: ClusterName })[]
}

export interface Execution {
  readonly executor: Executor
  /** The local executor, even with a queue: simulating a minimizer candidate is faster than sending it to a worker. */
  readonly local: Executor
  /** The executor, if it is a queue. */
  readonly queue?: Coordinator
}

/** Whether runs can use containers. With a remote queue, the workers provide the container engine. */
export const hasEngine = async (queueAddress: string | undefined): Promise<boolean> =>
  Boolean(queueAddress) ||
  (await (await import('../../cluster/docker/require-engine.ts')).missing()) === undefined

/** Passes the executor to `use`, and closes it afterwards. @throws StoreError before any run if the store is unusable */
export const withExecution = <T>(
  context: CommandContext,
  { title, runs }: Session,
  use: (execution: Execution) => Promise<T>,
): Promise<T> => {
  const { queueAddress: address, store, limits, jobs, observer, printLine, warn } = context
  const clusters = [...new Set(runs.map(({ cluster }) => cluster))]
  if (
    clusters.includes('hosts') &&
    (address !== undefined || (jobs ?? 1) > 1) &&
    clusters.length === 1
  )
    throw new UsageError(
      `--${address === undefined ? 'jobs' : 'queue'}: cannot be combined with --hosts, because runs would disturb each other`,
    )
  openStore(store)
  rememberCode(runs)
  const options = { store, limits, jobs, printLine }
  return withLocalExecutor({ ...options, observer }, async (local) => {
    if (address === undefined) return use({ executor: local, local })
    // BullMQ takes long to load.
    const { withQueue } = await import('../../queue/open-queue.ts')
    return withQueue({ ...options, address, title, clusters, runs, warn }, (queue) =>
      use({ executor: queue, local, queue }),
    )
  })
}
