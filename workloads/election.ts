/**
 * Clients repeatedly ask their node for the current leader and term. A term has at most one leader, so no two replies
 * may name different leaders for the same term, however stale they are. Nodes may be in different terms, but after the
 * last fault they must agree on a term and its leader. Ballots, views and epochs count as terms. The system must be
 * able to report its leader.
 */

import { withRules } from '../checkers/core/rule.ts'
import { electionSafetyChecker } from '../checkers/data-types/election-safety.ts'
import { electionRules } from '../checkers/rules/invariants.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { defineChecker, makeVerdict } from '../checkers/shared/define-checker.ts'
import { type Anomaly, type Checker, defineWorkload, type ElectionCall } from '../harness/index.ts'
import { milliseconds, repeat, untilAgreed } from '../harness/run/generators/index.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { type FinalRead, listFinalReads } from './shared/settling.ts'

const ask: ElectionCall = { f: 'leader', value: null }

export default defineWorkload({
  summary: 'leader election: does each term have at most one leader?',
  client: 'leader',
  safe: ['leader'],
  promises: promiseLevelsByWorkload.invariant,
  options: {
    settle: {
      ...settleTimeOption,
      summary: 'time for all nodes to agree on a leader at the end',
    },
  },
  plan: ({ options: { settle: settleMs } }) => ({
    generator: repeat(ask),
    // Ever new terms are no progress.
    final: untilAgreed({ reads: [ask], seen: nameLeader, withinNs: milliseconds(settleMs), isLateWrong: true }),
    checkers: {
      'election-safety': electionSafetyChecker,
      'leader-agreement': createAgreementChecker(settleMs),
      stats: createStatsChecker({ needs: ['leader'] }),
    },
  }),
})

/** Returns undefined if the node knows no leader. */
const nameLeader = (value: ElectionCall['value']): string | undefined =>
  value?.leader == null ? undefined : `${value.leader} in term ${value.term}`

type Answer = FinalRead<ElectionCall>

/** Returns an answer that names no leader, or two that differ; otherwise none. */
const findDisagreement = (answers: readonly Answer[]): readonly Answer[] => {
  const leaderless = answers.find(({ value }) => nameLeader(value) === undefined)
  if (leaderless !== undefined) return [leaderless]
  const other = answers.find(({ value }) => nameLeader(value) !== nameLeader(answers[0]!.value))
  return other === undefined ? [] : [answers[0]!, other]
}

/** Compares the last answer that each client got. */
const createAgreementChecker = (settleMs: number): Checker<ElectionCall> =>
  withRules(
    [electionRules['no-agreed-leader']],
    defineChecker('leader-agreement', (history) => {
      const all = listFinalReads(history as Parameters<Checker<ElectionCall>>[0], () => true, settleMs)
      const last = [...new Map(all.map((one) => [one.invoke.process, one])).values()]
      const proof = findDisagreement(last.filter(({ isSettled }) => isSettled))
      const reason = 'the nodes agree on no leader, but not all answered after the settling time'
      return makeVerdict(
        [proof.length > 0 ? describe(proof, settleMs) : undefined],
        [findDisagreement(last).length > 0 ? reason : undefined],
        { answers: all.length },
        undefined,
      )
    }),
  )

const describe = (proof: readonly Answer[], settleMs: number): Anomaly => {
  const answers = proof.map(({ invoke, value }) => `${invoke.node} names ${nameLeader(value) ?? 'no leader'}`)
  return {
    type: 'no-agreed-leader',
    summary: `${settleMs} ms after the recovery, ${answers.join(', and ')}`,
    ops: proof.map(({ invoke }) => invoke.index).toSorted((a, b) => a - b),
  }
}
