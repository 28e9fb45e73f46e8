/** Opens the executor of a command that runs tests: on this machine, or on the workers of `--queue`. */
import type { SystemSpec } from '../../results/run.ts'
import type { ClusterName } from '../../results/run-parameters.ts'
import { openStore } from '../../results/store.ts'
import { UsageError } from '../errors.ts'
import type { Executor } from '../executor/executor.ts'
import { withLocalExecutor } from '../executor/local.ts'
import type { Coordinator } from '../queue/coordinator.ts'
import { Progress } from '../run/progress.ts'
import { rememberCode } from '../run/trust.ts'
import { type Arguments, warn } from './command.ts'
import {
  checkLimitsOf,
  checkOptions,
  jobsOption,
  queueAddressOf,
  queueOption,
} from './shared-options.ts'

export const executionOptions = { ...jobsOption, ...queueOption, ...checkOptions }

export interface Session {
  /** The command, for the messages of workers. */
  readonly title: string
  /** Some runs that stand for all: their backends, and the files that they need. The user has chosen all their code. */
  readonly runs: readonly (SystemSpec & { readonly cluster: ClusterName })[]
  /** Folder of all runs. */
  readonly store: string
  readonly progress: Progress
}

export interface Execution {
  readonly executor: Executor
  /** This machine, also with `--queue`. A simulated candidate of the minimizer takes less time than its way to a worker. */
  readonly local: Executor
  /** The executor, if it is a queue. */
  readonly queue?: Coordinator
}

export const createProgress = ({ quiet, json }: Arguments): Progress =>
  new Progress(quiet || json ? 'quiet' : 'loud')

/** Whether runs can use containers. With the address of a queue, its workers' engines count, and not this machine's. */
export const hasEngine = async (args: Arguments<typeof queueOption>): Promise<boolean> =>
  Boolean(queueAddressOf(args)) ||
  (await (await import('../cluster/docker/require-engine.ts')).missing()) === undefined

/** Gives the executor to `use`, and closes it afterwards. @throws StoreError before any run if the store is unusable */
export const withExecution = <T>(
  args: Arguments<typeof executionOptions>,
  { title, runs, store, progress }: Session,
  use: (execution: Execution) => Promise<T>,
): Promise<T> => {
  const address = queueAddressOf(args)
  const clusters = [...new Set(runs.map(({ cluster }) => cluster))]
  if (
    clusters.includes('hosts') &&
    (address !== undefined || (args.jobs ?? 1) > 1) &&
    clusters.length === 1
  )
    throw new UsageError(
      `--${address === undefined ? 'jobs' : 'queue'}: cannot be combined with --hosts, because runs would disturb each other`,
    )
  openStore(store)
  rememberCode(runs)
  const printLine = (line: string): void => progress.printLine(line)
  const options = { store, limits: checkLimitsOf(args), jobs: args.jobs, printLine }
  return withLocalExecutor(options, async (local) => {
    if (address === undefined) return use({ executor: local, local })
    // BullMQ takes long to load.
    const { withQueue } = await import('../queue/open-queue.ts')
    return withQueue({ ...options, address, title, clusters, runs, warn }, (queue) =>
      use({ executor: queue, local, queue }),
    )
  })
}
