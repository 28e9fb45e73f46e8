/**
 * Times the weak isolation checkers on generated, causally consistent histories: `npm run bench -- weak-isolation [MOST]`,
 * where MOST is the maximum number of transactions (default 3,000,000).
 *
 * The comparison is with AWDIT (Rust), which needed 7 GB to check causal consistency of a million transactions of 8
 * operations in 50 sessions. AWDIT's read committed corresponds to our monotonic atomic view with session order. The
 * baseline in the same run only converts the history into columns.
 *
 * `cpu s` is the lowest CPU time of up to three rounds in a warm process, excluding loading. `MB` is the peak memory of the
 * whole process, including the history, sampled whenever the checker polls its limits.
 */
import { type Limits, unlimited } from '../checkers/core/checker.ts'
import { type History, HistoryBuilder } from '../checkers/core/history/history.ts'
import { Meter } from '../checkers/shared/limits.ts'
import { transactionsOf } from '../checkers/transactions/isolation/columns.ts'
import type { Level } from '../checkers/transactions/isolation/weak/dependencies.ts'
import { search } from '../checkers/transactions/isolation/weak/search.ts'
import { randomOf } from './histories.ts'
import { table, timed } from './measure.ts'

const rounds = 3
/** No further round starts once this much CPU time is spent. */
const patienceSeconds = 6
const OPERATIONS = 8
const SESSIONS = 50
const KEYS = 10_000

const levels: Readonly<Record<string, Level>> = {
  'monotonic atomic view': { view: 'monotonic-atomic-view', sessions: true },
  'read atomic': { view: 'read-atomic', sessions: true },
  causal: { view: 'causal', sessions: true },
}

/** AWDIT's times in seconds, by number of transactions, in the order of `levels`. */
const awdit: Readonly<Record<number, readonly number[]>> = {
  100000: [0.322, 0.511, 3.204],
  1000000: [4.6, 6.7, 41],
}

/** How far replicas lag behind, and how clients choose values. */
const kinds = {
  'one store': { lag: 1, values: 'counted' },
  'late replicas': { lag: 200, values: 'counted' },
  'each key counted': { lag: 200, values: 'by key' },
  'values drawn': { lag: 200, values: 'drawn' },
} as const
type Kind = keyof typeof kinds

const headings = [
  ...['transactions', 'history', 'level', 'verdict', 'cpu s', 'µs each'],
  ...['AWDIT s', 'AWDIT ÷', '÷ columns', 'MB'],
]

const main = (): void => {
  const most = Number(process.argv[3] ?? 3_000_000)
  for (const size of [10_000, 100_000, 1_000_000, 3_000_000].filter((one) => one <= most))
    for (const kind of Object.keys(kinds) as Kind[])
      console.log(`${table(headings, judged(size, kind))}\n`)
}

const judged = (size: number, kind: Kind): (string | number)[][] => {
  const history = replicated(size, kind)
  const columns = measure(() => String(transactionsOf(history, 'rw-register').size))
  const row = (name: string, { seconds, megabytes, result }: Measured, peer?: number) => [
    ...[size, kind, name, result, seconds, (seconds / size) * 1e6],
    ...(peer === undefined ? ['', ''] : [peer, peer / seconds]),
    ...[seconds / columns.seconds, Math.round(megabytes)],
  ]
  return [
    row('columns alone', columns),
    ...Object.entries(levels).map(([name, level], at) => {
      const measured = measure((limits) => {
        const transactions = transactionsOf(history, 'rw-register')
        const { total } = search(transactions, level, new Meter(limits))
        return total === 0 ? 'valid' : `${total} violations`
      })
      return row(name, measured, awdit[size]?.[at])
    }),
  ]
}

interface Measured {
  readonly seconds: number
  readonly megabytes: number
  readonly result: string
}

const measure = (work: (limits: Limits) => string): Measured => {
  let least = Number.POSITIVE_INFINITY
  let highest = 0
  const limits: Limits = {
    ...unlimited,
    exceeded: () => {
      highest = Math.max(highest, process.memoryUsage.rss())
      return undefined
    },
  }
  let result = ''
  let spent = 0
  for (let round = 0; round < rounds && spent < patienceSeconds; round++) {
    globalThis.gc?.()
    const [seconds, found] = timed(() => work(limits))
    result = found
    least = Math.min(least, seconds)
    spent += seconds
  }
  return { seconds: least, megabytes: highest / 1e6, result }
}

/**
 * Simulates one replica per session. Each replica applies a shared log of transactions with a lag below `lag`, and applies
 * its own session's transactions immediately. The write that is latest in the log wins. Half of the operations are writes.
 */
const replicated = (size: number, kind: Kind): History => {
  const { lag } = kinds[kind]
  const named = naming(size, kind)
  const below = randomOf(7)
  /** The keys that each transaction wrote. The nth write (from 1) of transaction t has the position `t * OPERATIONS + n`. */
  const log: number[][] = []
  const applied = new Int32Array(SESSIONS)
  const state = Array.from({ length: SESSIONS }, () => new Int32Array(KEYS))
  const apply = (session: number, transaction: number): void => {
    const replica = state[session]!
    for (const [at, key] of log[transaction]!.entries())
      replica[key] = Math.max(replica[key]!, transaction * OPERATIONS + at + 1)
  }
  const builder = new HistoryBuilder()
  for (let transaction = 0; transaction < size; transaction++) {
    const process = below(SESSIONS)
    const until = transaction - below(lag)
    for (; applied[process]! < until; applied[process]!++) apply(process, applied[process]!)
    const asked: [string, number, number | null][] = []
    const done: [string, number, number | null][] = []
    const own: number[] = []
    const used = new Set<number>()
    while (done.length < OPERATIONS) {
      const key = below(KEYS)
      if (used.has(key)) continue
      used.add(key)
      if (below(2) === 0) {
        const value = transaction * OPERATIONS + own.push(key)
        const written = named(value, key)
        asked.push(['w', key, written])
        done.push(['w', key, written])
      } else {
        const held = state[process]![key]!
        asked.push(['r', key, null])
        done.push(['r', key, held === 0 ? null : named(held, key)])
      }
    }
    log.push(own)
    apply(process, transaction)
    builder.add({ process, type: 'invoke', f: 'txn', value: asked })
    builder.add({ process, type: 'ok', f: 'txn', value: done })
    // Free the log entries that every replica has applied.
    if (transaction % 4096 === 0) forget(log, applied)
  }
  return builder.build()
}

/** Returns a function that maps a write's position in the log to the value that appears in the history. */
const naming = (size: number, kind: Kind): ((place: number, key: number) => number) => {
  const { values } = kinds[kind]
  if (values === 'counted') return (place) => place
  // There are few enough positions that the products stay distinct in their top 30 bits.
  if (values === 'drawn') return (place) => Math.imul(place, 0x9e3779b1) >>> 2
  const counted = new Int32Array(KEYS)
  const known = new Int32Array(size * OPERATIONS + 1)
  return (place, key) => {
    if (known[place] === 0) known[place] = ++counted[key]!
    return known[place]!
  }
}

const forget = (log: number[][], applied: Int32Array): void => {
  const least = applied.reduce((a, b) => Math.min(a, b))
  for (let at = least - 1; at >= 0 && log[at]!.length > 0; at--) log[at] = []
}

main()
