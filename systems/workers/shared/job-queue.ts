/**
 * Makes a system of a job queue library. The library needs only an adapter (`JobQueueAdapter`), and a list of its
 * promises.
 */
import { extname, join } from 'node:path'
import type { Claim, JobRules, Options, System } from '../../../harness/index.ts'
import { MODES_VARIABLE } from './job-worker.ts'
import { defineWorkerSystem, type WorkerSystem } from './system.ts'

export interface JobQueueSystem extends Omit<WorkerSystem, 'program' | 'wrapper' | 'options' | 'claims'> {
  /** The absolute path of the file whose default export is the `JobQueueAdapter`. */
  readonly adapter: string
  /** The features to test, each with what it promises for a group of jobs. The groups of a run use them in turn. */
  readonly modes: Readonly<Record<string, JobRules>>
  /** Further options, which the adapter reads. */
  readonly options?: Options
  readonly claim: Claim
}

export const defineJobQueueSystem = ({
  adapter,
  modes,
  options,
  claim,
  env,
  ...rest
}: JobQueueSystem): Promise<System> =>
  defineWorkerSystem<Options>({
    ...rest,
    program: adapter,
    wrapper: join(import.meta.dirname, `job-worker${extname(import.meta.filename)}`),
    env: { ...env, [MODES_VARIABLE]: JSON.stringify(modes) },
    options: {
      mode: {
        type: 'choice',
        summary: "the library's feature that groups of jobs use",
        choices: ['all', ...Object.keys(modes)],
        default: 'all',
      },
      'lease-s': {
        type: 'integer',
        summary: "time after which a silent worker's jobs go to other workers",
        unit: 's',
        min: 1,
        max: 3600,
        default: 3,
      },
      ...options,
    },
    claims: () => ({ 'job-queue': claim }),
  })
