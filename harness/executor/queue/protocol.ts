/**
 * The messages that a coordinator (a command with `--queue`) and its workers exchange through Redis.
 * The coordinator announces a session, with one BullMQ queue per backend. Each worker checks whether it can execute the
 * session's runs, and then takes jobs (the executor's `Job`) from the queues of the backends it supports. All entries
 * are signed (`signer.ts`). The schemas validate only the fields that the queue itself reads.
 */
import { z } from 'zod'
import { type BackendName, backendNames } from '../../../results/contracts/backends.ts'
import { outcomes } from '../../../results/contracts/outcome.ts'
import type { RunResult } from '../executor.ts'
import type { RunInputs } from './inputs.ts'

const texts = z.record(z.string(), z.string())

export const sessionSchema = z.object({
  id: z.string().regex(/^\w+$/),
  /** The coordinator's command, as shown in messages. */
  title: z.string(),
  schism: z.string(),
  files: texts,
  commit: z.string().optional(),
  variables: z.array(z.string()).readonly().optional(),
  backends: z.array(z.enum(backendNames)).readonly(),
  /** The coordinator's results folder. Workers rewrite paths in results and reports to point here. */
  store: z.string(),
  /** `stopping`: workers interrupt their runs, and still send the results. */
  state: z.enum(['running', 'stopping', 'ended']),
  /** The workers that must take no more runs, each with the reason. */
  excluded: texts,
  /** Whether only workers with `--allow-code` can execute its runs. */
  needsPermission: z.boolean(),
  /** Whether its runs on virtual time, if any, include real systems. Those need more of the kernel than programs do. */
  hasServers: z.boolean().optional(),
  /** Increases with each announcement. This and the following fields detect replayed entries (`replays.ts`). */
  sequence: z.int(),
  /** For each worker, the last `clockMs` that the coordinator has read from its heartbeat. */
  workerClocks: z.record(z.string(), z.number()),
  /** How many jobs the coordinator has sent. Jobs are numbered consecutively. */
  sentJobs: z.int(),
  /** The ids of the jobs that have no result yet. */
  openJobs: z.array(z.string()).readonly(),
}) satisfies z.ZodType<RunInputs>
export type Session = Readonly<z.infer<typeof sessionSchema>>

const workerState = z.object({
  id: z.string(),
  name: z.string(),
  schism: z.string().describe('version, with a digest of the code'),
  runs: z.int().nonnegative().describe('runs that it has finished, for all commands'),
  running: z.array(z.string()),
  trouble: z.string().exactOptional().describe('why it takes no runs'),
})
export type WorkerState = z.infer<typeof workerState>

/** A worker's heartbeat. */
export interface Heartbeat extends WorkerState {
  /** The number of concurrent runs for each supported backend. */
  readonly capacity: Readonly<Partial<Record<BackendName, number>>>
  /** The fault-injection abilities of the worker's container engine. */
  readonly abilities: readonly string[]
  /** The jobs that the worker has taken, identified by their result keys (`jobResultKey`). */
  readonly jobs: readonly string[]
  /** For each session, `joined` or the reason why the worker refuses its jobs. */
  readonly sessions: Readonly<Record<string, string>>
  /** The time of the message on the worker's own clock. */
  readonly clockMs: number
}

export const heartbeatSchema = workerState.extend({
  capacity: z.record(z.string(), z.int().positive()),
  abilities: z.array(z.string()),
  jobs: z.array(z.string()),
  sessions: texts,
  clockMs: z.number(),
})

/** The time to live of a session or worker entry that is not refreshed, in ms. */
export const ENTRY_TTL_MS = 15_000

export const jobSchema = z.object({
  spec: z.object({
    system: z.string(),
    backend: z.enum(backendNames),
    schedule: z.object({ episodes: z.array(z.object({ fault: z.string() })) }),
  }),
})

export const JOINED = 'joined'

/** The result of a job, with the files of its run. */
export interface JobResultPayload {
  readonly result: RunResult
  /** The base64 content of each file, keyed by its path relative to the store. */
  readonly files: Readonly<Record<string, string>>
  /** The worker's id; absent if BullMQ failed the job. */
  readonly worker?: string
}

export const jobResultSchema = z.object({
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

/** The prefix of all Redis keys. */
export const REDIS_KEY_PREFIX = 'schism'

export const formatQueueName = (session: string, backend: BackendName): string => `${session}-${backend}`

export const formatJobId = (number: number): string => `run-${number}`
export const parseJobNumber = (id: string): number => Number(id.replace('run-', ''))

/** The Redis key under which BullMQ stores a job. */
export const jobKey = (queue: string, job: string): string => `${REDIS_KEY_PREFIX}:${queue}:${job}`

/**
 * The key of a job's `Delivery`. A BullMQ return value would be copied into the event stream, and files are too big for
 * that.
 */
export const jobResultKey = (session: string, job: string): string => `${REDIS_KEY_PREFIX}:delivery:${session}:${job}`
