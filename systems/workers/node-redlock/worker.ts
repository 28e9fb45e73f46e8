/**
 * A worker that takes locks with `acquire`, or with `using`, which extends the lease and aborts a signal if that fails.
 */
import type { LockCall } from '../../../harness/index.ts'
import { connectToEachRedis, type HeldLock, serveLocks } from '../shared/locks.ts'
import type { WorkerProgram } from '../shared/program.ts'

interface Redlock {
  acquire(names: string[], ttlMs: number): Promise<HeldLock>
  using(names: string[], ttlMs: number, routine: (signal: AbortSignal) => Promise<void>): Promise<void>
}
interface Library {
  default: new (clients: unknown[], settings: object) => Redlock
  ExecutionError: typeof Error
}

/** Enters `using`, and stays inside until the release. */
const enterUsing = (redlock: Redlock, name: string, ttlMs: number): Promise<HeldLock> =>
  new Promise((entered, refused) => {
    const left = redlock.using(
      [name],
      ttlMs,
      (signal) =>
        new Promise((leave) => {
          const release = (): Promise<void> => {
            leave()
            return left
          }
          entered({ isHeld: () => !signal.aborted, release })
        }),
    )
    left.catch(refused)
  })

const program: WorkerProgram<LockCall> = async (context) => {
  const { default: Redlock, ExecutionError } = await context.load<Library>('redlock')
  const { clients, ready } = await connectToEachRedis(context)
  const redlock = new Redlock(clients, { retryCount: 0 })
  const acquire = (name: string, ttlMs: number): Promise<HeldLock> =>
    context.options.renewal === 'on' ? enterUsing(redlock, name, ttlMs) : redlock.acquire([name], ttlMs)
  return serveLocks(context, {
    ready,
    tryAcquire: (name, ttlMs) =>
      acquire(name, ttlMs).catch((error: unknown) => {
        if (error instanceof ExecutionError) return undefined
        throw error
      }),
  })
}

export default program
