/**
 * A level of isolation as a problem of order. The moments are the commits, under snapshots also the snapshots.
 * Some pairs of moments are certain; of others one of two must hold: a writer of a key that was read came before
 * the version that was read, or after the read. Under snapshots one of two writers of a key committed before the
 * other began.
 */
import { OK } from '../../../core/history/history.ts'
import { PASS, PROCESS, REALTIME, WR, WW } from '../../../shared/relations.ts'
import type { Implied } from '../../../weak-consistency/causality/implied.ts'
import { INITIAL } from '../../../weak-consistency/causality/session-history.ts'
import type { Dependencies } from '../weak/dependencies.ts'

/** What a transaction sees, and what writers of one key must have seen of each other (Cerone et al., CONCUR 2015). */
export type View = 'parallel' | 'prefix' | 'snapshot' | 'serializable'

/** The orders that count beside what was read. */
export type Given = 'nothing' | 'session' | 'realtime'

export interface Level {
  readonly view: View
  readonly given: Given
}

export interface Pair {
  readonly from: number
  readonly to: number
  /** WW, WR, PROCESS or REALTIME. */
  readonly relation: number
}

/** One of two pairs must hold. */
export interface Choice {
  /** Undefined where it cannot hold: nothing comes before the initial state. */
  readonly first: readonly [number, number] | undefined
  readonly second: readonly [number, number]
  /** The reader where the second pair is a read before a write; then, of a partial order, it means only that the write was not seen. */
  readonly read: number | undefined
}

export interface Problem {
  readonly moments: number
  /** The transaction of a moment. */
  readonly of: (moment: number) => number
  readonly pairs: readonly Pair[]
  readonly choices: readonly Choice[]
  /** Whether moments may stay without an order: then each snapshot is a set, not a moment. */
  readonly partial: boolean
}

/** O(reads · writers of their keys) and, in real time, O(transactions²) */
export const problemOf = (
  dependencies: Dependencies,
  versions: Implied,
  { view, given }: Level,
): Problem => {
  const { transactions, happened, firstRead, read, source, firstWrite, write } = dependencies
  const all = Array.from(transactions.first.keys()).filter((one) => happened[one] === 1)
  const number = new Map(all.map((one, place) => [one, place]))
  const width = view === 'prefix' || view === 'snapshot' ? 2 : 1
  const begin = (one: number): number => number.get(one)! * width
  const end = (one: number): number => begin(one) + width - 1
  const pairs: Pair[] =
    width === 1 ? [] : all.map((one) => ({ from: begin(one), to: end(one), relation: PASS }))
  const follow = (from: number, to: number, relation: number): void => {
    const isSeen = relation !== WW || view !== 'prefix'
    pairs.push({ from: end(from), to: isSeen ? begin(to) : end(to), relation })
  }
  for (let at = 0; at < versions.length; at++) follow(versions.from[at]!, versions.to[at]!, WW)
  if (given !== 'nothing') eachGiven(dependencies, all, given, follow)
  const writers = Array.from({ length: transactions.keys }, (): number[] => [])
  for (const one of all)
    for (let at = firstWrite[one]!; at < firstWrite[one + 1]!; at++)
      writers[transactions.key[write[at]!]!]!.push(one)
  const choices: Choice[] = []
  for (const one of all)
    for (let at = firstRead[one]!; at < firstRead[one + 1]!; at++) {
      const from = source[at]!
      if (from !== INITIAL) follow(from, one, WR)
      for (const other of writers[transactions.key[read[at]!]!]!) {
        if (other === from || other === one) continue
        choices.push({
          first: from === INITIAL ? undefined : [end(other), end(from)],
          second: [begin(one), end(other)],
          read: at,
        })
      }
    }
  if (view === 'parallel' || view === 'snapshot')
    for (const own of writers)
      own.forEach((one, place) => {
        for (const other of own.slice(place + 1))
          choices.push({
            first: [end(one), begin(other)],
            second: [end(other), begin(one)],
            read: undefined,
          })
      })
  const of = (moment: number): number => all[Math.floor(moment / width)]!
  return { moments: all.length * width, of, pairs, choices, partial: view === 'parallel' }
}

/**
 * Calls a function with each transaction and those that it follows next, in its session or in real time: what had ended before one
 * of those began comes before it anyway.
 */
const eachGiven = (
  { transactions: { process, outcome, completed, invoked } }: Dependencies,
  all: readonly number[],
  given: Given,
  visit: (from: number, to: number, relation: number) => void,
): void => {
  for (const [place, to] of all.entries()) {
    let latest = -1
    for (let before = place - 1; before >= 0; before--) {
      const from = all[before]!
      const isSame = process[from] === process[to]
      if (given === 'session' && !isSame) continue
      if (outcome[from] !== OK || completed[from]! > invoked[to]! || completed[from]! < latest)
        continue
      visit(from, to, isSame ? PROCESS : REALTIME)
      if (given === 'session') break
      latest = Math.max(latest, invoked[from]!)
    }
  }
}
