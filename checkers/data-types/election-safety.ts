/**
 * Election safety: at most one leader in a term (Ongaro and Ousterhout, "In Search of an Understandable
 * Consensus Algorithm", 2014, figure 3). Ballots of Paxos and views of Viewstamped Replication are terms, too.
 *
 * Leaders are observed in `observe` events of the nemesis with `{"kind": "leader", "term": 3, "leader": "n1"}`,
 * and in client operations of any `f` that complete ok with `{"term": 3, "leader": "n1"}` or a list of such. A
 * null leader is unknown. Late observations count too, because the leader of a term never changes.
 *
 * `two-leaders`: two observations name different leaders of one term. Each key, such as a shard, has terms of
 * its own. O(n).
 */

import type { Anomaly, Checker, CheckerPlugin } from '../core/checker.ts'
import { type History, INVOKE, NEMESIS, OK } from '../core/history/history.ts'
import { type Primitive, primitive, show } from '../core/model.ts'
import { withRules } from '../core/rule.ts'
import { electionRules } from '../rules/invariants.ts'
import { defineChecker, makeVerdict } from '../shared/define-checker.ts'
import { abbreviateList, makeAnomaly, pluralize } from '../shared/format.ts'

export const electionSafetyChecker: Checker = withRules(
  [electionRules['two-leaders']],
  defineChecker('election-safety', (history, meter) => {
    const { type, process, value, partner, key } = history.columns
    const leaders = new Map<string, Leader>()
    const splits = new Map<string, TwoLeaders>()
    let observed = 0
    for (let position = 0; position < history.length; position++) {
      meter.step()
      const isObservation = process[position] === NEMESIS ? type[position] !== INVOKE : type[position] === OK
      if (!isObservation) continue
      const start = process[position] === NEMESIS ? position : partner[position]!
      for (const { term, leader } of readLeaders(value.at(position))) {
        observed++
        const termKey = `${key[start]} ${show(primitive(term))}`
        const other = { name: primitive(leader), position: start }
        const one = leaders.get(termKey)
        if (one === undefined) leaders.set(termKey, other)
        else if (one.name !== other.name && !splits.has(termKey))
          splits.set(termKey, { term: show(primitive(term)), one, other })
      }
      meter.bytes = leaders.size * 200
    }
    const stats = { observed, terms: leaders.size, twoLeaders: splits.size }
    return makeVerdict(
      [formatTwoLeaders(history, [...splits.values()])],
      [],
      stats,
      observed === 0 ? 'no leader of a term was observed' : undefined,
    )
  }),
)

/** An observed leader, and the position of the observation. */
interface Leader {
  readonly name: Primitive
  readonly position: number
}

interface TwoLeaders {
  readonly term: string
  readonly one: Leader
  readonly other: Leader
}

const readLeaders = (value: unknown): readonly { readonly term: unknown; readonly leader: unknown }[] =>
  [value].flat().flatMap((one) => {
    if (typeof one !== 'object' || one === null) return []
    const { term, leader } = one as { readonly term?: unknown; readonly leader?: unknown }
    const known = term !== undefined && term !== null && leader !== undefined && leader !== null
    return known ? [{ term, leader }] : []
  })

const formatTwoLeaders = (history: History, splits: readonly TwoLeaders[]): Anomaly | undefined => {
  const [example] = splits
  if (example === undefined) return undefined
  const { term, one, other } = example
  const observations = [one, other].map(
    ({ name, position }) => `${formatObserver(history, position)} saw ${show(name)} lead`,
  )
  const terms = splits.map((split) => split.term)
  const summary =
    `${pluralize(terms.length, 'term')} had two leaders: ${abbreviateList(terms)}; ` +
    `in term ${term} ${observations.join(', and ')}`
  return makeAnomaly(history, 'two-leaders', summary, [one.position, other.position], terms)
}

const formatObserver = (history: History, position: number): string => {
  const process = history.columns.process[position]!
  const node = history.nodeName(position)
  const name = process === NEMESIS ? 'the observer' : `process ${process}`
  return `${name}${node === undefined ? '' : ` at ${node}`} (asking at ${history.moment(position)})`
}

export default {
  summary: 'a term has at most one leader',
  check: electionSafetyChecker,
} satisfies CheckerPlugin
