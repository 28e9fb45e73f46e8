/**
 * Checks histories that have no real-time order. Only the order within each process is known; the interleaving is a
 * guess. So only levels that ignore real time apply, and the verdict must not mention levels that depend on the guess.
 */

import type { Checker, Stats } from '../../checkers/core/checker.ts'
import { withRules } from '../../checkers/core/rule.ts'
import { isolationLevels, listImpliedLevels, unsearchedLevels } from '../../checkers/shared/isolation-lattice.ts'
import {
  type ConsistencyModel,
  findIsolationLevel,
  findNearestPromise,
  listEquivalentPromises,
  modelsWithoutRealTime,
} from '../../checkers/shared/promises.ts'
import { UsageError } from '../base/errors.ts'
import type { CheckerChoice, JudgeInput } from './input.ts'
import { readPromise } from './read-promise.ts'

/** The strongest levels that do not need real time. */
export const STRONGEST_ISOLATION = 'strong-session-serializable'
const STRONGEST_CONSISTENCY = 'sequential'

export const TRANSACTION_CHECKERS = ['rw-register', 'list-append']

type PromiseTest = (promise: ConsistencyModel) => boolean

const isAllowedIsolation = (level: string): boolean => listImpliedLevels(STRONGEST_ISOLATION).has(level)

/**
 * Completes the user's choice for a history without real time.
 * @param inferred the model that the operations fit
 * @param isModel whether a name is that of a model
 * @throws UsageError for a choice that needs real time
 */
export const chooseWithoutRealTime = async (
  { path, choice = {}, show }: JudgeInput,
  inferred: string | undefined,
  isModel: (name: string) => Promise<boolean>,
): Promise<CheckerChoice> => {
  const refuse = (what: string, instead: string): UsageError =>
    new UsageError(`${path}: ${what} needs real time, which this history lacks: ${instead}`)
  // Unknown names pass here, and are reported later.
  const refuseIf = (names: readonly string[], needsTime: PromiseTest, fits: PromiseTest = () => true): void => {
    for (const name of names) {
      const read = readPromise(name)
      if (!('promise' in read) || !needsTime(read.promise)) continue
      const nearest = findNearestPromise(read.promise, (other) => fits(other) && !needsTime(other))
      throw refuse(`--promise ${name}`, nearest ? `use ${nearest} or a weaker level` : 'so does each weaker promise')
    }
  }
  const model = choice.model ?? (inferred === 'multi-register' ? 'rw-register' : inferred)
  if (show !== undefined) throw refuse('--witness', 'leave it out')
  if (choice.versionOrder?.includes('linearizable-keys'))
    throw refuse('--version-order linearizable-keys', 'use sequential-keys')
  if (model === undefined) return choice
  if (TRANSACTION_CHECKERS.includes(model)) {
    const { consistency = [STRONGEST_ISOLATION] } = choice
    // A promise that is no isolation level passes here, and is reported later.
    const isIsolation = (one: ConsistencyModel): boolean => findIsolationLevel(one) === one
    const needsTime = (one: ConsistencyModel): boolean =>
      one === 'linearizable' || (isIsolation(one) && !isAllowedIsolation(one))
    refuseIf(consistency, needsTime, isIsolation)
    return { ...choice, model, consistency, hasRealTime: false }
  }
  if (modelsWithoutRealTime.includes(model)) return { ...choice, model }
  if (!(await isModel(model)))
    throw refuse(`--model ${model}`, `use ${TRANSACTION_CHECKERS.join(', ')} or a model such as register`)
  const { consistency = [STRONGEST_CONSISTENCY] } = choice
  if (consistency.includes('all')) throw refuse('--promise all', `use ${modelsWithoutRealTime.join(', ')}`)
  // The checker of sets needs real time for each of its promises.
  const possible = model === 'set' ? [STRONGEST_CONSISTENCY] : modelsWithoutRealTime
  refuseIf(consistency, (one) => !listEquivalentPromises(one).some((name) => possible.includes(name)))
  return { ...choice, model, consistency }
}

/** A note that names what was checked by default. */
export const describeDefaults = ({ model, consistency = [] }: CheckerChoice): string =>
  `the history has no real time, only the order of each session: checked with --model ${model}` +
  consistency.map((level) => ` --promise ${level}`).join('')

/** Removes real-time levels and anomalies from the statistics of a transaction checker. */
export const omitRealTimeLevelsFromStats = (check: Checker): Checker =>
  withRules(check.rules, (history, limits) => {
    const verdict = check(history, limits)
    return verdict.stats === undefined ? verdict : { ...verdict, stats: restrict(verdict.stats) }
  })

const restrict = ({ undecided, ...stats }: Stats): Stats => {
  const listed = (text: Stats[string] | undefined): string[] =>
    isolationLevels.filter((level) => String(text).split(', ').includes(level))
  const implied = (levels: readonly string[]): string[] =>
    isolationLevels.filter(
      (level) => isAllowedIsolation(level) && levels.some((one) => listImpliedLevels(one).has(level)),
    )
  const strongest = (levels: readonly string[]): string[] =>
    levels.filter((level) => !levels.some((one) => one !== level && listImpliedLevels(one).has(level)))
  const words = (levels: readonly string[]): string => levels.join(', ') || 'none'
  const kept = implied(listed(stats.strongest))
  const open = implied(listed(undecided)).filter((level) => !kept.includes(level) && !unsearchedLevels.has(level))
  return {
    ...Object.fromEntries(Object.entries(stats).filter(([name]) => !name.endsWith('-realtime'))),
    not: words(listed(stats.not).filter(isAllowedIsolation)),
    alsoNot: words(listed(stats.alsoNot).filter(isAllowedIsolation)),
    strongest: words(strongest(kept)),
    ...(open.length === 0 ? {} : { undecided: words(strongest(open)) }),
  }
}
