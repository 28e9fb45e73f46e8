/**
 * `npm run bench -- serve [RUNS]`: times `schism serve` and `schism show` on thousands of runs. Measures how long
 * listing the runs takes without an index, with an index on disk, and in a running server. The baseline reads every
 * run's files.
 *
 * All runs are copies of one recorded run. Results are medians of several rounds.
 */
import { mkdirSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { serve } from '../harness/commands/serve/server.ts'
import { RunIndex } from '../results/archive/index.ts'
import { readRunRow } from '../results/archive/row.ts'
import { files, INDEX_FILE, listRuns } from '../results/store.ts'
import { formatTable, median, startCpuClock } from './measure.ts'

const ROUNDS = 5

const main = async (): Promise<void> => {
  const [count = '10000'] = process.argv.slice(3)
  using store = mkdtempDisposableSync(join(tmpdir(), 'schism-serve-bench-'))
  generate(store.path, Number(count))
  const cold = await measure(() => {
    rmSync(join(store.path, INDEX_FILE), { force: true })
    new RunIndex(store.path).rows()
  })
  const warm = await measure(() => new RunIndex(store.path).rows())
  const open = new RunIndex(store.path)
  open.rows()
  const again = await measure(() => open.rows())
  const every = await measure(() => listRuns(store.path).map(({ folder }) => readRunRow(folder)))
  const first = await measure(() => fetchFirstTable(store.path))
  const row = (subject: string, { ms, cpuMs }: Timing) => [subject, ms, cpuMs, `${(every.cpuMs / cpuMs).toFixed(1)}×`]
  console.log(`${count} runs, medians of ${ROUNDS}; how many times less work than reading all files`)
  console.log(
    formatTable(
      ['', 'ms', 'cpu ms', 'ratio'],
      [
        row('all files of all runs', every),
        row('no index yet: read and index', cold),
        row('with the index', warm),
        row('while it serves', again),
        row('schism serve, start to first table', first),
      ],
    ),
  )
}

/** Wall-clock time and CPU time, in ms. */
interface Timing {
  readonly ms: number
  readonly cpuMs: number
}

const measure = async (subject: () => unknown): Promise<Timing> => {
  const rounds: Timing[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const [begun, cpuSeconds] = [performance.now(), startCpuClock()]
    await subject()
    rounds.push({ ms: performance.now() - begun, cpuMs: cpuSeconds() * 1000 })
  }
  return {
    ms: median(rounds.map(({ ms }) => ms)),
    cpuMs: median(rounds.map(({ cpuMs }) => cpuMs)),
  }
}

/** Starts a server and fetches the data for the page's first table. */
const fetchFirstTable = async (store: string): Promise<void> => {
  const index = new RunIndex(store)
  const budget = { timeoutMs: 60_000, memoryBytes: 1e9 }
  const at = { store, host: '127.0.0.1', port: 0, changes: 'refused' } as const
  const served = await serve({ ...at, index, budget, failed: console.error })
  const { origin, searchParams } = new URL(served.url)
  const cookie = `schism-${served.port}=${searchParams.get('token')}`
  const answer = await fetch(`${origin}/api/runs?sort=-p99&search=raft`, { headers: { cookie } })
  await answer.json()
  await served.close()
}

/** Fills the store with copies of a recorded run: the two files that the table needs, and an empty history. */
const generate = (store: string, runs: number): void => {
  const recorded = join(process.cwd(), 'corpus', 'histories', 'recorded', 'redis-sentinel-set')
  const [run, verdict] = [files.run, files.verdict].map((name) =>
    JSON.parse(readFileSync(join(recorded, name), 'utf8')),
  )
  for (let nth = 0; nth < runs; nth++) {
    const startedAt = new Date(Date.UTC(2026, 0, 1) + 60_000 * nth).toISOString()
    const system = ['raft', 'etcd', 'redis-sentinel'][nth % 3]!
    const id = `${startedAt.replaceAll(/[-:]|\..*/g, '')}-${system}-register-${nth}-0000`
    const folder = join(store, id)
    mkdirSync(folder)
    writeFileSync(join(folder, files.run), JSON.stringify({ ...run, id, startedAt, system }))
    writeFileSync(join(folder, files.verdict), JSON.stringify({ ...verdict, input: folder }))
    writeFileSync(join(folder, files.history), '')
  }
}

await main()
