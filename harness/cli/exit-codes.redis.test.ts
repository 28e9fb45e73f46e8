/** The table of exit codes, with runs that execute through a queue. */
import { afterAll } from 'vitest'
import { announceStarts, testExitCodes } from '../testing/exit-codes.ts'
import {
  type SpawnOptions,
  startQueue,
  type TestQueue,
  WITHOUT_ISOLATION,
} from '../testing/queue.ts'

const queues: TestQueue[] = []

const startWorker = async (place: SpawnOptions): Promise<readonly string[]> => {
  const queue = await startQueue()
  queues.push(queue)
  await queue.startWorker('w1', place, '--jobs', '1', '--backend', 'sim', '--allow-code')
  return ['--queue', queue.address]
}

const startWorkers = async (cwd: string) => ({
  usual: await startWorker({ cwd, bin: WITHOUT_ISOLATION }),
  interrupted: await startWorker({ cwd, env: announceStarts(cwd) }),
})

// A command cannot tell who has executed a run, and `exit-codes.test.ts` has the whole table. So it remains to show that the
// queue carries each outcome, and that each command uses the queue and can leave it.
testExitCodes(
  startWorkers,
  (command, scenario) => command === 'test' || ['violation', 'Ctrl-C'].includes(scenario),
)

afterAll(() => Promise.all(queues.map((queue) => queue.stop())))
