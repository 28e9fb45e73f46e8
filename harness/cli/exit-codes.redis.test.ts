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

/**
 * A queue ends a job in one of three ways: with a verdict, with an error, or by cancelling it. Each command meets all
 * three here, and `test` shows that every kind of verdict survives the trip. What a command makes of a verdict does not
 * depend on the executor, and `exit-codes.test.ts` proves it.
 */
const ENDINGS = ['violation', 'infrastructure failure', 'Ctrl-C']

testExitCodes(startWorkers, { isProven: (command, scenario) => command !== 'test' && !ENDINGS.includes(scenario) })

afterAll(() => Promise.all(queues.map((queue) => queue.stop())))
