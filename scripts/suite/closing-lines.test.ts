import { expect, test } from 'vitest'
import { isInSample, NOT_IN_SAMPLE, suites } from '../../checkers/testing/runs.ts'
import { LACKS_TOOLCHAIN } from '../../harness/testing/toolchains.ts'
import { formatClosingLines, isAvoidableSkip } from './closing-lines.ts'
import { maySkipTests } from './tools.ts'

const complete = { missingTools: [], suite: suites.full, unportable: [] }
const passed = { file: 'a.test.ts', state: 'passed' } as const
const skipped = (file: string, note?: string) => ({ file, state: 'skipped', note }) as const

test('a test run without skipped tests prints only the totals', () => {
  expect(formatClosingLines([passed], complete)).toEqual(['1 passed, 0 failed, 0 skipped'])
})

test('each skipped test is counted once under its reason, with the command that runs it', () => {
  const missingTools = [
    { name: 'Docker', reason: 'no engine answers', files: /docker/ },
    { name: 'Redis', reason: 'no server', files: /queue/ },
  ]
  const blocked = ['a.docker.test.ts', 'queue.docker.test.ts', 'queue.test.ts'].map((file) =>
    skipped(file),
  )
  const tests = [passed, ...blocked, skipped('a.test.ts', NOT_IN_SAMPLE), skipped('a.test.ts')]
  expect(formatClosingLines(tests, { ...complete, missingTools, suite: suites.quick })).toEqual([
    'Skipped 2 tests for lack of Docker: no engine answers',
    'Skipped 1 test for lack of Redis: no server',
    expect.stringContaining('sudo bash scripts/install-test-tools.sh'),
    expect.stringMatching(/^Skipped 1 test to save time, .* 20 %/),
    expect.stringContaining('SCHISM_SUITE=full npm test'),
    expect.stringMatching(/^Skipped 1 test for other reasons/),
    '1 passed, 0 failed, 5 skipped',
  ])
})

test('CI accepts a skipped test only if it is outside the suite or lacks an optional toolchain', () => {
  const withoutGo = skipped('a.test.ts', `${LACKS_TOOLCHAIN}: \`go version\` fails`)
  expect(formatClosingLines([withoutGo], complete)).toEqual([
    'Skipped 1 test for lack of an optional toolchain: `go version` fails',
    '0 passed, 0 failed, 1 skipped',
  ])
  const tests = [passed, withoutGo, skipped('a.test.ts'), skipped('a.test.ts', NOT_IN_SAMPLE)]
  expect(tests.map(isAvoidableSkip)).toEqual([false, false, true, false])
})

test('CI may skip tests only if the job allows it', () => {
  const environments = [{}, { CI: 'true' }, { CI: 'true', SCHISM_MAY_SKIP: 'true' }]
  expect(environments.map((env) => maySkipTests(env))).toEqual([true, false, true])
})

test('sampling picks the requested fraction of cases and covers every column of a test matrix', () => {
  const cases = Array.from({ length: 100 }, (_, index) => index)
  const fifth = cases.filter((index) => isInSample(index, 0.2))
  expect(Math.abs(fifth.length - 20)).toBeLessThanOrEqual(1)
  expect(new Set(fifth.map((index) => index % 5)).size).toBe(5)
  expect(cases.filter((index) => isInSample(index, 1))).toEqual(cases)
})
