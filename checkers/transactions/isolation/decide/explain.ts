/** Turns an unsatisfiable core into an anomaly: minimizes its transactions, proves the contradiction and names it. */
import type { Anomaly } from '../../../core/checker.ts'
import { NONE, OK } from '../../../core/history/history.ts'
import { LimitExceededError, type ResourceMeter, withLimitFallback } from '../../../shared/limits.ts'
import { minimize } from '../../../shared/minimize.ts'
import { PASS, relationName } from '../../../shared/relations.ts'
import { getInvocationIndex, READ, type TransactionColumns } from '../columns.ts'
import { elideMiddle, operation, toInvocationIndexes } from '../describe.ts'
import { SearchBudget } from './budget.ts'
import { OrderingConstraints, transactionName } from './constraints.ts'
import { listReasoning, summarizeProof } from './describe-proof.ts'
import { restrictFootprints, type TransactionFootprints } from './footprints.ts'
import { EventNumbering, type LevelDefinition, NO_ORDER, REAL_TIME, SESSION, type VisibilityRule } from './levels.ts'
import type { CommitOrderProblem } from './read-footprints.ts'
import { type RefutationProof, refuteConstraints } from './refute.ts'
import { searchCommitOrder } from './search.ts'

/** The minimizer's budget, in transactions summed over all its searches. If it runs out, the proof is not minimal. */
const MINIMIZER_TRANSACTIONS = 300_000
/** The step budgets for one search of the minimizer and for one proof. */
const SEARCH_STEPS = 3_000_000
const PROOF_STEPS = 50_000_000
/** Cores with more transactions than this get no written proof. */
const LONGEST_PROOF = 400

/** A set of transactions that has no valid commit order at a level. */
export interface Refutation {
  readonly level: LevelDefinition
  readonly core: readonly number[]
}

/** For each family of levels: the class of cycle that the history must contain if it has no valid commit order. */
const cycleTypes: Readonly<Record<Exclude<VisibilityRule, 'committed' | 'prefix'>, string>> = {
  parallel: 'G-single',
  snapshot: 'G-nonadjacent',
  serializable: 'G2',
}

/** The weakest anomaly that must exist if the level is refuted. */
export const anomalyType = ({ view, given, allowsPhantoms }: LevelDefinition): string => {
  if (view === 'prefix') return allowsPhantoms ? 'long-fork' : 'long-fork-predicate'
  const cycle = view === 'committed' ? 'G1c' : `${cycleTypes[view]}${allowsPhantoms ? '-item' : ''}`
  return `${cycle}${['', '-process', '-realtime'][given]}`
}

/**
 * Builds the anomaly for a refuted level. If time or memory runs out, it does not throw: the anomaly then lists more
 * transactions than needed, or has no written proof.
 */
export const explainRefutation = (
  problem: CommitOrderProblem,
  refutation: Refutation,
  meter: ResourceMeter,
): Anomaly => {
  const { transactions, footprints } = problem
  const members = minimizeCore(footprints, refutation, meter)
  const prove = (level: LevelDefinition): RefutationProof | 'has an order' | undefined => {
    if (members.length > LONGEST_PROOF) return undefined
    const constraints = new OrderingConstraints(problem, restrictFootprints(footprints, members, level), level)
    const budget = new SearchBudget(meter, PROOF_STEPS)
    return withLimitFallback(
      () => budget.run(() => refuteConstraints(constraints, budget) ?? 'has an order'),
      () => undefined,
    )
  }
  // Name the anomaly after the weakest level that these transactions violate.
  let { level } = refutation
  const weaken = (changes: readonly Partial<LevelDefinition>[]): void => {
    const weaker = changes.map((change) => ({ ...level, ...change }))
    level = weaker.find((one) => typeof prove(one) === 'object') ?? level
  }
  if (!level.allowsPhantoms) weaken([{ allowsPhantoms: true }])
  weaken(([NO_ORDER, SESSION, REAL_TIME] as const).slice(0, level.given).map((given) => ({ given })))
  const proof = prove(level)
  if (proof === 'has an order')
    throw new Error(`the search found no order for ${members.length} transactions that have one`)
  const moments = new EventNumbering(level.view)
  if (level.view === 'serializable') weaken([{ view: 'committed' }, { view: 'parallel' }, { view: 'snapshot' }])
  else if (level.view === 'snapshot') weaken([{ view: 'committed' }, { view: 'parallel' }])
  else if (level.view !== 'committed') weaken([{ view: 'committed' }])

  const originals = members.map((one) => footprints.original[one]!)
  const names = originals.map((one, at) => `${transactionName(at)} is ${operation(transactions, one)}`)
  const reasoning = listReasoning(proof, moments)
  const indexAt = (moment: number): number => getInvocationIndex(transactions, originals[moments.transaction(moment)]!)
  const edges = (proof !== undefined && 'cycle' in proof ? proof.cycle : [])
    .filter(({ relation }) => relation !== PASS)
    .map(({ from, to, relation, why }) => ({
      from: indexAt(from),
      to: indexAt(to),
      relation: relationName(relation),
      why,
    }))
  const part = restrictFootprints(footprints, members, level)
  return {
    type: findWrongRead(part, level) ?? anomalyType(level),
    summary: `${summarizeProof(proof, moments)} (${elideMiddle(names, 1).join(', ')})`,
    ops: toInvocationIndexes(transactions, [...originals, ...findListReaders(transactions, part)]),
    ...(reasoning.length === 0 ? {} : { reasoning }),
    ...(edges.length === 0 ? {} : { edges }),
  }
}

/**
 * Names the anomaly if the proof is a single transaction with an impossible read: G1b, a future read, or a missed
 * predicate row.
 */
const findWrongRead = (part: TransactionFootprints, { given }: LevelDefinition): string | undefined => {
  if (part.size > 1 || given !== NO_ORDER) return undefined
  const versionsOf = (source: number) => (source < 0 ? part.candidates[~source]! : [source])
  const read = part.source.findIndex((source) => versionsOf(source).every((one) => one >= part.keys))
  if (read === -1) return undefined
  if (part.readAt[read]! < 0) return 'predicate-read-miss'
  return versionsOf(part.source[read]!).length === 0 ? 'G1b' : 'future-read'
}

const minimizeCore = (
  footprints: TransactionFootprints,
  { level, core }: Refutation,
  meter: ResourceMeter,
): readonly number[] => {
  let left = MINIMIZER_TRANSACTIONS
  return minimize(core, (members) => {
    left -= members.length
    if (left < 0) throw new LimitExceededError('the minimizer has used up its transactions')
    meter.poll()
    const { cores } = searchCommitOrder(restrictFootprints(footprints, members, level), level, SEARCH_STEPS, meter)
    return [...cores.keys()].some((given) => given <= level.given)
  })
}

/**
 * Finds the extra transactions that a proof needs to show the order of appends. For each list with two appends in the
 * proof, that is the transaction with the longest read.
 */
const findListReaders = (transactions: TransactionColumns, part: TransactionFootprints): readonly number[] => {
  const { owner, kind, key, length, outcome } = transactions
  if (part.rank === undefined) return []
  const written = [...part.key.subarray(part.keys)].map((one) => part.originalKey[one]!)
  const shared = new Set(written.filter((one, at) => written.indexOf(one) !== at))
  if (shared.size === 0) return []
  const longest = new Map<number, number>()
  for (let at = 0; at < owner.length; at++) {
    if (kind[at] !== READ || owner[at] === NONE || outcome[owner[at]!] !== OK) continue
    if (!shared.has(key[at]!)) continue
    const known = longest.get(key[at]!)
    if (length[at]! > (known === undefined ? 0 : length[known]!)) longest.set(key[at]!, at)
  }
  return [...longest.values()].map((read) => owner[read]!)
}
