/**
 * Checks a report of etcd's robustness tests (`tests/robustness/validate` in its repository). The report is valid if
 * one linearization of the requests explains every response, every read of a past revision and every watch.
 *
 * etcd's own check uses the servers' logs to learn which indeterminate requests took effect. This checker needs only
 * the clients' files, and searches for a consistent choice. Watches and reads of past revisions prune the search, and
 * usually leave just one choice. For example, if a put of "a" timed out and a watch reported it at revision 5, then
 * only orders in which that put creates revision 5 remain.
 *
 * Like any search for a linearization, it takes exponential time in the worst case.
 */

import type { Anomaly, CheckerPlugin, Limits, Verdict } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import type { Part } from '../../core/model.ts'
import { onlyIfBroken, type Rule, withRules } from '../../core/rule.ts'
import { watchRules } from '../../rules/messages.ts'
import { objectRules } from '../../rules/registers.ts'
import { successfulOperations } from '../../rules/situations.ts'
import { makeVerdict } from '../../shared/define-checker.ts'
import { checkLimits, runWithinLimits, withLimitFallback } from '../../shared/limits.ts'
import { minimize } from '../../shared/minimize.ts'
import { readOperations, restrictPart } from '../../shared/part.ts'
import { createProblem, createSearch, runSearch } from '../../strong-consistency/linearizable/problem.ts'
import { describeOperation } from './describe.ts'
import { createEtcdModel } from './model.ts'
import { type Contradiction, findObservers, findWatchAnomaly, type RevisionObserver } from './observers.ts'
import type { EtcdOperation } from './requests.ts'
import { EMPTY_STORE, type EtcdStore } from './store.ts'

type Operations = Part<EtcdOperation>
/** An anomaly whose `ops` are still indexes into the list of operations. `check` converts them to history indexes. */
type LocalAnomaly = Anomaly

const check = (history: History, limits: Limits): Verdict => {
  checkLimits(limits, 0)
  const { whole } = readOperations(
    history,
    createEtcdModel(() => true),
  )
  const watches = whole.ops.filter(({ f }) => f === 'watch').length
  const stats = { requests: whole.ops.length - watches, watches }
  const foundWithoutSearch = [...findWatchAnomalies(whole), ...findRevisionGoingBack(whole)]
  const startsEmpty = whole.ops.some(showsEmptyStart)
  const violations =
    foundWithoutSearch.length === 0 && startsEmpty ? findNonlinearizable(whole, limits) : foundWithoutSearch
  const anomalies = violations.map((violation) => ({
    ...violation,
    ops: violation.ops.map((op) => history.columns.index[whole.start[op]!]!).sort((a, b) => a - b),
  }))
  const isAnswered = whole.ops.some(({ response }) => response !== undefined)
  return makeVerdict(
    anomalies,
    [startsEmpty ? undefined : 'no response shows that the store was empty at the start (revision 1)'],
    stats,
    isAnswered ? undefined : 'no request was answered',
  )
}

/**
 * Whether a response proves that the store started empty. It does if it reports revision 1, or if its put created
 * revision 2.
 */
const showsEmptyStart = (op: EtcdOperation): boolean => {
  const { revision, failed } = op.response ?? {}
  if (revision !== EMPTY_STORE.revision + 1 || op.f !== 'txn') return revision === EMPTY_STORE.revision
  return op.transaction[failed ? 'failure' : 'success'].some(({ kind }) => kind === 'put')
}

/**
 * Checks each watch on its own, for example for duplicate events. Reports the first occurrence of each type of anomaly.
 */
const findWatchAnomalies = ({ ops }: Operations): LocalAnomaly[] => {
  const found = new Map<string, LocalAnomaly>()
  for (const [number, op] of ops.entries()) {
    const anomaly = op.f === 'watch' ? findWatchAnomaly(op.watch) : undefined
    if (anomaly !== undefined && !found.has(anomaly.type)) found.set(anomaly.type, { ...anomaly, ops: [number] })
  }
  return [...found.values()]
}

/**
 * Finds a response with a lower revision than an earlier response, which had arrived before the request began. The two
 * operations are the proof. This catches the most common violations, lost writes and stale reads, without a search.
 */
const findRevisionGoingBack = ({ ops, start, end, returns }: Operations): LocalAnomaly[] => {
  const revisionOf = (number: number): number => ops[number]?.response?.revision ?? 0
  let [newest, returned] = [-1, 0]
  for (const [number, op] of ops.entries()) {
    for (; returned < returns.length && end[returns[returned]!]! < start[number]!; returned++)
      if (revisionOf(returns[returned]!) > revisionOf(newest)) newest = returns[returned]!
    if (revisionOf(number) === 0 || revisionOf(number) >= revisionOf(newest)) continue
    const summary =
      `the revision went back: ${describeOperation(op)}, ` +
      `although this had completed before: ${describeOperation(ops[newest]!)}`
    return [{ type: 'nonlinearizable', summary, ops: [newest, number] }]
  }
  return []
}

/**
 * Searches for a linearization. If there is none, reports a violation with a minimal set of watches and past reads.
 * @throws LimitExceededError unless a violation has already been found
 */
const findNonlinearizable = (whole: Operations, limits: Limits): LocalAnomaly[] => {
  const observers = findObservers(whole.ops)
  let smallest = searchWith(whole, observers, limits)
  if (smallest.violation === undefined) return []
  const budget = 10_000 + 4 * smallest.configurations
  const violates = (some: readonly RevisionObserver[]): boolean => {
    const result = searchWith(whole, some, limits, budget)
    if (result.violation !== undefined) smallest = result
    return result.violation !== undefined
  }
  // If the requests alone are not linearizable, report that. Otherwise, minimize the set of observers.
  const explain = (): void => {
    if (!violates([])) minimize(observers, violates)
  }
  withLimitFallback(explain, () => {})
  return [smallest.violation]
}

/** Searches for a linearization of all requests that is consistent with these observers. @throws LimitExceededError */
const searchWith = (
  whole: Operations,
  observers: readonly RevisionObserver[],
  limits: Limits,
  budget?: number,
): { readonly violation?: LocalAnomaly; readonly configurations: number } => {
  const chosen = new Set(observers.map(({ number }) => number))
  const kept = [...whole.ops.keys()].filter((one) => whole.ops[one]!.f !== 'watch' || chosen.has(one))
  const part = restrictPart(whole, kept)
  const byRevision = new Map<number, readonly RevisionObserver[]>()
  /** The most recent acknowledged write that the search had to reject because a watch or a past read contradicts it. */
  let refused: { op: EtcdOperation; by: RevisionObserver; why: Contradiction } | undefined
  let reached = EMPTY_STORE.revision
  const allows = (before: EtcdStore, after: EtcdStore, op: EtcdOperation): boolean => {
    const { revision } = after
    if (!byRevision.has(revision))
      byRevision.set(
        revision,
        observers.filter(({ from, to }) => from <= revision && revision <= to),
      )
    for (const by of byRevision.get(revision)!) {
      const why = by.compare(before, after)
      if (why === undefined) continue
      if (op.response !== undefined && revision > reached) refused = { op, by, why }
      return false
    }
    if (revision > reached) [reached, refused] = [revision, undefined]
    return true
  }
  const search = createSearch(createProblem(part, createEtcdModel(allows)))
  const isViolated = runSearch(search, limits, budget) === 'violation'
  const { configurations } = search
  if (!isViolated) return { configurations }
  if (refused !== undefined) {
    const ops = [whole.ops.indexOf(refused.op), refused.by.number]
    return {
      violation: { type: refused.why.type, summary: refused.why.describe(), ops },
      configurations,
    }
  }
  const stuck = kept[part.returns[search.deepest]!]!
  return { violation: describeDeadEnd(whole, stuck, observers), configurations }
}

/** A proof lists at most this many watches and past reads. */
const MAX_OBSERVERS = 4

const describeDeadEnd = ({ ops }: Operations, stuck: number, observers: readonly RevisionObserver[]): LocalAnomaly => {
  const others = observers.map(({ number }) => number).filter((number) => number !== stuck)
  const named = others.length <= MAX_OBSERVERS ? others : []
  const together =
    others.length === 0
      ? ''
      : `, together with ${named.map((one) => describeOperation(ops[one]!)).join(' and ') || 'the watches and the reads of past revisions'}`
  return {
    type: observers.length === 0 ? 'nonlinearizable' : 'inconsistent-revisions',
    summary: `no order of the requests, with or without those that got no response, explains ${describeOperation(ops[stuck]!)}${together}`,
    ops: [stuck, ...named],
  }
}

/** One search explains requests and watches together, so the rules of watches only name what it finds. */
const rules: readonly Rule[] = [
  ...Object.values(watchRules).map(onlyIfBroken),
  { ...objectRules.linearizable, situation: successfulOperations },
]

export default {
  summary: "a report of etcd's robustness tests: linearizable requests, past revisions and watches",
  check: withRules(rules, (history, limits) => runWithinLimits('etcd-report', () => check(history, limits))),
} satisfies CheckerPlugin
