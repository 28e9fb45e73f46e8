/** Makes a worker program of the adapter of a user's lock library. */
import type { LockCall } from '../../../harness/index.ts'
import { type LockLibrary, serveLocks } from '../shared/locks.ts'
import type { WorkerContext, WorkerProgram } from '../shared/program.ts'

/** The default export of a lock library's adapter. It runs in each worker, and starts the library. */
export type LockAdapter = (context: WorkerContext) => Promise<LockLibrary>

export const wrap =
  (adapter: LockAdapter): WorkerProgram<LockCall> =>
  async (context) =>
    serveLocks(context, await adapter(context))
