/** The outcome of a matrix in which no case ran. */

import { expect, test } from 'vitest'
import { formatMarkdownSummary } from '../../../results/ci/summary.ts'
import { isSchismOutput } from '../../../results/store.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { Progress } from '../../run/progress.ts'
import { type CiOptions, readConfig } from './config.ts'
import { runMatrix } from './matrix.ts'
import { makeCase, makeResult } from './testing/cases.ts'

const folder = createTestFolder()

const play = (names: readonly string[], matrix: number, given: Partial<CiOptions> = {}) =>
  runMatrix({
    source: 'c.json',
    config: readConfig('c.json', { runs: [{ system: 'raft' }], ...given }),
    cases: names.map((name) => makeCase(name, { timeLimitS: 600 })),
    all: Array(matrix).fill(makeCase('any')),
    shard: undefined,
    executor: { concurrency: () => 1, backlog: () => 1, run: async () => makeResult('valid') },
    hunt: () => expect.unreachable(),
    folder,
    progress: new Progress('quiet'),
    signal: new AbortController().signal,
  })

test('a matrix in which no case ran is unknown', async () => {
  const record = await play(['a', 'b'], 2, { budget: '1s' })
  expect(record.cases.map(({ result, code }) => [result, code])).toEqual([
    ['not-run', 2],
    ['not-run', 2],
  ])
  expect(record.code).toBe(2)
  // Each of the two cases is estimated at 620 s.
  expect(Math.round(record.neededMs! / 10_000)).toBe(124)
  expect(formatMarkdownSummary(record)).toContain('all cases need a budget of about 21m')
})

test('a matrix without cases is unknown, but an empty shard is valid', async () => {
  expect(await play([], 0)).toMatchObject({
    code: 2,
    problems: [{ code: 'not-run' }],
  })
  expect(await play([], 5)).toMatchObject({ code: 0, problems: [] })
})

test('the folder counts as output of schism before it has a report', async () => {
  await play(['a'], 1)
  expect(isSchismOutput(folder)).toBe(true)
})
