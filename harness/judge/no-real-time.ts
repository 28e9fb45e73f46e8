/**
 * Checks histories that have no real-time order. Only the order within each process is known; the interleaving is a
 * guess. So only levels that ignore real time apply, and the verdict must not mention levels that depend on the guess.
 */

import type { Checker, Stats } from '../../checkers/core/checker.ts'
import { withRules } from '../../checkers/core/rule.ts'
import {
  isolationLevels,
  listImpliedLevels,
  resolveIsolationLevel,
  unsearchedLevels,
} from '../../checkers/shared/isolation-lattice.ts'
import { UsageError } from '../base/errors.ts'
import type { CheckerChoice, JudgeInput } from './input.ts'

/** The strongest levels that do not need real time. */
export const STRONGEST_ISOLATION = 'strong-session-serializable'
const STRONGEST_CONSISTENCY = 'sequential'

export const TRANSACTION_CHECKERS = ['rw-register', 'list-append']
/**
 * The consistency levels that ignore real time. A new level is rejected for histories without real time until it is
 * listed here.
 */
export const CONSISTENCY_LEVELS = [
  'sequential',
  'causal-memory',
  'causal-convergence',
  'causal',
  'pram',
  'consistent-prefix',
  'writes-follow-reads',
  'monotonic-writes',
  'monotonic-reads',
  'read-your-writes',
]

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
  const model = choice.model ?? (inferred === 'multi-register' ? 'rw-register' : inferred)
  if (show !== undefined) throw refuse('--witness', 'leave it out')
  if (choice.versionOrder?.includes('linearizable-keys'))
    throw refuse('--version-order linearizable-keys', 'use sequential-keys')
  if (model === undefined) return choice
  if (TRANSACTION_CHECKERS.includes(model)) {
    const { consistency = [STRONGEST_ISOLATION] } = choice
    // Find a level that needs real time. Unknown level names pass here, and are reported later.
    const wrong = consistency.find(
      (name) => name === 'linearizable' || !isAllowedIsolation(resolveIsolationLevel(name) ?? STRONGEST_ISOLATION),
    )
    if (wrong === undefined) return { ...choice, model, consistency, hasRealTime: false }
    throw refuse(`--promise ${wrong}`, `use ${STRONGEST_ISOLATION} or a weaker level`)
  }
  if (CONSISTENCY_LEVELS.includes(model)) return { ...choice, model }
  if (!(await isModel(model)))
    throw refuse(`--model ${model}`, `use ${TRANSACTION_CHECKERS.join(', ')} or a model such as register`)
  const { consistency = [STRONGEST_CONSISTENCY] } = choice
  const wrong = consistency.find((name) => !CONSISTENCY_LEVELS.includes(name))
  if (wrong === undefined) return { ...choice, model, consistency }
  throw refuse(`--promise ${wrong}`, `use ${CONSISTENCY_LEVELS.join(', ')}`)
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
