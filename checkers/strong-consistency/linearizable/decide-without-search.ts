/**
 * Decides as much of a history as possible before the search. For registers, linear-time passes decide the keys whose
 * written values are unique (blocks.ts) and find most violations on the other keys (find-stale-reads.ts). Collections
 * in which no element is inserted twice take near-linear time (collections/).
 */
import type { Anomaly, Limits } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Model, RegisterSettings } from '../../core/model.ts'
import { checkLimits, searchKeepingViolations } from '../../shared/limits.ts'
import { classifyOperations, NEVER, splitIntoParts } from '../../shared/part.ts'
import { getKeyNumber, type RegisterColumns, toRegisterColumns } from '../../shared/registers/registers.ts'
import { WriteBlocks } from './blocks.ts'
import { decidePart, type PartDecision } from './collections/decide-part.ts'
import { decideFailedCas } from './failed-cas.ts'
import { findStaleReads, type StaleRead } from './find-stale-reads.ts'
import { createClassifiedProblem, type SearchProblem } from './problem.ts'
import { proveContradiction, proveStaleRead } from './prove-violation.ts'
import { buildKeyPart, groupByKey } from './register-parts.ts'
import type { UndecidedPart } from './search-parts.ts'
import { VersionChains } from './version-chains.ts'

export interface FastDecision<O> {
  readonly operations: number
  readonly indeterminate: number
  readonly keys: number
  /** Number of keys that violate the model; `anomalies` has proofs for the first few. */
  readonly violations: number
  readonly anomalies: readonly Anomaly[]
  /** Parts that need the search; empty if a violation was found. */
  readonly undecided: readonly UndecidedPart<O>[]
}

const MAX_PROOFS = 10

const BYTES_PER_EVENT = 32

/**
 * Decides the keys that need no search, and returns the others as `undecided`.
 * @throws UnsupportedOperationError, LimitExceededError
 */
export const decideWithoutSearch = <S, O>(history: History, model: Model<S, O>, limits: Limits): FastDecision<O> => {
  const { ends, keys, proofs, undecided } =
    model.registers === undefined
      ? decideParts(history, model, limits)
      : decideRegisters(history, model, model.registers, limits)
  return {
    operations: ends.reduce((sum, end) => sum + end.length, 0),
    indeterminate: ends.reduce((sum, end) => sum + countEqual(end, NEVER), 0),
    keys,
    violations: proofs.length,
    anomalies: proofs.slice(0, MAX_PROOFS).map((prove) => prove()),
    undecided: proofs.length > 0 ? [] : undecided,
  }
}

interface KeyDecisions<O> {
  /** The completion positions of all operations. */
  readonly ends: readonly Int32Array[]
  readonly keys: number
  /** For each key that violates the model, a function that builds the proof. */
  readonly proofs: readonly (() => Anomaly)[]
  readonly undecided: readonly UndecidedPart<O>[]
}

const decideParts = <S, O>(history: History, model: Model<S, O>, limits: Limits): KeyDecisions<O> => {
  const all = splitIntoParts(history, model)
  const decisions: PartDecision<O>[] = []
  searchKeepingViolations(
    () => {
      for (const part of all) decisions.push(decidePart(history, part, model, limits))
    },
    () => decisions.some((one) => 'prove' in one),
  )
  const left = decisions.flatMap((one) => ('left' in one ? one.left : []))
  return {
    ends: all.map(({ end }) => end),
    keys: all.length,
    proofs: decisions.flatMap((one) => ('prove' in one ? [one.prove] : [])),
    undecided: left.map((part) => () => ({ part, classes: classifyOperations(part, model) })),
  }
}

const decideRegisters = <S, O>(
  history: History,
  model: Model<S, O>,
  settings: RegisterSettings,
  limits: Limits,
): KeyDecisions<O> => {
  checkLimits(limits, history.length * BYTES_PER_EVENT)
  const all = toRegisterColumns(history, settings)
  const chains = new VersionChains(all, limits)
  let left: ReadonlySet<number> = new Set()
  let staleReads: ReadonlyMap<number, StaleRead> = new Map()
  searchKeepingViolations(
    () => {
      left = findUndecidedKeys(chains)
      if (left.size > 0) staleReads = findStaleReads(all, left, () => chains.poll(all.size * 16))
    },
    () => chains.contradictions.size > 0,
  )
  const undecided = left.size === 0 ? [] : groupByKey(all, left)
  const violations = [...chains.contradictions.values()].map((contradiction) => ({
    at: contradiction.ops.reduce((latest, op) => Math.max(latest, all.start[op]!), -1),
    prove: () => proveContradiction(chains, contradiction, model, limits),
  }))
  for (const one of undecided) {
    const staleRead = staleReads.get(one.key)
    if (staleRead === undefined) continue
    const createKeyProblem = (): SearchProblem<S, O> => createClassifiedProblem(buildKeyPart(all, model, one), model)
    const prove = (): Anomaly => proveStaleRead(all, staleRead, createKeyProblem, model, limits)
    violations.push({ at: all.start[staleRead.observer]!, prove })
  }
  return {
    ends: [all.end],
    keys: countKeys(all),
    proofs: violations.sort((a, b) => a.at - b.at).map(({ prove }) => prove),
    undecided: undecided.map((one) => () => buildKeyPart(all, model, one)),
  }
}

/**
 * Runs the block algorithm (blocks.ts). Returns the keys that it cannot decide because of repeated values or failed
 * compare-and-sets.
 */
const findUndecidedKeys = (chains: VersionChains): ReadonlySet<number> => {
  const { repeats } = chains
  const left = new Set<number>()
  for (let key = 0; key < repeats.length; key++) if (repeats[key] === 1) left.add(key)
  if (left.size === repeats.length) return left
  const blocks = new WriteBlocks(chains)
  for (const key of decideFailedCas(chains, blocks)) left.add(key)
  return left
}

const countKeys = ({ history, start, versions }: RegisterColumns): number => {
  if (versions.keys === 1) return Math.min(1, start.length)
  const seen = new Uint8Array(versions.keys)
  for (let op = 0; op < start.length; op++) seen[getKeyNumber(history, start[op]!)] = 1
  return countEqual(seen, 1)
}

const countEqual = (column: Int32Array | Uint8Array, wanted: number): number => {
  let found = 0
  for (let at = 0; at < column.length; at++) if (column[at] === wanted) found++
  return found
}
