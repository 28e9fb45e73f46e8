/** The part of `schism/systems` that makes systems of Node libraries. Each function loads its code on demand. */
import type { System } from '../../../harness/index.ts'
import type { JobQueueSystem } from '../shared/job-queue.ts'
import type { WorkerSystem } from '../shared/system.ts'
import type { AdaptedSystem } from './system.ts'

export type {
  JobData,
  JobQueue,
  JobQueueAdapter,
  JobQueueContext,
  JobReference,
} from '../shared/job-worker.ts'
export type { HeldLock, LockLibrary } from '../shared/locks.ts'
export type { RunningWorker, WorkerContext, WorkerProgram } from '../shared/program.ts'
export type {
  DurableOperations,
  Step,
  WorkflowEngine,
  WorkflowInput,
} from '../shared/workflows.ts'
export type { LockAdapter } from './lock-worker.ts'
export type { WorkflowAdapter, WorkflowContext } from './workflow-worker.ts'
export type { AdaptedSystem, JobQueueSystem, WorkerSystem }

/**
 * Makes a system of a Node library, which runs in worker nodes beside its database (docs/guides/extending.md).
 * @throws UsageError without a package, or for an unknown database
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { workerSystem } from 'schism/systems'
 *
 * const system = await workerSystem({
 *   summary: 'ids from a Redis counter',
 *   packages: { ioredis: '6.2.0' },
 *   program: '/project/worker.ts',
 *   database: { name: 'redis' },
 *   options: {},
 *   claims: () => ({ id: { model: 'linearizable', says: 'INCR is atomic' } }),
 * })
 * assert.deepEqual(system.members(2).map(({ name }) => name), ['w1', 'w2', 'r1'])
 * ```
 */
export const workerSystem = async (declared: WorkerSystem): Promise<System> =>
  (await import('../shared/system.ts')).defineWorkerSystem(declared)

/**
 * Makes a system of a job queue library, for the workload `job-queue` (docs/guides/extending.md).
 * @throws UsageError without a package, or for an unknown database
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { jobQueueSystem } from 'schism/systems'
 *
 * const system = await jobQueueSystem({
 *   summary: 'my queue',
 *   packages: { pg: '8.23.1' },
 *   adapter: '/project/adapter.ts',
 *   database: { name: 'postgres' },
 *   modes: { plain: {}, serial: { concurrency: 1 } },
 *   claim: { model: 'at-least-once', says: 'every job runs' },
 * })
 * assert.deepEqual(Object.keys(system.clients), ['job-queue'])
 * ```
 */
export const jobQueueSystem = async (declared: JobQueueSystem): Promise<System> =>
  (await import('../shared/job-queue.ts')).defineJobQueueSystem(declared)

/**
 * Makes a system of a lock library, for the workload `lock`. Its adapter is a `LockAdapter` (docs/guides/extending.md).
 * @throws UsageError without a package, or for an unknown database
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { lockSystem } from 'schism/systems'
 *
 * const system = await lockSystem({
 *   summary: 'my lock',
 *   packages: { ioredis: '6.2.0' },
 *   adapter: '/project/adapter.ts',
 *   database: { name: 'redis' },
 *   claim: { model: 'linearizable', says: 'a lock has one holder' },
 * })
 * assert.deepEqual(Object.keys(system.clients), ['lock'])
 * ```
 */
export const lockSystem = async (declared: AdaptedSystem): Promise<System> =>
  (await import('./system.ts')).defineAdaptedSystem('lock', declared)

/**
 * Makes a system of a workflow engine, for the workload `workflows`. Its adapter is a `WorkflowAdapter`
 * (docs/guides/extending.md).
 * @throws UsageError without a package, or for an unknown database
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { workflowSystem } from 'schism/systems'
 *
 * const system = await workflowSystem({
 *   summary: 'my engine',
 *   packages: { pg: '8.23.1' },
 *   adapter: '/project/adapter.ts',
 *   database: { name: 'postgres' },
 *   claim: { model: 'exactly-once', says: 'a finished step never runs again' },
 * })
 * assert.deepEqual(Object.keys(system.clients), ['workflow'])
 * ```
 */
export const workflowSystem = async (declared: AdaptedSystem): Promise<System> =>
  (await import('./system.ts')).defineAdaptedSystem('workflow', declared)
