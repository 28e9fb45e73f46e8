/** Tests the built `RunnerProcess`, because it starts a child process. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { readRun } from '../../results/read-run.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import { DEFAULT_CHECK_LIMITS } from '../judge/limits.ts'
import type { RunResult } from './executor.ts'

const root = join(import.meta.dirname, '../..')
const built = pathToFileURL(join(root, 'dist/packed/harness/executor/runner.js')).href
const { RunnerProcess } = (await import(/* @vite-ignore */ built)) as typeof import('./runner.ts')

const spec = readRun(join(root, 'corpus/findings/raft/RA4'))

afterEach(() => void vi.useRealTimers())

/** Simulates a run with a violation and interrupts it. For the parent process, the check of the history takes 30 s. */
const interruptAt = (moment: 'start' | 'check'): Promise<RunResult> => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const controller = new AbortController()
  const onEvent = () => moment === 'start' && controller.abort()
  const runner = new RunnerProcess({
    observer: { onStart: () => {}, onEvent, onEnd: () => {} },
    printLine: (line) => {
      if (line !== 'checking the history') return
      controller.abort()
      vi.advanceTimersByTime(30_000)
    },
  })
  onTestFinished(() => runner.close())
  return withTempFolder((store) => {
    const options = { store, limits: DEFAULT_CHECK_LIMITS }
    return runner.run({ kind: 'test', spec, keep: 'always' }, options, controller.signal, 600_000)
  })
}

test('a simulation that is interrupted during a slow check keeps its violation', async () => {
  expect((await interruptAt('check')).verdict.outcome).toBe('violation')
})

test('a simulation that is interrupted before a slow check gets its report', async () => {
  expect((await interruptAt('start')).report).toBeDefined()
})
