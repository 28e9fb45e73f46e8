/**
 * What a coordinator (`schism ci`, `hunt` or `campaign` with `--queue`) and its workers exchange through Redis. The coordinator
 * announces a session, with one BullMQ queue for each kind of cluster. Each worker checks once whether it can play the
 * session's runs, and then takes jobs from the queues of the kinds that it supports.
 */
import type { WorkerState } from '../../results/campaign.ts'
import type { RunRecord } from '../../results/run.ts'
import type { CaseJob } from '../ci/play.ts'
import type { SeedTask } from '../hunt/worker.ts'
import type { Budget } from '../judge/limits.ts'
import type { GivenSystem } from '../user-systems/resolve.ts'
import type { Inputs } from './inputs.ts'

export type ClusterName = CaseJob['cluster']

export const clusterWords: Readonly<Record<ClusterName, string>> = {
  sim: 'simulations',
  docker: 'containers',
  vm: 'the deterministic machine',
  own: 'programs',
}

export interface Session extends Inputs {
  readonly id: string
  /** The command, for messages. */
  readonly title: string
  readonly clusters: readonly ClusterName[]
  /** `stopping`: workers interrupt their runs, and still send the results. */
  readonly state: 'running' | 'stopping' | 'ended'
  /** Worker → why it must take no more runs. */
  readonly excluded: Readonly<Record<string, string>>
}

/** A worker's message about itself, which it repeats while it lives. */
export interface Presence extends WorkerState {
  /** Runs at the same time, for each kind of cluster that it supports. */
  readonly capacity: Readonly<Partial<Record<ClusterName, number>>>
  /** What faults can use in its containers. */
  readonly abilities: readonly string[]
  /** The outcome keys of the jobs that it has taken. */
  readonly jobs: readonly string[]
  /** Session → `joined`, or the reason why the worker takes none of its jobs. */
  readonly sessions: Readonly<Record<string, string>>
}

export const JOINED = 'joined'

export type Task =
  /** A case of `schism ci`. */
  | { readonly kind: 'case'; readonly job: CaseJob }
  /** A simulated run of a hunt, which leaves no files. */
  | ({ readonly kind: 'trial' } & SeedTask)
  /** Any other run of a hunt. */
  | {
      readonly kind: 'run'
      readonly given: GivenSystem
      readonly workload?: string | undefined
      readonly run: RunRecord
      readonly budget: Budget
    }

export interface JobData {
  readonly task: Task
  /** The coordinator's folder of all runs. Paths in results and reports name it, and not the worker's. */
  readonly store: string
  /** A run that takes longer is ended, ms. */
  readonly timeoutMs: number
}

export type Outcome =
  | {
      readonly kind: 'done'
      readonly answer: unknown
      /** Path below the store → content in base64. */
      readonly files: Readonly<Record<string, string>>
    }
  /** `late`: the run did not end in time. `lost`: its process died. The other kinds are the errors of `errors.ts`. */
  | { readonly kind: 'late' | 'lost' | 'usage' | 'environment' | 'bug'; readonly message: string }

/** An outcome, with the id of its worker and the time that the run took there, ms. */
export type Report = Outcome & { readonly worker: string; readonly tookMs: number }

/** The beginning of all keys in Redis. */
export const PREFIX = 'schism'

export const nameQueue = (session: string, cluster: ClusterName): string => `${session}-${cluster}`

/** The key of a job's `Report`. BullMQ would copy a job's own result into its stream of events, which is too much for files. */
export const outcomeKey = (session: string, job: string): string =>
  `${PREFIX}:outcome:${session}:${job}`
