/**
 * Decides short histories exactly at the levels up to strict serializability: a level holds if some order of
 * commits explains all reads. Each violation is named by the anomaly that every order has.
 */
import { unlimited } from '../../../core/checker.ts'
import { impossible, weakerThan } from '../../../shared/isolation-lattice.ts'
import { Meter } from '../../../shared/limits.ts'
import { PASS, relationName } from '../../../shared/relations.ts'
import type { Tally } from '../anomaly-tally.ts'
import { indexOf, type Transactions } from '../columns.ts'
import { indexesOf, operation } from '../describe.ts'
import type { DataType } from '../initial.ts'
import { minimizeTransactions, restricted } from '../minimize-transactions.ts'
import { bytesOfDependencies, dependenciesOf } from '../weak/dependencies.ts'
import { versionsOf } from '../weak/lists.ts'
import { Writers } from '../writers.ts'
import { partsOf } from './independent-parts.ts'
import { type Level, problemOf } from './problem.ts'
import { type Claim, refutation } from './refute.ts'
import { isSolvable } from './solve.ts'
import { Witness } from './witness.ts'

/** Transactions of a history that is short. */
const SHORT = 300
/** Transactions, in all, of the parts of a long history that are decided although nothing speaks against them. */
const PATIENCE = 3000

/** From weak to strong, by their names in the lattice. */
const levels: readonly (readonly [name: string, level: Level])[] = [
  ['parallel-snapshot-isolation', { view: 'parallel', given: 'nothing' }],
  ['prefix', { view: 'prefix', given: 'nothing' }],
  ['snapshot-isolation', { view: 'snapshot', given: 'nothing' }],
  ['serializable', { view: 'serializable', given: 'nothing' }],
  ['strong-session-snapshot-isolation', { view: 'snapshot', given: 'session' }],
  ['strong-session-serializable', { view: 'serializable', given: 'session' }],
  ['strong-snapshot-isolation', { view: 'snapshot', given: 'realtime' }],
  ['strict-serializable', { view: 'serializable', given: 'realtime' }],
]

/** Which anomaly is there in each order when a view is impossible, the weakest views first. */
const types = [
  ['parallel', 'G-single-item'],
  ['snapshot', 'G-nonadjacent-item'],
  ['serializable', 'G2-item'],
] as const

const suffixes = { nothing: '', session: '-process', realtime: '-realtime' }

/**
 * Puts what breaks the levels into the tally, unless something that was found before breaks them. Of a long history only
 * parts are decided: the suspicious ones, and those that share no key with the rest.
 * @param found the types of the anomalies that are known
 * @returns whether it is known of every level whether it holds @throws OutOfLimits
 */
export const findOrders = (
  transactions: Transactions,
  type: DataType,
  parts: readonly (readonly number[])[],
  found: readonly string[],
  tally: Tally,
  meter: Meter,
): boolean => {
  if (transactions.size <= SHORT) return decide(transactions, type, found, tally, meter)
  for (const part of [...parts, ...unexplained(transactions, type, meter)])
    if (part.length <= SHORT)
      decide(restricted(transactions, part, type), type, found, tally, meter)
  return false
}

/** Parts that share no key with the rest, and that no order is known to explain: the small ones first. */
const unexplained = (
  transactions: Transactions,
  type: DataType,
  meter: Meter,
): readonly (readonly number[])[] => {
  const parts = partsOf(transactions, SHORT)
  if (parts.length === 0) return parts
  const writers = new Writers(transactions)
  const dependencies = dependenciesOf(transactions, writers, { sessions: true })
  const bytes = writers.bytes + bytesOfDependencies(dependencies) * 2
  meter.hold(bytes)
  const witness = type === 'rw-register' ? new Witness(dependencies) : undefined
  const open = parts
    .filter((part) => {
      meter.step()
      return witness?.explains(part) !== true
    })
    .sort((a, b) => a.length - b.length)
  meter.hold(-bytes)
  let size = 0
  const last = open.findIndex((part) => {
    size += part.length
    return size > PATIENCE
  })
  return last === -1 ? open : open.slice(0, last)
}

const decide = (
  transactions: Transactions,
  type: DataType,
  found: readonly string[],
  tally: Tally,
  meter: Meter,
): boolean => {
  const held = new Set<string>()
  const wrong: (readonly [string, Level])[] = []
  let isComplete = true
  const broken = impossible([...found, ...tally.found.keys()])
  for (const [name, level] of levels.toReversed()) {
    if (held.has(name) || broken.has(name)) continue
    const holds = isPossible(transactions, level, meter)
    if (holds === true) for (const weaker of weakerThan(name)) held.add(weaker)
    if (holds === false) wrong.unshift([name, level])
    if (holds === undefined) isComplete = false
  }
  for (const [name, level] of wrong)
    if (!impossible(tally.found.keys()).has(name))
      addViolation(transactions, type, level, tally, meter)
  return isComplete
}

const isPossible = (transactions: Transactions, level: Level, meter: Meter): boolean | undefined =>
  isSolvable(problemIn(transactions, level).problem, meter)

const problemIn = (transactions: Transactions, level: Level) => {
  const writers = new Writers(transactions)
  const dependencies = dependenciesOf(transactions, writers, { sessions: true })
  const problem = problemOf(dependencies, versionsOf(dependencies, writers), level)
  return { dependencies, problem }
}

const addViolation = (
  transactions: Transactions,
  type: DataType,
  level: Level,
  tally: Tally,
  meter: Meter,
): void => {
  const isWrong = (less: Transactions, view = level.view): boolean => {
    meter.poll()
    return isPossible(less, { ...level, view }, new Meter(unlimited)) === false
  }
  const least = minimizeTransactions(transactions, type, (less) => isWrong(less))
  const name =
    level.view === 'prefix' ? 'long-fork' : types.find(([view]) => isWrong(least, view))![1]
  const { dependencies, problem } = problemIn(least, level)
  const claims = refutation(problem, dependencies)?.filter(({ relation }) => relation !== PASS)
  const all = Array.from(least.first.keys())
  const names = all.map((one) => `T${one + 1} is ${operation(least, one)}`).join(', ')
  const moment = (one: number): string => `T${problem.of(one) + 1}`
  const reasons = claims?.map(
    (claim) => `${moment(claim.from)} < ${moment(claim.to)}, because ${wordsOf(claim)}`,
  )
  const summary =
    reasons === undefined
      ? `no order of commits explains what these transactions read (${names})`
      : `${reasons.join('; ')}: a contradiction (${names})`
  const edges = claims?.map(({ from, to, relation, why }) => {
    const [one, other] = [from, to].map((moment) => indexOf(least, problem.of(moment)))
    return { from: one!, to: other!, relation: relationName(relation), why }
  })
  tally.add(name + suffixes[level.given], () => ({
    summary,
    ops: indexesOf(least, all),
    ...(edges === undefined ? {} : { edges }),
  }))
}

const wordsOf = ({ why, since }: Claim): string =>
  since.length === 0 ? why : `${why} (${since.map((one) => one.why).join('; ')})`
