/** pg-boss in a worker, with one queue for each mode. Most modes are the names of its queue policies. */
import { createHash } from 'node:crypto'
import type { JobState } from '../../../harness/index.ts'
import type { JobData, JobQueueAdapter } from '../shared/job-worker.ts'

interface Job {
  readonly data: JobData
  readonly state: string
  readonly retryCount: number
}

interface Boss {
  on(event: 'error', listen: (error: Error) => void): unknown
  start(): Promise<unknown>
  stop(): Promise<unknown>
  createQueue(name: string, options: object): Promise<unknown>
  work(name: string, options: object, handle: (jobs: readonly Job[]) => Promise<unknown>): Promise<unknown>
  send(name: string, data: JobData, options: object): Promise<string | null>
  findJobs(name: string, options: { readonly id: string }): Promise<readonly Job[]>
  cancel(name: string, id: string): Promise<{ readonly affected: number }>
}

/** The modes that limit groups, with their options for `work`. */
const groupLimits: Readonly<Record<string, object>> = {
  'group-concurrency': { groupConcurrency: 1 },
  'local-group-concurrency': { localGroupConcurrency: 1, batchSize: 4 },
}

const finalStates: readonly JobState[] = ['completed', 'failed', 'cancelled']

/** PostgreSQL accepts any 32 hexadecimal digits as a UUID. */
const toUuid = (id: string): string =>
  createHash('md5')
    .update(id)
    .digest('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')

const describeGroup = ({ mode, group }: JobData): object => {
  if (mode in groupLimits) return { group: { id: group } }
  return mode === 'standard' ? {} : { singletonKey: group }
}

const adapter: JobQueueAdapter = async ({ load, postgres, modes, leaseMs, run }) => {
  const { PgBoss } = await load<{ PgBoss: new (options: object) => Boss }>('pg-boss')
  const boss = new PgBoss({
    connectionString: postgres(),
    schedule: false,
    // By default, pg-boss looks for expired jobs once a minute.
    superviseIntervalSeconds: 1,
    monitorIntervalSeconds: 1,
  })
  boss.on('error', (error) => console.log(`pg-boss: ${error.message}`))
  await boss.start()
  for (const mode of modes) {
    const policy = mode in groupLimits ? 'standard' : mode
    await boss.createQueue(mode, { policy, retryLimit: 1000, expireInSeconds: leaseMs / 1000 })
    const options = {
      localConcurrency: 3,
      pollingIntervalSeconds: 0.5,
      ...groupLimits[mode],
    }
    await boss.work(mode, options, async (jobs) => {
      const runs = jobs.map((job) => run(job.data, job.retryCount + 1))
      // An error retries the whole batch, so it must wait until no run of the batch is under way.
      await Promise.allSettled(runs)
      await Promise.all(runs)
    })
  }
  return {
    add: async (data) => {
      const options = {
        id: toUuid(data.id),
        startAfter: `${data.delayMs} milliseconds`,
        ...describeGroup(data),
      }
      return (await boss.send(data.mode, data, options)) === null ? 'duplicate' : 'accepted'
    },
    inspect: async ({ id, mode }) => {
      const [job] = await boss.findJobs(mode, { id: toUuid(id) })
      if (job === undefined) return { state: 'gone' }
      return {
        state: finalStates.find((state) => state === job.state) ?? 'pending',
        attempt: job.retryCount + 1,
      }
    },
    cancel: async ({ id, mode }) => ((await boss.cancel(mode, toUuid(id))).affected > 0 ? 'cancelled' : 'refused'),
    stop: () => boss.stop(),
  }
}

export default adapter
