/**
 * Times the isolation checkers on histories from `transaction-histories.ts`, to show that time grows linearly with
 * length, and how much anomalous histories cost. `npm run bench -- transactions [MAX]`, where MAX is the maximum number
 * of transactions (default 3,000,000).
 *
 * Each row runs in its own process, so that peak memory reflects one history. Times are CPU seconds, for the first
 * check and for the best of ten (of three for long histories). Rows with `file` first read the history from JSON lines.
 *
 * `Elle s` is Elle's time, recorded on a similar machine, in a warm JVM for up to 100,000 transactions. Where Elle gave
 * up, it is the time until then. Each row also times a baseline, which only converts the history into columns.
 */
import { mkdtempDisposableSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { unlimited } from '../checkers/core/checker.ts'
import { type History, HistoryBuilder } from '../checkers/core/history/history.ts'
import { buildTransactionColumns } from '../checkers/transactions/isolation/columns.ts'
import listAppend from '../checkers/transactions/list-append.ts'
import rwRegister from '../checkers/transactions/rw-register.ts'
import { readHistory } from '../results/formats/read.ts'
import { formatTable, measureCpu, measureCpuRounds, runInChildProcess, writeLines } from './measure.ts'
import { type DatabaseKind, simulateTransactions, type TransactionModel } from './transaction-histories.ts'

/**
 * Histories of at least this length are checked three times. Shorter ones are checked ten times to warm up the JIT,
 * because Elle's times are also from a warm JVM.
 */
const LONG_HISTORY = 1_000_000

interface Row {
  readonly name: string
  readonly database: DatabaseKind
  readonly model: TransactionModel
  readonly transactions: number
  readonly level?: string
  /** The sources from which version orders are inferred. */
  readonly sources?: readonly string[]
  readonly file?: true
  /** Elle's time, including parsing if `file` is set. */
  readonly elleSeconds?: number
}

const lengths = [10_000, 100_000, 1_000_000, 3_000_000]
/** Elle's recorded time in seconds for each entry of `lengths`. */
const elle: Readonly<Record<TransactionModel, readonly (number | undefined)[]>> = {
  'list-append': [0.53, 3.9, 74],
  'rw-register': [0.53, 3.1, 57.8],
}

const serializable = (model: TransactionModel): readonly Row[] =>
  lengths.map((transactions, at) => ({
    name: 'strict serializable',
    database: 'serializable',
    model,
    transactions,
    elleSeconds: elle[model][at]!,
  }))

const lists = (transactions: number, elleSeconds: Readonly<Record<string, number>>): Row[] =>
  [
    { name: 'snapshots', database: 'snapshot' as const },
    { name: 'snapshots, for SI', database: 'snapshot' as const, level: 'snapshot-isolation' },
    { name: 'no control', database: 'none' as const },
    { name: 'copies lag behind', database: 'lagging' as const },
    { name: 'giant component', database: 'stale' as const },
  ].map((row) => ({
    ...row,
    model: 'list-append',
    transactions,
    elleSeconds: elleSeconds[row.name]!,
  }))

const rows: readonly Row[] = [
  ...serializable('list-append'),
  {
    name: 'the same, file',
    database: 'serializable',
    model: 'list-append',
    file: true,
    transactions: 1_000_000,
    elleSeconds: 159,
  },
  ...serializable('rw-register'),
  {
    name: 'wfr-keys',
    database: 'serializable',
    model: 'rw-register',
    transactions: 1_000_000,
    sources: ['wfr-keys'],
  },
  ...[10_000, 100_000].map(
    (transactions, at): Row => ({
      name: 'linearizable-keys',
      database: 'serializable',
      model: 'rw-register',
      transactions,
      sources: ['linearizable-keys'],
      elleSeconds: [73][at]!,
    }),
  ),
  ...lists(10_000, { snapshots: 0.9, 'no control': 12.1, 'giant component': 3.4 }),
  ...lists(100_000, { snapshots: 9.4, 'snapshots, for SI': 7.6 }),
]

interface Measurement {
  readonly not: string
  readonly read: number
  readonly columns: number
  readonly first: number
  readonly best: number
  readonly megabytes: number
}

const headings = [
  'model',
  'history',
  'transactions',
  'weakest broken',
  'read s',
  'first s',
  'best s',
  'µs each',
  'Elle s',
  'Elle ÷',
  '÷ columns',
  'peak MB',
]

const main = (maxTransactions: number): void => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-transactions-'))
  const lines = rows
    .filter(({ transactions }) => transactions <= maxTransactions)
    .map((row) => formatRow(row, measureInChild(row, folder.path)))
  console.log(formatTable(headings, lines))
}

const formatRow = (
  { model, name, transactions, elleSeconds }: Row,
  { not, read, columns, first, best, megabytes }: Measurement,
): (string | number)[] => [
  model,
  name,
  transactions,
  not,
  read,
  first,
  best,
  (best / transactions) * 1e6,
  ...(elleSeconds === undefined ? ['', ''] : [elleSeconds, elleSeconds / (read + best)]),
  best / columns,
  Math.round(megabytes),
]

/** Measures one row in a child process, which runs this same file. */
const measureInChild = (row: Row, folder: string): Measurement => {
  const path = join(folder, 'history.jsonl')
  if (row.file === true) write(row, path)
  return runInChildProcess(import.meta.filename, 'measure', JSON.stringify({ row, path }))
}

const measure = (row: Row, path: string): Measurement => {
  const [read, history] = measureCpu(() => (row.file === true ? readHistory(path).history : simulated(row)))
  const { isolation } = row.model === 'list-append' ? listAppend : rwRegister
  const check = isolation.at(row.level ?? 'strict-serializable', row.sources ?? [])!
  const rounds = row.transactions < LONG_HISTORY ? 10 : 3
  const [first, verdict] = measureCpu(() => check(history, unlimited))
  const checks = measureCpuRounds(rounds - 1, () => check(history, unlimited))
  const columns = measureCpuRounds(rounds, () => buildTransactionColumns(history, row.model))
  return {
    not: String(verdict.stats?.not),
    read: row.file === true ? read : 0,
    columns: Math.min(...columns),
    first,
    best: Math.min(first, ...checks),
    megabytes: process.resourceUsage().maxRSS / 1e3,
  }
}

const simulated = ({ database, model, transactions }: Row): History => {
  const builder = new HistoryBuilder()
  simulateTransactions(database, model, transactions, (event) => builder.add(event))
  return builder.build()
}

const write = ({ database, model, transactions }: Row, path: string): void => {
  writeLines(path, (line) =>
    simulateTransactions(database, model, transactions, (event) => line(JSON.stringify(event))),
  )
  console.error(`${transactions} transactions: ${Math.round(statSync(path).size / 1e6)} MB`)
}

const [mode, input] = process.argv.slice(2)
if (mode === 'measure' && input !== undefined) {
  const { row, path } = JSON.parse(input) as { readonly row: Row; readonly path: string }
  console.log(JSON.stringify(measure(row, path)))
} else main(Number(process.argv[3] ?? 3_000_000))
