/** A worker that takes locks with redis-semaphore, and watches `isAcquired` as the README shows. */
import type { LockCall } from '../../../harness/index.ts'
import { connectToEachRedis, serveLocks } from '../shared/locks.ts'
import type { WorkerProgram } from '../shared/program.ts'

interface Lock {
  readonly isAcquired: boolean
  tryAcquire(): Promise<boolean>
  release(): Promise<void>
}
interface Library {
  Mutex: new (client: unknown, name: string, options: object) => Lock
  RedlockMutex: new (clients: unknown[], name: string, options: object) => Lock
  RedlockSemaphore: new (clients: unknown[], name: string, limit: number, options: object) => Lock
}

const program: WorkerProgram<LockCall> = async (context) => {
  const { Mutex, RedlockMutex, RedlockSemaphore } = await context.load<Library>('redis-semaphore')
  const { clients, ready } = await connectToEachRedis(context)
  const { kind, renewal } = context.options
  const createLock = (name: string, options: object): Lock => {
    if (kind === 'Mutex') return new Mutex(clients[0], name, options)
    return kind === 'RedlockMutex'
      ? new RedlockMutex(clients, name, options)
      : new RedlockSemaphore(clients, name, 1, options)
  }
  return serveLocks(context, {
    ready,
    async tryAcquire(name, lockTimeout) {
      const lock = createLock(name, {
        lockTimeout,
        acquireAttemptsLimit: 1,
        onLockLost: (error: Error) => console.log(error.message),
        ...(renewal === 'off' && { refreshInterval: 0 }),
      })
      if (!(await lock.tryAcquire())) return undefined
      return {
        isHeld: renewal === 'on' ? () => lock.isAcquired : undefined,
        release: () => lock.release(),
      }
    },
  })
}

export default program
