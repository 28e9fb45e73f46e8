/**
 * Times the weak isolation checkers on generated, causally consistent histories:
 * `npm run bench -- weak-isolation [MAX]`, where MAX is the maximum number of transactions (default 3,000,000).
 *
 * The comparison is with AWDIT (Rust), which needed 7 GB to check causal consistency of a million transactions of 8
 * operations in 50 sessions. AWDIT's read committed corresponds to our monotonic atomic view with session order. The
 * baseline in the same run only converts the history into columns.
 *
 * `cpu s` is the lowest CPU time of up to three rounds in a warm process, excluding loading. `MB` is the peak memory of
 * the whole process, including the history, sampled whenever the checker polls its limits.
 */
import { type Limits, unlimited } from '../checkers/core/checker.ts'
import { type History, HistoryBuilder } from '../checkers/core/history/history.ts'
import { ResourceMeter } from '../checkers/shared/limits.ts'
import { buildTransactionColumns } from '../checkers/transactions/isolation/columns.ts'
import type { WeakLevel } from '../checkers/transactions/isolation/weak/dependencies.ts'
import { searchWeakLevel } from '../checkers/transactions/isolation/weak/search.ts'
import { createRandom } from './histories.ts'
import { formatTable, measureCpu } from './measure.ts'

const rounds = 3
/** No further round starts once this much CPU time is spent. */
const budgetSeconds = 6
const OPERATIONS = 8
const SESSIONS = 50
const KEYS = 10_000

const levels: Readonly<Record<string, WeakLevel>> = {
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
  'transactions',
  'history',
  'level',
  'verdict',
  'cpu s',
  'µs each',
  'AWDIT s',
  'AWDIT ÷',
  '÷ columns',
  'MB',
]

const main = (): void => {
  const maxTransactions = Number(process.argv[3] ?? 3_000_000)
  for (const size of [10_000, 100_000, 1_000_000, 3_000_000].filter((one) => one <= maxTransactions))
    for (const kind of Object.keys(kinds) as Kind[])
      console.log(`${formatTable(headings, measureLevels(size, kind))}\n`)
}

const measureLevels = (size: number, kind: Kind): (string | number)[][] => {
  const history = generateHistory(size, kind)
  const columns = measure(() => String(buildTransactionColumns(history, 'rw-register').size))
  const row = (name: string, { seconds, megabytes, result }: Measurement, peer?: number) => [
    size,
    kind,
    name,
    result,
    seconds,
    (seconds / size) * 1e6,
    ...(peer === undefined ? ['', ''] : [peer, peer / seconds]),
    seconds / columns.seconds,
    Math.round(megabytes),
  ]
  return [
    row('columns alone', columns),
    ...Object.entries(levels).map(([name, level], at) => {
      const measured = measure((limits) => {
        const transactions = buildTransactionColumns(history, 'rw-register')
        const { total } = searchWeakLevel(transactions, level, new ResourceMeter(limits))
        return total === 0 ? 'valid' : `${total} violations`
      })
      return row(name, measured, awdit[size]?.[at])
    }),
  ]
}

interface Measurement {
  readonly seconds: number
  readonly megabytes: number
  readonly result: string
}

const measure = (work: (limits: Limits) => string): Measurement => {
  let min = Number.POSITIVE_INFINITY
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
  for (let round = 0; round < rounds && spent < budgetSeconds; round++) {
    globalThis.gc?.()
    const [seconds, found] = measureCpu(() => work(limits))
    result = found
    min = Math.min(min, seconds)
    spent += seconds
  }
  return { seconds: min, megabytes: highest / 1e6, result }
}

/**
 * Simulates one replica per session. Each replica applies a shared log of transactions with a lag below `lag`, and
 * applies its own session's transactions immediately. The write that is latest in the log wins. Half of the operations
 * are writes.
 */
const generateHistory = (size: number, kind: Kind): History => {
  const { lag } = kinds[kind]
  const toValue = createValueMapper(size, kind)
  const randomBelow = createRandom(7)
  /**
   * The keys that each transaction wrote. Writes are numbered: write n (from 1) of transaction t has position
   * `t * OPERATIONS + n`.
   */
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
    const process = randomBelow(SESSIONS)
    const until = transaction - randomBelow(lag)
    for (; applied[process]! < until; applied[process]!++) apply(process, applied[process]!)
    const invoked: [string, number, number | null][] = []
    const done: [string, number, number | null][] = []
    const writtenKeys: number[] = []
    const used = new Set<number>()
    while (done.length < OPERATIONS) {
      const key = randomBelow(KEYS)
      if (used.has(key)) continue
      used.add(key)
      if (randomBelow(2) === 0) {
        const value = transaction * OPERATIONS + writtenKeys.push(key)
        const written = toValue(value, key)
        invoked.push(['w', key, written])
        done.push(['w', key, written])
      } else {
        const held = state[process]![key]!
        invoked.push(['r', key, null])
        done.push(['r', key, held === 0 ? null : toValue(held, key)])
      }
    }
    log.push(writtenKeys)
    apply(process, transaction)
    builder.add({ process, type: 'invoke', f: 'txn', value: invoked })
    builder.add({ process, type: 'ok', f: 'txn', value: done })
    // Free the log entries that every replica has applied.
    if (transaction % 4096 === 0) freeAppliedEntries(log, applied)
  }
  return builder.build()
}

/** Returns a function that maps a write's position in the log to the value that appears in the history. */
const createValueMapper = (size: number, kind: Kind): ((position: number, key: number) => number) => {
  const { values } = kinds[kind]
  if (values === 'counted') return (position) => position
  // Scramble the position with a multiplicative hash. Positions are small enough that the top 30 bits stay unique.
  if (values === 'drawn') return (position) => Math.imul(position, 0x9e3779b1) >>> 2
  const counted = new Int32Array(KEYS)
  const known = new Int32Array(size * OPERATIONS + 1)
  return (position, key) => {
    if (known[position] === 0) known[position] = ++counted[key]!
    return known[position]!
  }
}

const freeAppliedEntries = (log: number[][], applied: Int32Array): void => {
  const min = applied.reduce((a, b) => Math.min(a, b))
  for (let at = min - 1; at >= 0 && log[at]!.length > 0; at--) log[at] = []
}

main()
