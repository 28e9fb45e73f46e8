import { expect, onTestFinished, test, vi } from 'vitest'
import { keepThreadPoolAwake } from './thread-pool.ts'

const countTasks = (): number => process.getActiveResourcesInfo().filter((name) => name === 'FSReqCallback').length

test('an idle process gives its thread pool a task every five seconds', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const before = countTasks()
  keepThreadPoolAwake()
  vi.advanceTimersByTime(10_000)
  expect(countTasks()).toBe(before + 2)
})
