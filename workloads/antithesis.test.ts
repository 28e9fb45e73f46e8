/** Plays templates on virtual time, and compares what runs beside what with the rules of Antithesis. */
import { expect, test } from 'vitest'
import { unlimited } from '../checkers/core/checker.ts'
import { type Call, History } from '../checkers/core/history/history.ts'
import { templateChecker } from '../checkers/data-types/antithesis.ts'
import { loadCatalog } from '../harness/base/catalog.ts'
import type { RunRequest } from '../harness/run/request.ts'
import workload from './antithesis.ts'
import { runStore } from './testing/whole-run.ts'

const catalog = await loadCatalog(undefined, ['checkers', 'models', 'systems', 'protocols'])

interface Behaviour {
  readonly ms?: number
  readonly exitCode?: number
  readonly stopsFaults?: true
}

const play = async (template: Readonly<Record<string, Behaviour>>, request: Partial<RunRequest> = {}) => {
  const started: string[] = []
  const pairs = new Set<string>()
  const running: string[] = []
  const commands = Object.keys(template).flatMap((name) => ['n1', 'n2'].map((node) => ({ name, node })))
  const verdict = await runStore({
    catalog,
    workload,
    promise: 'invariants' as never,
    time: 'virtual',
    request: { timeLimitS: 20, rate: 10, concurrency: 4, operationTimeoutMs: 30_000, ...request },
    open:
      ({ sleep }) =>
      async ({ f }: Call) => {
        if (!(f in template)) return { template: 'main', templates: ['main', 'other'], commands }
        const { ms = 400, ...result } = template[f]!
        for (const other of running)
          pairs.add(
            [f, other]
              .map((name) => name.split('_')[0])
              .toSorted()
              .join(' '),
          )
        started.push(f)
        running.push(f)
        await sleep(ms)
        running.splice(running.indexOf(f), 1)
        return { exitCode: 0, output: 'one\ntwo', ...result }
      },
  })
  return { verdict, started, pairs: [...pairs].toSorted() }
}

const CHECKS = { anytime_a: {}, eventually_e: {}, finally_f: {} }

test('parallel drivers overlap, a serial one runs alone, and the final checks run last', async () => {
  const { verdict, started, pairs } = await play({
    parallel_driver_p: {},
    serial_driver_s: {},
    ...CHECKS,
  })
  expect(verdict.outcome).toBe('valid')
  expect(pairs).toEqual(['anytime parallel', 'anytime serial', 'parallel parallel'])
  expect(started.slice(-4)).toEqual(['finally_f', 'finally_f', 'eventually_e', 'eventually_e'])
  expect(started.filter((name) => name === 'eventually_e')).toHaveLength(2)
  expect(verdict.notes).toContain('this run did not use the templates: other')
})

test('a run has either the singleton driver, once, or the other drivers', async () => {
  const kinds = new Set<string>()
  for (let seed = 1; seed <= 8; seed++) {
    const { started } = await play({ singleton_driver_s: {}, parallel_driver_p: {}, ...CHECKS }, { seed })
    const drivers = started.filter((name) => name.includes('driver'))
    kinds.add(`${[...new Set(drivers)]} ${drivers.length > 1 ? 'often' : 'once'}`)
  }
  expect([...kinds].toSorted()).toEqual(['parallel_driver_p often', 'singleton_driver_s once'])
})

test('after a driver was killed, only the eventually checks run', async () => {
  const { verdict, started } = await play({ singleton_driver_s: { ms: 60_000 }, ...CHECKS })
  expect(verdict.outcome).toBe('unknown')
  expect(started).toContain('eventually_e')
  expect(started).not.toContain('finally_f')
})

test.each(['parallel_driver_p', ...Object.keys(CHECKS)])('an exit code of %s is a violation', async (name) => {
  const { verdict } = await play({ parallel_driver_p: {}, ...CHECKS, [name]: { exitCode: 1 } })
  expect(verdict.anomalies).toMatchObject([
    {
      type: 'command-failed',
      summary: expect.stringMatching(`^${name} on n. exited with 1 at .*: one; two$`),
    },
  ])
})

test.each<[string, Record<string, Behaviour>, string]>([
  [
    'a command cannot be executed',
    { parallel_driver_p: { exitCode: 127 }, eventually_e: { exitCode: 1 } },
    'could not be executed',
  ],
  ['a final check does not end', { parallel_driver_p: {}, eventually_e: { ms: 60_000 } }, 'eventually_e did not end'],
  ['the only check is skipped', { singleton_driver_s: { ms: 60_000 }, finally_f: {} }, 'only 0 of'],
])('the result is unknown if %s', async (_, template, reason) => {
  const { verdict } = await play(template)
  expect(verdict.outcome).toBe('unknown')
  expect(verdict.reasons[0]!.message).toContain(reason)
})

test('a template may have only anytime_ commands, and one that asks for quiet is judged while there is no fault', async () => {
  expect((await play({ anytime_a: {} })).verdict.outcome).toBe('valid')
  const { verdict } = await play({ anytime_a: { exitCode: 1, stopsFaults: true } })
  expect(verdict.outcome).toBe('violation')
})

test('the result is unknown if a command has asked to stop the faults each time that it ran', () => {
  const listing = { template: 'main', templates: [], commands: [] }
  const events = [
    { process: 'nemesis', type: 'invoke', f: 'kill', value: { phase: 'inject', episode: 0 } },
    { process: 0, type: 'invoke', f: 'anytime_a', value: { node: 'n1' } },
    { process: 0, type: 'ok', f: 'anytime_a', value: { exitCode: 1, stopsFaults: true } },
    { process: 0, type: 'invoke', f: 'finish', value: null },
    { process: 0, type: 'ok', f: 'finish', value: listing },
  ] as const
  expect(templateChecker(History.from<Call>(events), unlimited)).toMatchObject({
    valid: 'unknown',
    reason: expect.stringContaining('anytime_a was never judged'),
  })
})

test('a plan cannot make a serial driver overlap another driver', async () => {
  const calls = ['parallel_driver_p', 'serial_driver_s'].map((f, thread) => ({
    at: thread / 10,
    thread,
    f,
    value: { node: 'n1', seed: 1 },
  }))
  const { started } = await play({ parallel_driver_p: {}, serial_driver_s: {} }, { schedule: { episodes: [], calls } })
  expect(started).toEqual(['parallel_driver_p'])
})
