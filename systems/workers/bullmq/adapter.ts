/**
 * BullMQ in a worker, with one queue for each mode. A job gets exactly the attempts that it needs, and may stall
 * without limit. It must then never fail, because BullMQ fails a job only if its processor throws or it stalls too
 * often (docs.bullmq.io, Retrying failing jobs).
 */
import type { JobState } from '../../../harness/index.ts'
import type { JobData, JobQueueAdapter } from '../shared/job-worker.ts'

interface Job {
  readonly id: string
  readonly data: JobData
  readonly attemptsStarted: number
  promote(): Promise<void>
}

interface Connected {
  on(event: 'error', listen: (error: Error) => void): unknown
  waitUntilReady(): Promise<unknown>
  close(): Promise<void>
}

interface Queue extends Connected {
  add(name: string, data: JobData, options: object): Promise<Job>
  getJob(id: string): Promise<Job | undefined>
  getJobState(id: string): Promise<string>
  remove(id: string): Promise<number>
  setGlobalConcurrency(limit: number): Promise<unknown>
}

interface BullMq {
  Queue: new (name: string, options: object) => Queue
  Worker: new (name: string, process: (job: Job) => Promise<void>, options: object) => Connected
  createPostgresBackend: unknown
  setDefaultBackendFactory(factory: unknown): void
}

const states: Readonly<Record<string, JobState>> = {
  completed: 'completed',
  failed: 'failed',
  unknown: 'gone',
}

const describeDeduplication = ({ mode, group }: JobData): object => {
  if (mode === 'deduplication') return { deduplication: { id: group } }
  return mode === 'keep-last' ? { deduplication: { id: group, keepLastIfActive: true } } : {}
}

const adapter: JobQueueAdapter = async ({ load, postgres, redis, modes, leaseMs, run }) => {
  const bullmq = await load<BullMq>('bullmq')
  const usesPostgres = process.env.BULLMQ_BACKEND === 'postgres'
  if (usesPostgres) bullmq.setDefaultBackendFactory(bullmq.createPostgresBackend)
  const connection = usesPostgres ? { connectionString: postgres(), migrate: true, max: 4 } : redis()[0]
  const opened: Connected[] = []
  const open = async <T extends Connected>(one: T): Promise<T> => {
    one.on('error', (error) => console.log(`bullmq: ${error.message}`))
    opened.push(one)
    await one.waitUntilReady()
    return one
  }
  const queues: Record<string, Queue> = {}
  for (const mode of modes) {
    queues[mode] = await open(new bullmq.Queue(mode, { connection }))
    if (mode === 'global-concurrency') await queues[mode].setGlobalConcurrency(1)
    const timing = { lockDuration: leaseMs, stalledInterval: 1000, runRetryDelay: 1000 }
    const options = { connection, concurrency: 4, maxStalledCount: 1_000_000, ...timing }
    await open(new bullmq.Worker(mode, (job) => run(job.data, job.attemptsStarted), options))
  }
  return {
    add: async (data) => {
      const { id, mode, delayMs, throws } = data
      const options = {
        jobId: id,
        delay: delayMs,
        attempts: throws ? 2 : 1,
        ...describeDeduplication(data),
      }
      const job = await queues[mode]!.add('job', data, options)
      return job.id === id || mode === 'keep-last' ? 'accepted' : 'duplicate'
    },
    inspect: async ({ id, mode }) => {
      const state = states[await queues[mode]!.getJobState(id)] ?? 'pending'
      const job = state === 'completed' ? await queues[mode]!.getJob(id) : undefined
      return job ? { state, attempt: job.attemptsStarted } : { state }
    },
    cancel: async ({ id, mode }) => {
      // On Redis, `remove` also returns 1 for a job that does not exist yet.
      if (!(await queues[mode]!.getJob(id))) return 'refused'
      return (await queues[mode]!.remove(id)) > 0 ? 'removed' : 'refused'
    },
    promote: async ({ id, mode }) => {
      const job = await queues[mode]!.getJob(id)
      if (!job) return false
      return job.promote().then(
        () => true,
        (error: Error) => (/not in the delayed state|Missing key/.test(error.message) ? false : Promise.reject(error)),
      )
    },
    stop: () => Promise.all(opened.map((one) => one.close())),
  }
}

export default adapter
