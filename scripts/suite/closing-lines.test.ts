import picomatch from 'picomatch'
import { expect, test } from 'vitest'
import { LACKS_TOOLCHAIN } from '../../harness/testing/toolchains.ts'
import { formatSuiteSummary, isAvoidableSkip } from './closing-lines.ts'
import { allToolNames, testGlobForTool } from './tools.ts'

const complete = { seed: 7, unusedTools: [], unportable: [] }
const passed = { state: 'passed' } as const

test('a complete test run prints only the seed and the totals', () => {
  expect(formatSuiteSummary([passed, { state: 'failed' }], complete)).toEqual([
    'Random tests used SCHISM_SEED=7.',
    '1 passed, 1 failed, 0 skipped',
  ])
})

test('one line names all tools whose tests did not run', () => {
  const unusedTools = ['docker', 'browser', 'redis'] as const
  expect(formatSuiteSummary([passed], { ...complete, unusedTools }).slice(1)).toEqual([
    expect.stringMatching(/^Not run: .* Docker \(\*\.docker\.test\.ts\), a browser .* or Redis /),
    '1 passed, 0 failed, 0 skipped',
  ])
})

test('CI accepts a skipped test only if it lacks an optional toolchain', () => {
  const withoutGo = { state: 'skipped', note: `${LACKS_TOOLCHAIN}: \`go version\` fails` } as const
  const tests = [passed, withoutGo, { state: 'skipped' } as const]
  expect(tests.map(isAvoidableSkip)).toEqual([false, false, true])
  expect(formatSuiteSummary(tests, complete).slice(1)).toEqual([
    'Skipped 1 test for lack of an optional toolchain: `go version` fails',
    expect.stringMatching(/^Skipped 1 test because of the platform/),
    '1 passed, 0 failed, 2 skipped',
  ])
})

test.each([
  ['a/queue.test.ts', []],
  ['redis/redis.test.ts', []],
  ['a/queue.redis.test.ts', ['redis']],
  ['a/queue.redis.docker.test.ts', ['docker', 'redis']],
])('the name %s says which tools the file needs', (file, needs) => {
  expect(allToolNames.filter((tool) => picomatch.isMatch(file, testGlobForTool(tool)))).toEqual(needs)
})
