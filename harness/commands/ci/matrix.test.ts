/** The outcome of a matrix in which no case ran. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { CiRecord } from '../../../results/ci/record.ts'
import { formatMarkdownSummary } from '../../../results/ci/summary.ts'
import { isSchismOutput } from '../../../results/store.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { Progress } from '../../run/progress.ts'
import { type CiOptions, readConfig } from './config.ts'
import { runMatrix } from './matrix.ts'
import { mergeRecords, readRecords } from './merge.ts'
import { writeReports } from './reports.ts'
import { makeCase, makeResult } from './testing/cases.ts'
import { UnfinishedReports } from './unfinished.ts'

const folder = createTestFolder()

const play = (
  names: readonly string[],
  matrix: number,
  given: Partial<CiOptions> = {},
  run = async () => makeResult('valid'),
) =>
  runMatrix({
    source: 'c.json',
    config: readConfig('c.json', { runs: [{ system: 'raft' }], ...given }),
    cases: names.map((name) => makeCase(name, { timeLimitS: 600 })),
    all: Array(matrix).fill(makeCase('any')),
    shard: undefined,
    executor: { concurrency: () => 1, backlog: () => 1, run },
    hunt: () => expect.unreachable(),
    folder,
    reports: new UnfinishedReports(folder, 'c.json'),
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
  expect(formatMarkdownSummary(record)).toContain('all tests need a budget of about 21m')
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

test('a job that is killed leaves its results so far, and never the pass of the job before it', async () => {
  writeReports(await play(['a'], 1), folder)
  const merge = () => mergeRecords(readRecords([folder]), folder)
  const read = (name: string) => readFileSync(join(folder, name), 'utf8')
  expect(merge().code).toBe(0)
  new UnfinishedReports(folder, 'c.json')
  expect(merge().code).toBe(253)
  expect(read('junit.xml')).toMatch(/<error .*has not finished/)
  for (const name of ['summary.md', 'index.html']) expect(read(name)).toContain('has not finished')
  const seen: CiRecord[] = []
  await play(['a', 'b'], 2, { again: 0 }, async () => {
    seen.push(merge())
    return makeResult('violation')
  })
  expect(seen.map(({ code }) => code)).toEqual([253, 1])
  expect(seen[1]!.cases.map(({ result }) => result)).toEqual(['violation', 'not-run'])
})

test.each(['ci.json', 'index.html'])('a file %s of the user is not replaced', (name) => {
  const own = createTestFolder()
  writeFileSync(join(own, name), '{"log": "quiet"}')
  expect(() => new UnfinishedReports(own, 'c.json')).toThrow('found a file that schism did not write')
  expect(readdirSync(own)).toEqual([name])
})
