/**
 * Times the complete (search-based) isolation checker on register transactions. The histories are valid, have lagging
 * reads, or contain a violation whose proof needs a four-way case split. Each row runs in its own process. Times are
 * CPU seconds, excluding loading, for the first check and for the best of four.
 *
 * `npm run bench -- complete-isolation [MAX] [PEER]`. MAX is the maximum number of transactions (default 1,000,000).
 * PEER is another checker to compare with, on up to 100,000 transactions: a module that exports
 * `transactionsOf(events)` and `decide(transactions, level)`, which returns `{ holds }`.
 */
import { resolve } from 'node:path'
import { unlimited } from '../checkers/core/checker.ts'
import { type EventInput, HistoryBuilder } from '../checkers/core/history/history.ts'
import {
  CYCLE_IN_EVERY_VERSION_ORDER,
  type DatabaseOptions,
  generateDatabaseEvents,
  runDatabase,
} from '../checkers/testing/databases.ts'
import { createRwRegisterChecker } from '../checkers/transactions/rw-register.ts'
import { formatTable, measureCpu, measureCpuRounds, runInChildProcess } from './measure.ts'

interface Row {
  readonly name: string
  readonly level: string
  readonly database: DatabaseOptions
}

interface Measurement {
  readonly valid: unknown
  readonly first: number
  readonly best: number
  readonly megabytes: number
}

interface Peer {
  transactionsOf(events: readonly EventInput[]): unknown
  decide(transactions: unknown, level: string): { readonly holds: boolean | undefined }
}

const PEER_MAX_TRANSACTIONS = 100_000

const kinds: readonly (readonly [name: string, level: string, Partial<DatabaseOptions>])[] = [
  ['valid', 'strict-serializable', {}],
  ['valid', 'strong-snapshot-isolation', { snapshots: true }],
  ['valid', 'serializable', {}],
  ['valid', 'snapshot-isolation', { snapshots: true }],
  ['four cases', 'serializable', { planted: CYCLE_IN_EVERY_VERSION_ORDER }],
  ['four cases', 'snapshot-isolation', { snapshots: true, planted: CYCLE_IN_EVERY_VERSION_ORDER }],
  ['reads lag', 'strong-session-serializable', { lag: 20 }],
]

const rows: readonly Row[] = kinds.flatMap(([name, level, more]) =>
  [10_000, 100_000, ...(/^(strict|strong-snap)/.test(level) ? [1_000_000] : [])].map((transactions) => ({
    name,
    level,
    database: { seed: 1, transactions, keys: Math.min(transactions / 100, 1000), ...more },
  })),
)

const measure = async ({ level, database }: Row, peerPath?: string): Promise<Measurement> => {
  const check = peerPath === undefined ? prepareOwn(level, database) : await preparePeer(level, database, peerPath)
  const [first, valid] = measureCpu(check)
  const megabytes = process.resourceUsage().maxRSS / 1e3
  return { valid, first, best: Math.min(first, ...measureCpuRounds(3, check)), megabytes }
}

const prepareOwn = (level: string, database: DatabaseOptions): (() => unknown) => {
  const builder = new HistoryBuilder()
  runDatabase(database, (event) => builder.add(event))
  const history = builder.build()
  return () => createRwRegisterChecker(level)(history, unlimited).valid
}

const preparePeer = async (level: string, database: DatabaseOptions, path: string): Promise<() => unknown> => {
  const peer: Peer = await import(resolve(path))
  const transactions = peer.transactionsOf(generateDatabaseEvents(database))
  return () => peer.decide(transactions, level).holds
}

const main = (maxTransactions: number, peer: string | undefined): void => {
  const measureInChild = (row: Row, path?: string): Measurement =>
    runInChildProcess(import.meta.filename, 'measure', JSON.stringify({ row, path }))
  const lines = rows
    .filter(({ database }) => database.transactions <= maxTransactions)
    .map((row) => {
      const { transactions } = row.database
      const { valid, first, best, megabytes } = measureInChild(row)
      const other = peer === undefined || transactions > PEER_MAX_TRANSACTIONS ? undefined : measureInChild(row, peer)
      if (other?.valid === !valid) throw new Error(`the peer disagrees on ${JSON.stringify(row)}`)
      const ownCells = [String(valid), first, best, (best / transactions) * 1e6, Math.round(megabytes)]
      const compared = other === undefined ? ['', ''] : [other.first / first, other.best / best]
      return [row.name, row.level, transactions, ...ownCells, ...compared]
    })
  const headings = [
    'history',
    'level',
    'transactions',
    'valid',
    'first s',
    'best s',
    'µs each',
    'peak MB',
    'peer ÷ first',
    'peer ÷ best',
  ]
  console.log(formatTable(headings, lines))
}

const [mode, input, peer] = process.argv.slice(2)
if (mode === 'measure') {
  const { row, path } = JSON.parse(input!) as { readonly row: Row; readonly path?: string }
  console.log(JSON.stringify(await measure(row, path)))
} else main(Number(input ?? 1_000_000), peer)
