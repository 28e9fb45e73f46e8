/** The invariants of a test. Each pairs a query or some actions with a checker of `checkers/data-types/invariants/`. */

import type { Operation } from '../../../checkers/core/history/history.ts'
import { copyValue, fieldsOf, formatValue } from '../../../checkers/core/js-values.ts'
import { UnsupportedOperationError } from '../../../checkers/core/model.ts'
import { createLinearizableActionsChecker } from '../../../checkers/data-types/invariants/actions.ts'
import { quoteValue } from '../../../checkers/data-types/invariants/calls.ts'
import {
  type Condition,
  createAlwaysChecker,
  createEventuallyChecker,
  isRightAnswer,
} from '../../../checkers/data-types/invariants/conditions.ts'
import { createConservedChecker } from '../../../checkers/data-types/invariants/conserved.ts'
import {
  createExactlyOnceChecker,
  createIdempotenceChecker,
  hasRepeatedEffect,
  type KeyedAction,
  listMissingEffects,
} from '../../../checkers/data-types/invariants/effects.ts'
import { UsageError } from '../../base/errors.ts'
import { adaptModel, type Model, type ModelCall } from '../../judge/own-model.ts'
import { type Check, toCondition, withCheck } from './checks.ts'
import type { Invariant, Query } from './types.ts'
import { computeKeys, computeVerdict, withKeys, withVerdict } from './unmasked.ts'

/** Picks the key from the input of an action, such as `({ key }) => key`. */
export type KeyOf<Input = never> = (input: Input) => unknown

/** Without a check, the query itself returns true or false. */
const checkAnswer: Check = (value) => value

const requireType = (place: string, found: unknown, ...types: readonly string[]): void => {
  if (types.includes(typeof found)) return
  const expected = types.filter((type) => type !== 'undefined').join(' or a ')
  const what = found instanceof Promise ? 'a promise' : typeof found === 'function' ? 'a function' : quoteValue(found)
  throw new UsageError(`${place}: expected a ${expected}, found ${what}`)
}

const describeSource = <S, C>(place: string, source: string | Query<unknown, S, C>) => {
  requireType(place, source, 'function', 'string')
  return typeof source === 'string'
    ? { actions: [source], nameOf: () => source }
    : { actions: [], query: source, nameOf: (invariant: string) => invariant }
}

const toKeyedAction = (place: string, action: string, keyOf: KeyOf = (input) => input) => {
  requireType(`${place}: the name of the action`, action, 'string')
  requireType(`${place}: key`, keyOf, 'function')
  const keyed: KeyedAction = {
    action,
    keyOf: (input) => {
      const key = keyOf(input as never)
      if (key !== undefined) return key
      throw new UnsupportedOperationError(`its key function returned nothing for ${quoteValue(input)}`)
    },
  }
  return keyed
}

const settleOn = (condition: Condition): Pick<Invariant, 'actions' | 'settling'> => ({
  actions: [],
  settling: { holds: (answer, calls) => isRightAnswer(condition, answer, calls) },
})

/**
 * An invariant that holds at all times, also during faults. Clients ask the query all through the run.
 * @param source a query; or the name of an action, to check each of its results
 * @example
 * ```ts
 * import { always } from 'schism/test'
 *
 * const noOverdraft = always((app) => app.get<number[]>('/accounts'), (all) => all.every((balance) => balance >= 0))
 * ```
 */
export const always = <Value, Setup, Client>(
  source: string | Query<Value, Setup, Client>,
  check: Check<Value> = checkAnswer,
): Invariant<Setup, Client> => {
  requireType('always: check', check, 'function')
  const { nameOf, ...rest } = describeSource('always', source)
  const needsContent = check !== checkAnswer && typeof source === 'function'
  return {
    ...rest,
    ...(check === checkAnswer ? { isOwnCheck: true } : { condition: toCondition(check) }),
    createChecker: (context) =>
      withCheck(context.name, check, (condition) =>
        createAlwaysChecker(context, nameOf(context.name), condition, needsContent),
      ),
  }
}

/**
 * An invariant that holds once the faults have ended and the system has settled. schism repeats the query for the
 * test's `settle` time, and it must hold at the end. It is a violation if a wrong answer stays the same for that long.
 * @example
 * ```ts
 * import { eventually } from 'schism/test'
 *
 * const noOrderIsInvented = eventually(
 *   (app) => app.get<unknown[]>('/orders'),
 *   (orders, { calls }) => orders.length <= calls.filter(({ outcome }) => outcome !== 'refused').length,
 * )
 * ```
 */
export const eventually = <Value, Setup, Client>(
  query: Query<Value, Setup, Client>,
  check: Check<Value> = checkAnswer,
): Invariant<Setup, Client> => {
  requireType('eventually', query, 'function')
  requireType('eventually: check', check, 'function')
  const condition = toCondition(check)
  return {
    query,
    ...(check === checkAnswer ? { isOwnCheck: true } : { condition }),
    ...settleOn(condition),
    createChecker: (context) =>
      withCheck(context.name, check, (recorded) => createEventuallyChecker(context, recorded)),
  }
}

/**
 * A total never changes, as in Jepsen's bank test. The query must read all parts in one transaction or request.
 * @param source a query or the name of an action. It returns the total, or its parts as a list or an object of numbers
 * @example
 * ```ts
 * import { conserved } from 'schism/test'
 *
 * const moneyStays = conserved((app) => app.get('/balances'), 300)
 * ```
 */
export const conserved = <Setup, Client>(
  source: string | Query<unknown, Setup, Client>,
  total: number,
): Invariant<Setup, Client> => {
  requireType('conserved: total', total, 'number')
  const { nameOf, ...rest } = describeSource('conserved', source)
  return {
    ...rest,
    createChecker: (context) => createConservedChecker(context, nameOf(context.name), total),
  }
}

/**
 * In the end, each acknowledged call of an action has taken effect exactly once, and no refused call has. A call with
 * an unknown outcome may have taken effect once, or not at all. Calls with the same key count as one. A late retry
 * could still repeat an effect, so each run watches for the test's whole `settle` time.
 * @param effects returns a list with the key of each effect. Numbers equal their text, and keys that no call had are
 * ignored
 * @param keyOf default: the whole input
 * @example
 * ```ts
 * import { exactlyOnce } from 'schism/test'
 *
 * const chargedOnce = exactlyOnce('order', async (app) =>
 *   (await app.get<{ key: string }[]>('/charges')).map(({ key }) => key),
 * )
 * ```
 */
export const exactlyOnce = <Setup, Client, Input = never>(
  action: string,
  effects: Query<readonly unknown[], Setup, Client>,
  keyOf?: KeyOf<Input>,
): Invariant<Setup, Client> => {
  const keyed = toKeyedAction('exactlyOnce', action, keyOf)
  requireType('exactlyOnce: effects', effects, 'function')
  return {
    query: effects,
    actions: [action],
    computeUnmasked: (calls) => computeKeys(keyed, calls),
    settling: {
      holds: ({ completion }, calls) => listMissingEffects(completion!.value, calls, keyed).length === 0,
      isDecided: ({ completion }, calls) => hasRepeatedEffect(completion!.value, calls, keyed),
      progress: (value, calls) => listMissingEffects(value, calls, keyed),
    },
    createChecker: (context) => withKeys(context.name, keyed, (known) => createExactlyOnceChecker(context, known)),
  }
}

/**
 * A retry with the same key gives the same result. Clients then repeat a quarter of the action's calls with the same
 * input, first those whose outcome is unknown. The action must leave out of its result what may differ, such as a
 * timestamp.
 * @param keyOf default: the whole input
 * @example
 * ```ts
 * import { idempotent } from 'schism/test'
 *
 * const sameOrder = idempotent('order')
 * ```
 */
export const idempotent = <Input = never>(action: string, keyOf?: KeyOf<Input>): Invariant => {
  const keyed = toKeyedAction('idempotent', action, keyOf)
  return {
    actions: [action],
    computeUnmasked: (calls) => computeKeys(keyed, calls),
    needsRetries: true,
    createChecker: (context) => withKeys(context.name, keyed, (known) => createIdempotenceChecker(context, known)),
  }
}

/** Finds the first place at which two JSON values differ. */
const findDifference = (left: unknown, right: unknown, path = ''): string | undefined => {
  if (formatValue(left) === formatValue(right)) return undefined
  const areBothObjects = [left, right].every((one) => typeof one === 'object' && one !== null)
  const names = areBothObjects ? Object.keys({ ...fieldsOf(left), ...fieldsOf(right) }) : []
  for (const name of names) {
    const found = findDifference(fieldsOf(left)[name], fieldsOf(right)[name], `${path}[${name}]`)
    if (found !== undefined) return found
  }
  return `the first source has ${quoteValue(left)} and the second ${quoteValue(right)}${path && ` at ${path}`}`
}

const isEmpty = (value: unknown): boolean =>
  value === null || (typeof value === 'object' && Object.values(value).every(isEmpty))

/**
 * Two sources agree in the end, such as a cache and its database. The order of a list counts, so sort it if it has
 * none. If both are empty, the invariant was not tested.
 * @example
 * ```ts
 * import { agree } from 'schism/test'
 *
 * const searchIsComplete = agree((app) => app.get('/products'), (app) => app.get('http://search/products'))
 * ```
 */
export const agree = <Setup, Client>(
  first: Query<unknown, Setup, Client>,
  second: Query<unknown, Setup, Client>,
): Invariant<Setup, Client> => {
  for (const query of [first, second]) requireType('agree', query, 'function')
  const condition: Condition = (both) => findDifference(...(both as [unknown, unknown]))
  return {
    query: async (app) => [await first(app), await second(app)],
    ...settleOn(condition),
    createChecker: (context) => createEventuallyChecker(context, condition, isEmpty),
  }
}

/**
 * The calls of these actions are linearizable (Herlihy and Wing 1990): each seems to take effect at one moment between
 * its start and its end. A call with an unknown outcome may take effect at any later time, or never. Refused calls are
 * left out.
 * @param model as for `schism/check`. A step gets the action's name as `f` and its input as `value`. If it returns no
 * `result`, the call may return anything
 * @example
 * ```ts
 * import { linearizable } from 'schism/test'
 *
 * const register = linearizable(['write', 'read'], {
 *   init: null as unknown,
 *   step: (state, { f, value }) => (f === 'write' ? { state: value } : { state, result: state }),
 * })
 * ```
 */
export const linearizable = <State, Call extends ModelCall>(
  actions: readonly string[],
  model: Model<State, Call>,
): Invariant => {
  if (!Array.isArray(actions) || actions.length === 0)
    throw new UsageError(`linearizable: expected a list of actions, found ${quoteValue(actions)}`)
  requireType('linearizable: step', model?.step, 'function')
  const step: Model<State, Call>['step'] = (state, call) => {
    const next = model.step(state, call)
    return next && 'state' in next && !('result' in next) ? { ...next, result: call.result } : next
  }
  const adapted = adaptModel({ ...model, step }, { place: 'linearizable', isForFiles: true })
  const isCompared = ({ invoke: { f, value }, completion }: Operation): boolean => {
    const call = { f, value, result: completion!.value, hasResult: true } as Call
    try {
      const next = model.step(copyValue(model.init), call)
      return next === false || 'result' in next
    } catch {
      // The call may never meet the initial state, and it does depend on the state.
      return true
    }
  }
  const create = (name: string) => createLinearizableActionsChecker(name, actions, adapted, isCompared)
  return {
    actions,
    computeUnmasked: (calls, name) => computeVerdict(create(name), calls),
    createChecker: ({ name }) => withVerdict(name, create(name)),
  }
}
