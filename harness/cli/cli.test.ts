/** Runs the CLI on invalid input and on known histories, and checks its messages and exit codes. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'

const folder = createTestFolder()

const schism = commandIn({ cwd: folder })

const file = writerIn(folder)
const lines = (...events: object[]): string => events.map((event) => `${JSON.stringify(event)}\n`).join('')
const write = (process: number, type: string, value: number) => ({
  process,
  type,
  f: 'write',
  value,
})
const read = (process: number, type: string, value: number | null) => ({
  process,
  type,
  f: 'read',
  value,
})

const valid = file(
  'valid.jsonl',
  lines(write(0, 'invoke', 1), write(0, 'ok', 1), read(1, 'invoke', null), read(1, 'ok', 1)),
)
const stale = file(
  'stale.jsonl',
  lines(
    write(0, 'invoke', 1),
    write(0, 'ok', 1),
    write(0, 'invoke', 2),
    write(0, 'ok', 2),
    read(1, 'invoke', null),
    read(1, 'ok', 1),
  ),
)

const killing = (target: string, start: object): string =>
  JSON.stringify({ episodes: [{ ...start, for: 5, fault: 'kill', plan: { targets: target } }] })
const sentinels = file('sentinels.json', killing('sentinel', { at: 5 }))
const moon = file('moon.json', killing('primary', { when: { on: 'full-moon' } }))

const finding = join(import.meta.dirname, '../../corpus/findings/raft/RA3/plan.json')

describe('schism exits with 254 and a one-line error when given', () => {
  test.each([
    ['no arguments', [], /schism/],
    ['an unknown command', ['tset'], /unknown command "tset"; did you mean "test"\?/],
    ['an unknown bug', ['replay', 'valkey-torn-lgo'], /did you mean "valkey-torn-log"\?/],
    ['an option without its value', ['test', 'raft', '--store'], /--store: expected a value/],
    [
      'an unknown option',
      ['test', 'etcd', '--worklaod', 'set'],
      /unknown option --worklaod; did you mean "--workload"\?/,
    ],
    ['an unknown system', ['test', 'etdc'], /unknown system "etdc"; did you mean "etcd"\?/],
    ['an unknown workload', ['test', 'etcd', '--workload', 'sets'], /unknown workload "sets"; did you mean "set"\?/],
    ['an unknown fault', ['test', 'etcd', '--faults', 'partition,kil'], /unknown fault "kil"; did you mean "kill"\?/],
    [
      'an unknown system option',
      ['test', 'etcd', '-o', 'raeds=serializable'],
      /--option raeds: unknown; did you mean "reads"\?/,
    ],
    [
      'a choice that is none',
      ['test', 'etcd', '-o', 'reads=fast'],
      /--option reads=fast: expected linearizable or serializable/,
    ],
    ['a size that is none', ['test', 'etcd', '--nodes', '4'], /--nodes 4: etcd runs with /],
    ['a seed that is no number', ['test', 'etcd', '--seed', 'abc'], /--seed abc: expected an integer/],
    ['a time that is none', ['test', 'etcd', '--time-limit', '-3'], /--time-limit/],
    ['a plan that is not there', ['test', 'etcd', '--plan', 'none.json'], /none\.json: no such file/],
    [
      'a plan and faults',
      ['test', 'raft', '--plan', finding, '--faults', 'kill'],
      /plan and faults cannot be combined/,
    ],
    [
      'a template and a plan',
      ['test', 'raft', '--template', 'flapping-leader', '--plan', finding],
      /plan and template cannot be combined/,
    ],
    [
      'an unknown template',
      ['test', 'etcd', '--template', 'flapping-leaders'],
      /unknown template "flapping-leaders"; did you mean "flapping-leader"\?/,
    ],
    [
      'a parameter of a template that is out of range',
      ['test', 'etcd', '--template', 'flapping-leader:times=0'],
      /times=0: expected an integer from 1 to 100/,
    ],
    [
      'a template that takes too long',
      ['test', 'etcd', '--template', 'isolate-leader-then-heal', '--time-limit', '20'],
      /ends at 26 s: after the time limit of 20 s/,
    ],
    [
      'a role that the system does not know',
      ['test', 'etcd', '--plan', sentinels],
      /sentinels\.json: episodes\.0\.plan: unknown node or role "sentinel"; .*roles: server/,
    ],
    [
      'a trigger that is none',
      ['test', 'etcd', '--plan', moon],
      /moon\.json: episodes\.0\.when\.on: expected one of leader-change, log, send, receive, installed, healed/,
    ],
    [
      'a model nobody knows',
      ['check', valid, '--model', 'cas-regster'],
      /unknown model "cas-regster"; did you mean "cas-register"\?/,
    ],
    ['a budget that is none', ['check', valid, '--budget', 'soon'], /--budget soon: expected a duration/],
    ['a memory that is none', ['check', valid, '--memory', 'much'], /--memory much: expected a size/],
  ])('%s', async (_, args, message) => {
    const { exitCode, stderr } = await schism(...args)
    expect(stderr).toMatch(message)
    expect(exitCode).toBe(254)
    expect(stderr).not.toMatch(/\n\s+at /)
    if (args.length > 0) expect(stderr.trim()).not.toContain('\n')
  })
})

describe('a malformed history', () => {
  test.each([
    ['missing invocation', lines(write(0, 'invoke', 1), write(1, 'ok', 1)), /:2: .*without an invocation/],
    ['double completion', lines(write(0, 'invoke', 1), write(0, 'ok', 1), write(0, 'ok', 1)), /:3: .*twice/],
    ['two open operations', lines(write(0, 'invoke', 1), write(0, 'invoke', 2)), /:2: .*still open/],
    [
      'time backwards',
      lines({ ...write(0, 'invoke', 1), time: 9 }, { ...write(0, 'ok', 1), time: 3 }),
      /:2: .*backwards/,
    ],
    ['an empty file', '', /empty/],
    ['garbage', 'garbage\nmore\n', /:1: /],
  ])('exits with 254 and an error that locates the problem: %s', async (name, text, message) => {
    const path = file(`${name.replaceAll(' ', '-')}.jsonl`, text)
    const { exitCode, stderr } = await schism('check', path)
    expect(stderr).toContain(path)
    expect(stderr).toMatch(message)
    expect(exitCode).toBe(254)
    expect(stderr.trim()).not.toContain('\n')
  })

  test('a folder without a run is refused', async () => {
    mkdirSync(join(folder, 'empty'))
    const { exitCode, stderr } = await schism('check', join(folder, 'empty'))
    expect(stderr).toMatch(/not a run's folder/)
    expect(exitCode).toBe(254)
  })

  test('a truncated last line is accepted, with a note', async () => {
    const path = file('cut.jsonl', `${readFileSync(valid, 'utf8')}{"process":1,"ty`)
    const { exitCode, stdout } = await schism('check', path, '--json')
    const { results } = JSON.parse(stdout)
    expect(exitCode).toBe(0)
    expect(results[0].notes.join()).toMatch(/last line/)
  })
})

describe('check', () => {
  test('exits with 0 for a valid history, and with 1 and a proof for a violation', async () => {
    expect((await schism('check', valid)).exitCode).toBe(0)
    const { exitCode, stdout } = await schism('check', stale, '--json')
    expect(exitCode).toBe(1)
    const document = JSON.parse(stdout)
    expect(document).toMatchObject({ version: 1, results: [{ input: stale, valid: false }] })
    const [anomaly] = document.results[0].anomalies
    expect(anomaly.summary).not.toBe('')
    expect(anomaly.ops.length).toBeGreaterThanOrEqual(2)
  })

  test('prints one document for several files, and exits with the worst code', async () => {
    const { exitCode, stdout } = await schism('check', valid, stale, file('bad.jsonl', 'x'), '--json')
    const { results } = JSON.parse(stdout)
    expect(results.map(({ valid }: { valid: unknown }) => valid)).toEqual([true, false, 'unknown'])
    expect(exitCode).toBe(1)
  })

  test('reports a violation or unknown for a hard invalid history with a small budget', async () => {
    const hard = Array.from({ length: 400 }, (_, process) => write(process, 'invoke', process % 3))
    const reads = Array.from({ length: 400 }, (_, at) => [
      read(1000 + at, 'invoke', null),
      read(1000 + at, 'ok', (at * 7) % 3),
    ])
    const path = file('hard.jsonl', lines(...hard, ...reads.flat(), read(5000, 'invoke', null), read(5000, 'ok', 77)))
    const { exitCode } = await schism('check', path, '--budget', '1s')
    expect([1, 2]).toContain(exitCode)
  })
})

describe('without a container engine', () => {
  test('schism test exits with 253, and says where it looked for an engine and what to do', async () => {
    const { exitCode, stderr } = await schism('test', 'etcd', '--quiet')
    expect(stderr).toMatch(/no Docker engine answers at .*nowhere.*unset DOCKER_HOST/)
    expect(exitCode).toBe(253)
  })

  test('schism list still works, and marks what this machine cannot run', async () => {
    const { exitCode, stdout } = await schism('list', '--json')
    const list = JSON.parse(stdout)
    expect(Object.keys(list)).toEqual(expect.arrayContaining(['systems', 'workloads', 'faults', 'checkers']))
    expect(list.systems[0].unavailable).toMatch(/no Docker engine/)
    expect(exitCode).toBe(0)
  })

  test('schism doctor exits with 253', async () => {
    expect((await schism('doctor')).exitCode).toBe(253)
  })
})

test('help shows examples', async () => {
  const { exitCode, stdout } = await schism('test', '--help')
  expect(stdout).toMatch(/schism test redis-sentinel --workload set --faults partition/)
  expect(exitCode).toBe(0)
})
