/** No verdict on a history without real time depends on the order in which its sessions were interleaved. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { unlimited } from '../../checkers/core/checker.ts'
import { type ReadOptions, readHistoryFrom } from '../../results/formats/read.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'
import type { CheckerChoice } from './input.ts'
import { selectCheckers, withModel } from './select.ts'

const folder = createTestFolder()
const schism = commandIn({ cwd: folder })

const check = async (text: string, choice: CheckerChoice = {}, options: ReadOptions = {}) => {
  const { history } = readHistoryFrom(text, 'h', options)
  const checkers = await selectCheckers(await withModel({ path: 'h', choice }, history))
  return Object.values(checkers).map((one) => one(history, unlimited))
}

const registers = (sessions: readonly (readonly string[])[]): string =>
  sessions
    .flatMap((all, process) =>
      all.flatMap((one) => {
        const [f, value] = one.split(' ')
        return ['invoke', 'ok'].map((type) => JSON.stringify({ type, process, f, value: JSON.parse(value!) }))
      }),
    )
    .join('\n')

test.each([
  ['a stale read', ['[x:=1]', '[x==?]'], true],
  ['a read from a later session', ['[x==1]', '[x:=1]'], true],
  ['a session that misses its own write', ['[x:=1] [x==?]', '[y:=1]'], false],
  ['a write skew', ['[x==? y:=1]', '[y==? x:=1]'], false],
])('%s gets the same verdict in either session order, with no mention of real time', async (_, sessions, valid) => {
  for (const choice of [{}, { consistency: ['all'] }]) {
    const [one] = await check(sessions.join('\n---\n'), choice)
    const [other] = await check(sessions.toReversed().join('\n---\n'), choice)
    expect(one!.valid).toBe(valid)
    expect([other!.valid, other!.stats]).toEqual([valid, one!.stats])
    expect(JSON.stringify(one)).not.toMatch(/realtime|strict|strong-(?!session)/)
  }
})

test('without real time, every register level accepts a read whose write comes later in the file', async () => {
  const text = registers([
    ['read 2', 'write 3'],
    ['write 1', 'write 2'],
    ['read null', 'read 1'],
  ])
  const refusal = await check(text, { consistency: ['all'] }, { realTime: false }).catch(String)
  const consistency = String(refusal).split(': use ')[1]!.split(', ')
  const verdicts = await check(text, { consistency }, { realTime: false })
  expect(verdicts.map(({ valid }) => valid)).toEqual(Array(10).fill(true))
})

test.each<CheckerChoice>([
  { consistency: ['serializable', 'strict-serializable'] },
  { consistency: ['PL-SS'] },
  { consistency: ['strong-snapshot-isolation'] },
  { consistency: ['strong-read-committed'] },
  { model: 'multi-register', consistency: ['linearizable'] },
  { model: 'causal-reverse' },
  { versionOrder: ['linearizable-keys'] },
])('%j is rejected because it needs real time', (choice) =>
  expect(check('[x:=1]', choice)).rejects.toThrow(/^h: --.* needs real time, which this history lacks/),
)

test('--initial is rejected if the format defines the initial state', async () => {
  writeFileSync(join(folder, 'h.txt'), 'r(1,0,0,0)\n')
  const { exitCode, stderr } = await schism('check', 'h.txt', '--initial', '0')
  expect([exitCode, stderr]).toEqual([254, expect.stringContaining('--initial')])
})

test('--no-real-time checks only the order within each session, and the output says so', async () => {
  writeFileSync(join(folder, 'h.jsonl'), registers([['write 1'], ['read null']]))
  expect((await schism('check', 'h.jsonl')).exitCode).toBe(1)
  const { exitCode, stdout } = await schism('check', 'h.jsonl', '--no-real-time')
  expect(exitCode).toBe(0)
  expect(stdout).toMatch(/no real time[\s\S]*--promise\s+sequential/)
})
