/**
 * Validates a test, and turns it into the parts that the engine knows: a workload, a client, and the services of a
 * compose file.
 */

import { fieldsOf, isRecord } from '../../../checkers/core/js-values.ts'
import { parseOption } from '../../../checkers/core/options.ts'
import { parseParameter, type RunParameters } from '../../../results/contracts/run-parameters.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { asDefinition } from '../../base/define.ts'
import { UsageError } from '../../base/errors.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { Test } from '../../plugin/test.ts'
import { ACTIONS, createTestProtocol } from './client.ts'
import { settleOption } from './final-queries.ts'
import type { TestDefinition, TestWithActions } from './types.ts'
import { listWriters, planTest } from './workload.ts'

const LISTS = ['services', 'clientServices', 'jobs', 'envFiles', 'allowCapabilities', 'allowMounts'] as const
const HOOKS = ['ready', 'setup', 'connect'] as const
const PARAMETERS = {
  faults: 'faults',
  timeLimit: 'timeLimitS',
  rate: 'rate',
  concurrency: 'concurrency',
  operationTimeout: 'operationTimeoutMs',
} as const
const FIELDS = [
  ...['compose', 'name', 'visit', 'visits', 'reads', 'outside', 'actions', 'invariants', 'headers', 'cookies'],
  ...['settle', 'deadline', 'logs'],
  ...LISTS,
  ...HOOKS,
  ...Object.keys(PARAMETERS),
]

const VISIT_FIELDS = ['setup', 'headers', 'visit', 'reads', 'invariants']

const describe = (found: unknown): string =>
  typeof found === 'function' ? 'a function' : (JSON.stringify(found) ?? 'nothing')

const expect = (isRight: boolean, place: string, expected: string, found: unknown): void => {
  if (!isRight) throw new UsageError(`${place}: expected ${expected}, found ${describe(found)}`)
}

const refuseUnknown = (prefix: string, given: object, known: readonly string[]): void => {
  const name = Object.keys(given).find((one) => !known.includes(one))
  if (name !== undefined) throw new UsageError(`${prefix}unknown field "${name}"${formatDidYouMean(name, known)}`)
}

const isTexts = (found: unknown): boolean => Array.isArray(found) && found.every((one) => typeof one === 'string')

const checkFields = (test: TestDefinition): void => {
  expect(isRecord(test), 'defineTest', 'an object', test)
  refuseUnknown('', test, FIELDS)
  const files = [test.compose].flat()
  expect(isTexts(files) && files.length > 0, 'compose', 'the path of a file', test.compose)
  for (const field of LISTS) expect(isTexts(test[field] ?? []), field, 'a list of names', test[field])
  for (const hook of HOOKS)
    expect(['function', 'undefined'].includes(typeof test[hook]), hook, 'a function', test[hook])
  if (test.outside !== undefined) checkFunctions('outside', test.outside)
  const { name = 'name' } = test
  expect(/^[a-z0-9][a-z0-9_-]*$/.test(name), 'name', 'lowercase letters, digits, - and _', name)
}

const checkFunctions = (field: string, found: unknown): void => {
  expect(isRecord(found) && Object.keys(found).length > 0, field, 'functions by their names', found)
  for (const [name, one] of Object.entries(fieldsOf(found))) {
    expect(typeof one === 'function', `${field}.${name}`, 'a function', one)
    if (field === 'outside')
      expect(/^[a-z\d.-]*[a-z][a-z\d-]*$/.test(name), field, 'a host such as api.stripe.com', name)
    // JavaScript would sort numbers to the front.
    else expect(/^\p{L}[^.:]*$/u.test(name), field, 'a name that begins with a letter, without . and :', name)
  }
}

/** Turns the steps of a visit into actions. The client runs the steps themselves. */
const withActions = (test: TestDefinition): TestWithActions => {
  const { visit, reads, actions, invariants } = test
  const comparisons = Object.values(invariants ?? {}).filter((one) => one?.comparison).length
  if ((visit ?? reads) === undefined && comparisons === 0) return test as TestWithActions
  for (const field of ['visit', 'reads'] as const) checkFunctions(field, test[field])
  if (actions !== undefined) throw new UsageError('found a visit and actions; expected a test file for each')
  expect(comparisons === 1, 'invariants', "one such as { 'calls are atomic': atomic() } for the visit", comparisons)
  for (const [name, one] of Object.entries(invariants!))
    expect(!one?.actions?.length, `invariant "${name}"`, 'a query, because a visit has no actions', one?.actions)
  const action = { input: () => null, run: () => null }
  return { ...test, actions: Object.fromEntries(Object.keys(visit!).map((name) => [name, action])) }
}

const checkActions = ({ actions }: TestWithActions): void => {
  expect(isRecord(actions) && Object.keys(actions).length > 0, 'actions', 'at least one', actions)
  for (const [name, action] of Object.entries(actions)) {
    if (typeof action === 'function') continue
    const place = `actions.${name}`
    expect(typeof action?.run === 'function', place, 'a function, or { input, run }', action)
    refuseUnknown(`${place}: `, action, ['input', 'run', 'weight', 'readOnly', 'mayRunOut', 'expires'])
    const { input, weight = 1 } = action
    expect(!('input' in action) || typeof input === 'function', `${place}.input`, 'a function', input)
    expect(Number.isFinite(weight) && weight > 0, `${place}.weight`, 'a positive number', weight)
  }
}

const checkInvariants = ({ actions, invariants = {} }: TestWithActions): void => {
  expect(isRecord(invariants), 'invariants', 'invariants by their names', invariants)
  for (const [name, invariant] of Object.entries(invariants)) {
    const place = `invariant "${name}"`
    const isInvariant = typeof invariant?.createChecker === 'function'
    expect(isInvariant, place, 'always(…), eventually(…) or another invariant', invariant)
    if (Object.hasOwn(actions, name)) throw new UsageError(`${place}: an action has the same name`)
    const unknown = invariant.actions.find((action) => !Object.hasOwn(actions, action))
    if (unknown !== undefined)
      throw new UsageError(`${place}: unknown action "${unknown}"${formatDidYouMean(unknown, Object.keys(actions))}`)
  }
}

const complete = (definition: TestDefinition): TestWithActions => {
  checkFields(definition)
  const test = withActions(definition)
  for (const check of [checkActions, checkInvariants]) check(test)
  return test
}

/** Makes a whole test of each of the `visits`. */
const completeVisits = (test: TestDefinition): ReadonlyMap<string, TestWithActions> => {
  const { visits, visit } = test
  if (visits === undefined) return new Map()
  if (visit !== undefined) throw new UsageError('found visit and visits; expected only one of them')
  expect(isRecord(visits) && Object.keys(visits).length > 0, 'visits', 'at least one by its name', visits)
  const entries = Object.entries(visits).map(([name, own]) => {
    expect(/^\p{L}[\p{L}\d_-]*$/u.test(name), 'visits', 'a name of letters, digits, - and _', name)
    expect(isRecord(own) && 'visit' in own, `visits.${name}`, '{ visit, reads }', own)
    refuseUnknown(`visits.${name}: `, own, VISIT_FIELDS)
    try {
      return [name, complete({ ...test, ...own })] as const
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`visits.${name}: ${error.message}`) : error
    }
  })
  return new Map(entries)
}

const requireValue = <T>(field: string, parsed: { value: T } | { problem: string }): T => {
  if ('problem' in parsed) throw new UsageError(`${field}: ${parsed.problem}`)
  return parsed.value
}

const readParameters = (test: TestDefinition): Partial<RunParameters> =>
  Object.fromEntries(
    Object.entries(PARAMETERS).flatMap(([field, name]) => {
      const given = test[field as keyof typeof PARAMETERS]
      if (given === undefined) return []
      const isTime = typeof given === 'number' && /^time|Timeout$/.test(field)
      const place = isTime ? `${field}: ${given} means seconds` : field
      return [[name, requireValue(place, parseParameter(name, String(given)))]]
    }),
  )

/**
 * Declares a test of your application: its compose file, what clients do, and what must hold. As the default export of
 * a file named `NAME.schism.ts` or `NAME.schism.js`, it runs with `schism test`. See `docs/guides/applications.md`.
 * @throws UsageError that names the wrong field
 * @example
 * ```ts
 * import { conserved, defineTest } from 'schism/test'
 *
 * export default defineTest({
 *   compose: 'compose.yaml',
 *   actions: {
 *     transfer: {
 *       input: ({ random }) => ({ from: random.int(0, 2), to: random.int(0, 2), amount: random.int(1, 20) }),
 *       run: (app, transfer) => app.post('/transfers', transfer),
 *     },
 *   },
 *   invariants: { 'the balances add up to 300': conserved((app) => app.get('/accounts'), 300) },
 * })
 * ```
 */
export const defineTest = <Inputs, Setup = unknown, Client = unknown>(
  definition: TestDefinition<Inputs, Setup, Client>,
): Test => {
  const written = definition as unknown as TestDefinition
  checkFields(written)
  const visits = completeVisits(written)
  const [test = complete(written), ...others] = visits.values()
  const choices = [...visits.keys()]
  const { compose, name, actions, settle, deadline } = test
  const settleMs = settle && requireValue('settle', parseOption(settleOption, String(settle)))
  const deadlineMs =
    deadline === undefined ? undefined : requireValue('deadline', parseOption(settleOption, String(deadline)))
  const writers = listWriters(test)
  const lists = Object.fromEntries(LISTS.map((field) => [field, test[field]]))
  return asDefinition<Test>('test', {
    summary: 'the actions of a test file',
    client: ACTIONS,
    safe: [
      ...Object.keys(actions).filter((f) => !writers.includes(f)),
      ...new Set([test, ...others].flatMap((one) => Object.keys(one.invariants ?? {}))),
    ],
    promises: { invariants: ['invariants'] },
    options: {
      settle: { ...settleOption, default: settleMs || settleOption.default },
      ...(choices[0] && { visit: { type: 'choice', summary: 'the visit of a run', choices, default: choices[0] } }),
    },
    // The steps of a visit may race for files, also for those of a node behind a proxy.
    ...(test.visit && {
      isVisit: true,
      defaults: { faults: [] },
      needs: { repeats: 'a visit', recordsFileChanges: true },
    }),
    outsideHosts: Object.keys(test.outside ?? {}),
    ...omitUndefined({ logs: test.logs }),
    hasOwnSettleTime: settle !== undefined,
    plan: ({ random, options, servers = [] }) =>
      planTest(
        visits.get(String(options.visit)) ?? test,
        random,
        { settleMs: Math.min(Number(options.settle), deadlineMs ?? Infinity), deadlineMs },
        servers,
      ),
    services: { compose: [compose].flat(), ...omitUndefined({ ...lists, name }) },
    parameters: readParameters(test),
    protocol: createTestProtocol(test, visits),
    withVisits(drafts) {
      const { visit: _, reads: __, ...shared } = written
      return defineTest({ ...shared, visits: drafts })
    },
  })
}
