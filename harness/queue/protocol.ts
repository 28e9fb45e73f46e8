/**
 * What a coordinator (`schism ci`, `hunt` or `campaign` with `--queue`) and its workers exchange through Redis. The coordinator
 * announces a session, with one BullMQ queue for each kind of cluster. Each worker checks once whether it can play the
 * session's runs, and then takes jobs (`Job` of the executor) from the queues of the kinds that it supports.
 * All entries are signed (`signer.ts`). The shapes check the fields that the queue itself reads.
 */
import { z } from 'zod'
import { type WorkerState, workerState } from '../../results/campaign.ts'
import { outcomes } from '../../results/outcome.ts'
import { type ClusterName, clusterNames } from '../../results/run-parameters.ts'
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
  /** Whether only workers with `--allow-code` can execute its runs. */
  readonly needsPermission: boolean
  /** Grows with each entry of the session. This and the next fields expose copies of old entries (`replays.ts`). */
  readonly sequence: number
  /** Worker → the last `clockMs` that the coordinator has read. */
  readonly workerClocks: Readonly<Record<string, number>>
  /** The number of the last job. */
  readonly sentJobs: number
  /** The ids of the jobs that have no result yet. */
  readonly openJobs: readonly string[]
}

const texts = z.record(z.string(), z.string())

export const sessionShape = z.object({
  id: z.string().regex(/^\w+$/),
  title: z.string(),
  schism: z.string(),
  files: texts,
  commit: z.string().optional(),
  variables: z.array(z.string()).optional(),
  clusters: z.array(z.enum(clusterNames)),
  store: z.string(),
  state: z.enum(['running', 'stopping', 'ended']),
  excluded: texts,
  needsPermission: z.boolean(),
  sequence: z.int(),
  workerClocks: z.record(z.string(), z.number()),
  sentJobs: z.int(),
  openJobs: z.array(z.string()),
}) satisfies z.ZodType<Session>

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
  /** The time of the message on the worker's own clock. */
  readonly clockMs: number
}

export const presenceShape = workerState.extend({
  capacity: z.record(z.string(), z.int().positive()),
  abilities: z.array(z.string()),
  jobs: z.array(z.string()),
  sessions: texts,
  clockMs: z.number(),
})

/** A session or a worker whose entry is not repeated for so long is gone, ms. */
export const ENTRY_MS = 15_000

export const jobShape = z.object({
  spec: z.object({
    system: z.string(),
    cluster: z.enum(clusterNames),
    schedule: z.object({ episodes: z.array(z.object({ fault: z.string() })) }),
  }),
})

export const JOINED = 'joined'

/** The result of a job, with the files of its run. */
export interface Delivery {
  readonly result: RunResult
  /** Path below the store → content in base64. */
  readonly files: Readonly<Record<string, string>>
  /** The id of the worker; absent if Redis has given the job up. */
  readonly worker?: string
}

export const deliveryShape = z.object({
  result: z.object({
    verdict: z
      .object({
        outcome: z.enum(outcomes),
        reasons: z.array(z.object({ code: z.string(), message: z.string() })),
        anomalies: z.array(z.unknown()),
      })
      .refine(({ outcome, reasons }) => outcome !== 'error' || reasons.length > 0),
  }),
  files: texts,
  worker: z.string(),
})

/** The beginning of all keys in Redis. */
export const PREFIX = 'schism'

export const nameQueue = (session: string, cluster: ClusterName): string => `${session}-${cluster}`

export const nameJob = (number: number): string => `run-${number}`
export const numberOfJob = (id: string): number => Number(id.replace('run-', ''))

/** Where BullMQ keeps a job. */
export const jobKey = (queue: string, job: string): string => `${PREFIX}:${queue}:${job}`

/** The key of a job's `Delivery`. BullMQ would copy a job's own result into its stream of events, which is too much for files. */
export const deliveryKey = (session: string, job: string): string =>
  `${PREFIX}:delivery:${session}:${job}`
