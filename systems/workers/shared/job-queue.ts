/** Makes a system of a job queue library. The library needs only an adapter (`JobQueueAdapter`), and a list of its promises. */
import type { JobRules, System } from '../../../harness/index.ts'
import { MODES_VARIABLE } from './job-worker.ts'
import { type AdaptedSystem, defineAdaptedSystem } from './system.ts'

export interface JobQueueSystem extends AdaptedSystem {
  /** The features to test, each with what it promises for a group of jobs. The groups of a run use them in turn. */
  readonly modes: Readonly<Record<string, JobRules>>
}

export const defineJobQueueSystem = ({
  modes,
  options,
  env,
  ...rest
}: JobQueueSystem): Promise<System> =>
  defineAdaptedSystem('job-queue', {
    ...rest,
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
  })
