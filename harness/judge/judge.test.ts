/** When the checker thread of one run may check the next. */
import { afterEach, expect, test, vi } from 'vitest'
import { RunJudge } from './judge.ts'
import { DEFAULT_CHECK_LIMITS } from './limits.ts'
import { hasLoadedUserFiles } from './own-plug-ins.ts'

const threads = vi.hoisted(() => ({ started: 0, running: 0 }))

vi.mock('./own-plug-ins.ts', () => ({ hasLoadedUserFiles: vi.fn(() => false) }))
vi.mock('./pool.ts', () => ({
  JudgePool: class {
    constructor() {
      threads.started++
      threads.running++
    }
    judge = async () => ({ verdict: {}, report: {} })
    close = () => threads.running--
  },
}))

afterEach(() => vi.unstubAllEnvs())

/** Checks two runs, and returns how many threads that has started. */
const countThreads = async (between = () => {}, limits = DEFAULT_CHECK_LIMITS) => {
  threads.started = 0
  const judge = new RunJudge()
  await judge.judge({ path: 'first' }, DEFAULT_CHECK_LIMITS, 'report')
  between()
  await judge.judge({ path: 'second' }, limits, 'report')
  judge.close()
  expect(threads.running).toBe(0)
  return threads.started
}

test('one thread checks consecutive runs', async () => {
  expect(await countThreads()).toBe(1)
})

test('a run with another memory limit gets a new thread', async () => {
  expect(await countThreads(undefined, { ...DEFAULT_CHECK_LIMITS, memoryBytes: 2 ** 28 })).toBe(2)
})

test('a run gets a new thread after a secret was added to the environment', async () => {
  expect(await countThreads(() => void vi.stubEnv('NEW_PASSWORD', 'correct horse'))).toBe(2)
})

test("a run gets a new thread once a user's plug-in is loaded", async () => {
  const load = () => void vi.mocked(hasLoadedUserFiles).mockReturnValueOnce(true)
  expect(await countThreads(load)).toBe(2)
})
