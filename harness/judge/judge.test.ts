/** When the checker thread of one run may check the next. */
import { afterEach, expect, test, vi } from 'vitest'
import { RunJudge } from './judge.ts'
import { DEFAULT_CHECK_LIMITS } from './limits.ts'
import type { JudgeResult } from './worker.ts'

const hasUserFiles = vi.fn(() => false)

afterEach(() => vi.unstubAllEnvs())

/** Checks two runs, and returns how many threads that has started. */
const countThreads = async (between = () => {}, limits = DEFAULT_CHECK_LIMITS) => {
  const threads = { started: 0, running: 0 }
  const startThread = () => {
    threads.started++
    threads.running++
    return {
      judge: async () => ({ verdict: {}, report: {} }) as JudgeResult,
      close: () => void threads.running--,
    }
  }
  const judge = new RunJudge(startThread, hasUserFiles)
  await judge.judge({ path: 'first' }, DEFAULT_CHECK_LIMITS, 'report')
  between()
  await judge.judge({ path: 'second' }, limits, 'report-unless-valid')
  judge.close()
  expect(threads.running).toBe(0)
  return threads.started
}

test('one thread checks consecutive runs, whichever reports they need', async () => {
  expect(await countThreads()).toBe(1)
})

test('a run with another memory limit gets a new thread', async () => {
  expect(await countThreads(undefined, { ...DEFAULT_CHECK_LIMITS, memoryBytes: 2 ** 28 })).toBe(2)
})

test('a run gets a new thread after a secret was added to the environment', async () => {
  expect(await countThreads(() => void vi.stubEnv('NEW_PASSWORD', 'correct horse'))).toBe(2)
})

test("a run gets a new thread once a user's plug-in is loaded", async () => {
  const load = () => void hasUserFiles.mockReturnValueOnce(true)
  expect(await countThreads(load)).toBe(2)
})
