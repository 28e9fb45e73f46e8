/**
 * What a coordinator (`schism ci`, `hunt` or `campaign` with `--queue`) and its workers exchange through Redis. The coordinator
 * announces a session, with one BullMQ queue for each kind of cluster. Each worker checks once whether it can play the
 * session's runs, and then takes jobs (`Job` of the executor) from the queues of the kinds that it supports.
 */
import type { WorkerState } from '../../results/campaign.ts'
import type { ClusterName } from '../../results/run-parameters.ts'
import type { RunResult } from '../executor/executor.ts'
import type { Inputs } from './inputs.ts'

export interface Session extends Inputs {
  readonly id: string
  /** The command, for messages. */
  readonly title: string
  readonly clusters: readonly ClusterName[]
  /** The coordinator's folder of all runs. Paths in results and reports name it, and not the worker's. */
  readonly store: string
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
  /** The delivery keys of the jobs that it has taken. */
  readonly jobs: readonly string[]
  /** Session → `joined`, or the reason why the worker takes none of its jobs. */
  readonly sessions: Readonly<Record<string, string>>
}

export const JOINED = 'joined'

/** The result of a job, with the files of its run. */
export interface Delivery {
  readonly result: RunResult
  /** Path below the store → content in base64. */
  readonly files: Readonly<Record<string, string>>
  /** The id of the worker; absent if Redis has given the job up. */
  readonly worker?: string
}

/** The beginning of all keys in Redis. */
export const PREFIX = 'schism'

export const nameQueue = (session: string, cluster: ClusterName): string => `${session}-${cluster}`

/** The key of a job's `Delivery`. BullMQ would copy a job's own result into its stream of events, which is too much for files. */
export const deliveryKey = (session: string, job: string): string =>
  `${PREFIX}:delivery:${session}:${job}`
