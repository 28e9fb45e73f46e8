/**
 * Graphile Worker in a worker. Its locks expire after four hours, and no option changes that. The adapter therefore
 * backdates the locks that are older than the lease, and the library's own sweep then releases them.
 */
import type { JobData, JobQueueAdapter } from '../shared/job-worker.ts'

interface Pool {
  on(event: 'error', listen: (error: Error) => void): unknown
  query(text: string, values: readonly unknown[]): Promise<{ readonly rows: readonly Record<string, unknown>[] }>
}

interface Runner {
  addJob(task: string, data: JobData, options: object): Promise<{ readonly id: string | null } | undefined>
  stop(): Promise<void>
}

const SWEEP_MS = 1000

const backdate = (table: string): string => `
  UPDATE graphile_worker.${table} SET locked_at = now() - interval '5 hours' WHERE id IN (
    SELECT id FROM graphile_worker.${table}
    WHERE locked_at BETWEEN now() - interval '4 hours' AND now() - $1 * interval '1 millisecond' FOR UPDATE SKIP LOCKED)`

/**
 * The library cannot delete a running job that is removed or replaced. It takes away the job's key and its attempts
 * instead.
 */
const FIND = `SELECT attempts >= max_attempts AND locked_at IS NULL AS exhausted, key
  FROM graphile_worker._private_jobs WHERE payload->>'id' = $1`

const log = (error: unknown): void => console.log(`graphile-worker: ${String(error)}`)

const adapter: JobQueueAdapter = async ({ load, postgres, options, leaseMs, run, fail }) => {
  const graphile = await load<{ run(options: object): Promise<Runner> }>('graphile-worker')
  const pg = await load<{ Pool: new (options: object) => Pool }>('pg')
  if (options.rejections === 'logged') process.on('unhandledRejection', log)
  const pool = new pg.Pool({ connectionString: postgres(), max: 3 })
  pool.on('error', log)
  const runner = await graphile.run({
    connectionString: postgres(),
    concurrency: 6,
    pollInterval: 200,
    noHandleSignals: true,
    parsedCronItems: [],
    preset: { worker: { minResetLockedInterval: SWEEP_MS, maxResetLockedInterval: SWEEP_MS } },
    taskList: {
      job: (data: JobData, { job }: { job: { attempts: number } }) => run(data, job.attempts),
    },
  })
  setInterval(() => {
    for (const table of ['_private_jobs', '_private_job_queues']) pool.query(backdate(table), [leaseMs]).catch(log)
  }, SWEEP_MS)
  return {
    add: async (data) => {
      const { id, group, mode, delayMs } = data
      const { rows } = await pool.query(`SELECT now() + $1 * interval '1 millisecond' AS due`, [delayMs])
      const job = await runner.addJob('job', data, {
        runAt: rows[0]!.due,
        // Every job has a key, because only a key can remove a job.
        jobKey: mode === 'job-key' ? group : id,
        ...(mode === 'named-queue' && { queueName: group }),
      })
      if (job?.id) return 'accepted'
      return options['null-jobs'] === 'heeded' ? fail('addJob returned no job') : 'duplicate'
    },
    inspect: async ({ id }) => {
      const [job] = (await pool.query(FIND, [id])).rows
      if (job === undefined) return { state: 'gone' }
      if (!job.exhausted) return { state: 'pending' }
      return { state: job.key === null ? 'gone' : 'failed' }
    },
    cancel: async ({ id }) => {
      const [job] = (await pool.query('SELECT id, locked_at FROM graphile_worker.remove_job($1)', [id])).rows
      return job?.id && job.locked_at === null ? 'removed' : 'refused'
    },
    stop: () => runner.stop(),
  }
}

export default adapter
