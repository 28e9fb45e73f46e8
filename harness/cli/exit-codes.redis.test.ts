/** The table of exit codes, with runs that execute through a queue. */
import { afterAll } from 'vitest'
import { testExitCodes } from '../testing/exit-codes.ts'
import { startQueue, type TestQueue } from '../testing/queue.ts'

let queue: TestQueue

testExitCodes(async (cwd) => {
  queue = await startQueue()
  await queue.startWorker('w1', { cwd }, '--jobs', '1', '--allow-code')
  return ['--queue', queue.address]
})

afterAll(() => queue.stop())
