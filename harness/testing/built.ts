/** For tests that execute runs with the built code, which threads and child processes need. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** Imports a module of `harness/` from the build, such as `executor/job-runner`. */
export const importBuilt = <T>(name: string): Promise<T> => {
  const file = join(import.meta.dirname, '../../dist/packed/harness', `${name}.js`)
  return import(/* @vite-ignore */ pathToFileURL(file).href)
}

/** The environment of a command that starts no processes and threads for its runs and checks. */
export const WITHOUT_ISOLATION = { SCHISM_ISOLATION: 'off' }

/** Calls a function whose runs and checks execute in this thread. The commands that it starts inherit this. */
export const withoutIsolation = async <T>(work: () => Promise<T>): Promise<T> => {
  const before = process.env.SCHISM_ISOLATION
  Object.assign(process.env, WITHOUT_ISOLATION)
  try {
    return await work()
  } finally {
    if (before === undefined) delete process.env.SCHISM_ISOLATION
  }
}

/** Returns a runner of jobs that checks them in this thread. The caller closes it. */
export const createJobRunner = async () => {
  const built = await importBuilt<typeof import('../executor/job-runner.ts')>('executor/job-runner')
  const runner = new built.JobRunner()
  const run: typeof runner.run = (job, context) => withoutIsolation(() => runner.run(job, context))
  return { run, close: () => runner.close() }
}
