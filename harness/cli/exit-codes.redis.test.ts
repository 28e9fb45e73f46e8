/** The table of exit codes, with runs that execute through a queue. */
import { afterAll } from 'vitest'
import { WITHOUT_ISOLATION } from '../testing/built.ts'
import { announceStarts, testExitCodes } from '../testing/exit-codes.ts'
import { type SpawnOptions, startQueue, type TestQueue } from '../testing/queue.ts'

const queues: TestQueue[] = []

const startWorker = async (place: SpawnOptions): Promise<readonly string[]> => {
  const queue = await startQueue()
  queues.push(queue)
  await queue.startWorker('w1', place, '--jobs', '1', '--backend', 'sim', '--allow-code')
  return ['--queue', queue.address]
}

const startWorkers = async (cwd: string) => ({
  usual: await startWorker({ cwd, env: WITHOUT_ISOLATION }),
  interrupted: await startWorker({ cwd, env: announceStarts(cwd) }),
})

testExitCodes(startWorkers)

afterAll(() => Promise.all(queues.map((queue) => queue.stop())))
