/** For tests that execute runs with the built code, which threads and child processes need. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** Imports a module of `harness/` from the build, such as `executor/job-runner`. */
export const importBuilt = <T>(name: string): Promise<T> => {
  const file = join(import.meta.dirname, '../../dist/packed/harness', `${name}.js`)
  return import(/* @vite-ignore */ pathToFileURL(file).href)
}

/** Calls built code whose runs and checks execute in this thread. */
export const inThisThread = async <T>(work: () => Promise<T>): Promise<T> =>
  (await importBuilt<typeof import('../base/isolation.ts')>('base/isolation')).withoutIsolation(
    work,
  )

/** Returns a runner of jobs that checks them in this thread. The caller closes it. */
export const createJobRunner = async () => {
  const built = await importBuilt<typeof import('../executor/job-runner.ts')>('executor/job-runner')
  const runner = new built.JobRunner()
  const run: typeof runner.run = (job, context) => inThisThread(() => runner.run(job, context))
  return { run, close: () => runner.close() }
}
