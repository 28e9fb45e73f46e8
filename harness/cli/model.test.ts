/**
 * The commands are consistent: an option means the same in each of them, and each of them accepts every kind of run.
 */
import { cpSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { commandIn } from '../testing/command.ts'
import { listOptions } from './command.ts'
import { commands } from './commands.ts'

/** Options whose description differs between commands, with the meaning that they share. */
const described = {
  workload: 'the workload: to run, to load from a file, or to serve',
  backend: 'where runs take place; ci adds auto, and a worker takes several',
  option: 'name=value for a plug-in',
  promise: 'the guarantee to check; check takes several',
  runs: 'the number of runs',
  budget: 'the time limit of the command',
  queue: 'the address of the queue',
  port: 'the TCP port of the server that the command deals with',
  name: 'the name in results and messages',
  service: 'the services that take faults; a cluster has a default',
  all: 'do not stop where the command would by default',
  compose: 'the compose files: to test, or to write a test of',
  'allow-capability': 'a right that a service may have; init writes it into the test',
  'allow-mount': 'a path that a service may mount; init writes it into the test',
  hosts: "the user's own machines: to test on, or to check and clean",
}

test('an option has one description in all commands, or is listed with its meaning', async () => {
  const summaries = new Map<string, Set<string>>()
  for (const load of Object.values(commands))
    for (const [name, { type, summary }] of Object.entries(listOptions(await load())))
      summaries.set(name, new Set(summaries.get(name)).add(`${type}: ${summary}`))
  const differing = [...summaries].flatMap(([name, { size }]) => (size > 1 ? [name] : []))
  expect(differing.toSorted()).toEqual(Object.keys(described).toSorted())
})

describe('the run argument of a command', () => {
  const cwd = createTestFolder()
  const schism = commandIn({ cwd })
  const names = { id: '', folder: '', file: '', report: '', latest: 'latest', finding: 'finding' }

  beforeAll(async () => {
    const finding = join(import.meta.dirname, '../../corpus/findings/raft/RA3')
    cpSync(finding, join(cwd, 'finding'), { recursive: true })
    const { folder } = JSON.parse((await schism('replay', 'finding', '--json')).stdout)
    const [file, report] = [join(folder, 'run.json'), join(folder, 'report.html')]
    Object.assign(names, { id: basename(folder), folder, file, report })
  })

  test.each(Object.keys(names) as (keyof typeof names)[])('may be given as %s', async (kind) => {
    const run = names[kind]
    const expected = [
      [['show', run], 1],
      [['check', run], 1],
      [['show', run, 'finding'], 0],
      [['convert', run, '--to', 'edn'], 0],
      [['replay', run], 1],
    ] as const
    for (const [args, code] of expected) {
      const { exitCode, stderr } = await schism(...args)
      expect(exitCode, `${args.join(' ')}: ${stderr}`).toBe(code)
    }
  })

  test.each([
    ['replay', 'finding/plan.json/x'],
    ['show', 'x'.repeat(300)],
    ['merge', 'finding/plan.json'],
    ['replay', 'finding', '--workload', 'set'],
  ])('causes a usage error if the path is invalid: %s %s', async (...args) => {
    expect((await schism(...args)).exitCode).toBe(254)
  })

  test('can be minimized if it is a simulation, and the finding replays', async () => {
    const run = 'test raft --backend sim --option bug=RA4 -w register --time-limit 3 --seed 1'
    const { folder } = JSON.parse((await schism(...run.split(' '), '--json')).stdout)
    const words = '--shrink-runs 20 --jobs 1 --keep shrunk --json'.split(' ')
    const { exitCode, stdout } = await schism('shrink', folder, ...words)
    const { hunt, finding } = JSON.parse(stdout)
    expect(exitCode).toBe(1)
    expect(hunt.after.operations).toBeLessThan(hunt.before.operations)
    const replayed = await schism('replay', finding)
    expect(replayed.exitCode).toBe(1)
    expect(replayed.stdout).toMatch(/1 of 1 replays gave the recorded history/)
  })

  test('can be minimized if it tests a program, and the finding names the program', async () => {
    cpSync(join(import.meta.dirname, '../testing/lin-kv-node.mjs'), join(cwd, 'node.mjs'))
    const program = ['--program', 'node node.mjs lose-writes', '-w', 'lin-kv', '--nodes', '1']
    await schism('test', ...program, '--rate', '100', '--time-limit', '2')
    const shrunk = await schism('shrink', 'latest', '--shrink-runs', '3', '--keep', 'kept', '--json')
    const { finding } = JSON.parse(shrunk.stdout)
    expect(readFileSync(finding, 'utf8')).toContain('node.mjs lose-writes')
    expect([shrunk.exitCode, (await schism('replay', finding)).exitCode]).toEqual([1, 1])
  })
})
