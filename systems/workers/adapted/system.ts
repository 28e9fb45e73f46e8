/**
 * Makes a system of a lock library or a workflow engine. schism has the worker program, so the library needs only an
 * adapter.
 */
import { extname, join } from 'node:path'
import type { Options, System } from '../../../harness/index.ts'
import type { JobQueueSystem } from '../shared/job-queue.ts'
import { defineWorkerSystem } from '../shared/system.ts'

/** `adapter` is the absolute path of the file whose default export is the `LockAdapter` or the `WorkflowAdapter`. */
export type AdaptedSystem = Omit<JobQueueSystem, 'modes'>

/** @throws UsageError without a package, or for an unknown database */
export const defineAdaptedSystem = (
  type: 'lock' | 'workflow',
  { adapter, options = {}, claim, ...rest }: AdaptedSystem,
): Promise<System> =>
  defineWorkerSystem<Options>({
    ...rest,
    program: adapter,
    wrapper: join(import.meta.dirname, `${type}-worker${extname(import.meta.filename)}`),
    options,
    claims: () => ({ [type]: claim }),
  })
