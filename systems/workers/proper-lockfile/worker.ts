/** A worker that takes locks with proper-lockfile. The library always renews them. */
import { join } from 'node:path'
import type { LockCall } from '../../../harness/index.ts'
import { serveLocks } from '../shared/locks.ts'
import type { WorkerProgram } from '../shared/program.ts'

interface Library {
  lock(file: string, options: object): Promise<() => Promise<void>>
}

/** The longest delay that a timer accepts. */
const NEVER_MS = 2 ** 31 - 1

const program: WorkerProgram<LockCall> = async (context) => {
  const { default: lockfile } = await context.load<{ default: Library }>('proper-lockfile')
  // Without another listener, the library removes its locks and exits at SIGTERM, while clients still rely on them.
  process.on('SIGTERM', () => {})
  return serveLocks(context, {
    async tryAcquire(name, ttlMs) {
      const stale = context.options.takeover === 'on' ? ttlMs : NEVER_MS
      let isCompromised = false
      const onCompromised = (error: Error): void => {
        console.log(`${name}: ${error.message}`)
        isCompromised = true
      }
      try {
        const release = await lockfile.lock(join(context.sharedFolder, name), {
          stale,
          realpath: false,
          onCompromised,
        })
        return { isHeld: () => !isCompromised, release }
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ELOCKED') return undefined
        throw error
      }
    },
  })
}

export default program
