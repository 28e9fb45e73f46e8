import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { Observation } from '../../../../checkers/shared/fault-events.ts'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import type { RunningCluster } from '../../cluster.ts'
import { createSdkAssertions } from '../node/sdk-writer.ts'
import { AssertionLog } from './log.ts'
import { addSdkFile, loadSdkFile } from './sdk-records.ts'

const folder = createTestFolder()

const read = async (name: string, text?: string) => {
  if (text !== undefined) writeFileSync(join(folder, name), text)
  const log = new AssertionLog()
  const seen: Observation[] = []
  const collect = () => addSdkFile(log, 'n1', loadSdkFile(join(folder, name)))
  await log.attach({} as RunningCluster, collect).finish!((one) => seen.push(one))
  return { seen, expected: log.list().map(({ message, isReached }) => [message, isReached]) }
}

const record = (message: string, type: string, flags: string, details: unknown = null): string => {
  const [must_hit, hit, condition] = ['must', 'hit', 'true'].map((flag) => flags.includes(flag))
  const fields = { message, assert_type: type, must_hit, hit, condition, details }
  return JSON.stringify({ antithesis_assert: fields })
}

test('records have the meaning that Antithesis gives them', async () => {
  const lines = [
    record('announced', 'always', 'must'),
    record('held', 'always', 'must hit true'),
    record('always', 'always', 'must hit', { term: 3 }),
    record('optional', 'always', 'hit'),
    record('false', 'sometimes', 'must hit'),
    record('true', 'sometimes', 'must hit true'),
    record('reachable', 'reachability', 'must hit true'),
    record('not reached', 'reachability', ''),
    record('unreachable', 'reachability', 'hit'),
  ]
  const { seen, expected } = await read('kinds', lines.join('\n'))
  expect(seen).toMatchObject([
    { kind: 'assertion', node: 'n1', message: 'always', details: '{"term":3}', isFromSdk: true },
    { message: 'optional' },
    { message: 'unreachable' },
  ])
  expect(expected.join(' ')).toBe('announced,false held,true always,true false,false true,true reachable,true')
})

test('garbage and torn lines are skipped, and the text of a failure is cleaned and shortened', async () => {
  const failure = record(`\x1b[2Jbad${'x'.repeat(100_000)}`, 'always', 'hit')
  const garbage = ['null', '{"event":"antithesis_assert"}', '\0\0', '{"antithesis_sdk":{}}']
  const { seen } = await read('garbage', [...garbage, failure.slice(0, 50) + failure].join('\n'))
  expect(seen).toMatchObject([{ message: `bad${'x'.repeat(997)}…` }])
})

test('a complete record with a wrong field is reported once, and does not hide later failures', async () => {
  const wrong = record('bad', 'always', 'must hit').replace('"condition":false', '"condition":"false"')
  const { seen } = await read('wrong', [wrong, wrong, record('later', 'always', 'hit')].join('\n'))
  expect(seen).toMatchObject([
    { kind: 'unread-assertions', reason: expect.stringContaining('antithesis_assert.condition') },
    { message: 'later' },
  ])
})

test.each(['Infinity', '-Infinity', 'NaN', 'nan', '-inf'])(
  'a failure counts although its details have %s, which is not JSON',
  async (number) => {
    const line = record('a "nan" lag', 'always', 'hit', { lag: 7 }).replace('7', number)
    expect((await read('numbers', line)).seen).toMatchObject([
      { message: 'a "nan" lag', details: `{"lag":"${number}"}` },
    ])
  },
)

test('a record that is not JSON is reported as unread, unless a kill may have torn it', async () => {
  const broken = record('bad', 'always', 'hit').slice(0, -1)
  expect((await read('whole', `${broken}\n`)).seen).toMatchObject([{ kind: 'unread-assertions' }])
  expect((await read('torn', `${broken}{"antithesis_sdk":{}}\n${broken}`)).seen).toEqual([])
})

test('failures beyond the limit are reported as unread', async () => {
  const lines = Array.from({ length: 300 }, (_, nth) => record(`failure ${nth}`, 'always', 'hit'))
  const { seen } = await read('flood', lines.join('\n'))
  expect(seen.slice(199)).toMatchObject([{ message: 'failure 199' }, { kind: 'unread-assertions' }])
})

test('a link in place of the file is not followed, and is reported', async () => {
  writeFileSync(join(folder, 'private'), record('secret', 'always', 'hit'))
  symlinkSync(join(folder, 'private'), join(folder, 'link'))
  expect((await read('link')).seen).toMatchObject([{ kind: 'unread-assertions', node: 'n1' }])
})

test('a program of World writes records that read back with the same meaning', async () => {
  const assert = createSdkAssertions(join(folder, 'world'))
  assert.sometimes(false, 'never')
  assert.reachable('line')
  assert.always(true, 'held')
  assert.unreachable('bug', { index: 7 })
  const { seen, expected } = await read('world')
  expect(seen).toMatchObject([{ message: 'bug', details: '{"index":7}' }])
  expect(expected.join(' ')).toBe('never,false line,true held,true')
})
