import { expect, test } from 'vitest'
import { WorkerFailures } from './worker-failures.ts'

/** One run has failed three times on A, while B has not tried it. */
const excludeA = (): WorkerFailures => {
  const failures = new WorkerFailures()
  const failure = { worker: 'A', reason: 'no such file', isCrash: false }
  expect(failures.shouldRetry([failure, failure, failure], ['A', 'B'])).toBe(true)
  return failures
}

test('an excluded worker is readmitted if the others leave before a run has succeeded on them', () => {
  const failures = excludeA()
  failures.noteWorkers(['B'])
  expect([...failures.excluded.keys()]).toEqual(['A'])
  failures.noteWorkers([])
  expect([...failures.excluded.keys()]).toEqual([])
})

test('an excluded worker stays excluded if a run has succeeded on a worker that then leaves', () => {
  const failures = excludeA()
  failures.noteSuccess('B')
  failures.noteWorkers([])
  expect([...failures.excluded.keys()]).toEqual(['A'])
})
