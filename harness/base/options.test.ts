import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { programOptions } from '../backends/shared/maelstrom/options.ts'
import { loadNamedFiles } from '../judge/own-plug-ins.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import { selectCheckers } from '../judge/select.ts'
import type { OptionTexts } from '../plugin/options.ts'
import type { Workload } from '../plugin/workload.ts'
import { planRun } from '../run/plan.ts'
import { loadCatalog } from './catalog.ts'
import { UsageError } from './errors.ts'
import { findDeclarationProblem, mergeOptions } from './options.ts'

const catalog = await loadCatalog()
const register = catalog.workloads.get('register')!

const planRaft = (options: OptionTexts, workload = register) =>
  planRun(
    { system: 'raft', workload: 'register', seed: 1, options },
    { ...catalog, workloads: new Map([['register', workload]]) },
  )

describe('the options in the catalog', () => {
  const systems = [
    ...catalog.systems.values(),
    ...[...catalog.protocols.values()].map(({ options = {} }) => ({ options })),
    { options: programOptions },
  ]
  const workloads = [...catalog.workloads.values(), ...catalog.programWorkloads.values()]

  test('have names in kebab-case, and defaults within their ranges', () => {
    const ofCheckers = [...catalog.checkers.values()].flatMap(({ configurable }) =>
      Object.entries(configurable?.options ?? {}).map(([name, option]) => {
        // A checker may describe its default in words instead.
        const isDescribed = option.usually !== undefined && 'min' in option
        return { [name]: isDescribed ? { ...option, default: option.min } : option }
      }),
    )
    const declared = [
      ...[...systems, ...workloads].map(({ options }) => options),
      ...[...catalog.templates.values()].map(({ parameters }) => parameters),
      ...ofCheckers,
    ]
    expect(declared.flatMap((options) => findDeclarationProblem(options) ?? [])).toEqual([])
  })

  test('never have the same name in a system and in a workload', () => {
    for (const system of systems)
      for (const workload of workloads) expect(() => mergeOptions(system, workload)).not.toThrow()
  })
})

describe('the options of a run', () => {
  test('are stored as strings, and a workload receives the values of its own options only', () => {
    const run = planRaft({ 'ops-per-key': '020', 'election-ms': '50' })
    expect(run.options).toMatchObject({ 'ops-per-key': '20', 'election-ms': '50', bug: 'none' })
    let received: unknown
    const plan: Workload['plan'] = (context) => {
      received = context.options
      return register.plan(context)
    }
    planWorkload(run, { ...register, plan })
    expect(received).toMatchObject({ 'ops-per-key': 20, 'threads-per-key': 5, values: 'unique' })
    expect(Object.keys(received!)).toEqual(Object.keys(register.options))
  })

  test.each<[string, string, string]>([
    ['ops-per-key', '0', '--option ops-per-key=0: expected an integer from 1 to 1000000000'],
    ['election-ms', '', '--option election-ms=: expected an integer from 10 to 10000 (ms)'],
    ['values', 'many', '--option values=many: expected unique or few'],
    ['electionMs', '50', '--option electionMs: unknown; did you mean "election-ms"?'],
    ['timeLimit', '1', '--option timeLimit: unknown; a run has a separate option --time-limit'],
    ['constructor', '1', '--option constructor: unknown; known: bug, '],
    ['__proto__', '1', '--option __proto__: unknown; known: bug, '],
  ])('reject %s=%s with a usage error', (name, text, message) => {
    const plan = () => planRaft(Object.fromEntries([[name, text]]))
    expect(plan).toThrow(UsageError)
    expect(plan).toThrow(message)
  })

  test('are checked again when a stored run is judged', () => {
    const run = planRaft({})
    const edited = { ...run, options: { ...run.options, 'ops-per-key': '0' } }
    expect(() => planWorkload(edited, register)).toThrow(UsageError)
  })

  test("reject a user's workload that declares an option of the system", () => {
    const options = { 'election-ms': register.options['stale-ms']! }
    expect(() => planRaft({}, { ...register, options, file: './mine.ts' })).toThrow(
      'the system and the workload ./mine.ts both declare the option election-ms: rename one of them',
    )
  })
})

test.each<[OptionTexts, string]>([
  [{ setle: '1' }, '--option setle: unknown; did you mean "settle"?'],
  [{ constructor: '1' }, '--option constructor: unknown; known: settle, order'],
  [{ settle: '-1' }, '--option settle=-1: expected a duration from 0ms to 1d, such as 30s or 5m'],
  [{ order: 'none' }, '--option order=none: expected realtime or any'],
])('a checker rejects the options %j', async (options, message) => {
  const input = { path: 'history.jsonl', choice: { model: 'eventual', options } }
  await expect(selectCheckers(input)).rejects.toThrow(message)
})

describe("a user's file", () => {
  const folder = createTestFolder()
  const keys = { type: 'integer', summary: 'number of keys', min: 1, max: 9, default: 3 }

  test.each<[object, string]>([
    [{ maxKeys: keys }, 'maxKeys: expected a name in kebab-case, such as max-keys'],
    [{ keys: 3 }, 'keys: expected an object with type, summary and default, found 3'],
    [{ keys: { summary: 'keys', default: '3' } }, 'keys.type: expected one of choice, integer, '],
    [{ keys: { ...keys, max: undefined } }, 'keys.max: expected a finite number of at least 1'],
    [{ keys: { ...keys, default: '3' } }, 'keys.default: expected an integer from 1 to 9, found "3"'],
    [{ keys: { ...keys, drawn: [3, 10] } }, 'keys.drawn: expected a list in which each value is'],
    [{ keys: { ...keys, type: 'choice' } }, 'keys.choices: expected a list of texts, found nothing'],
    [{ keys: { ...keys, type: 'duration' } }, 'keys.unit: expected ms or s, found nothing'],
  ])('is rejected if it declares %j', async (options, problem) => {
    const file = join(folder, 'mine.mjs')
    const fields = JSON.stringify({ summary: 'mine', client: 'set', safe: [], options })
    writeFileSync(file, `export default { ...${fields}, plan() {} }`)
    await expect(loadNamedFiles({ ownFiles: { workloadFiles: [file] } })).rejects.toThrow(`${file}: options.${problem}`)
  })
})
