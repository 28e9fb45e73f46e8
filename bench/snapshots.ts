/**
 * Benchmarks snapshots. It compares the processor time of a branch of DBOS with that of a run from the start. Then it
 * saves and restores ten systems at ten random instants each, in the middle of faults, and compares their histories
 * with those of plain runs. Another instant replaces each one that is refused, or at which nothing has happened since
 * the last snapshot. Arguments choose parts: `branch`, or names of systems. Needs Docker.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Journal, type SharingCounts } from '../harness/backends/virtual-time/journal.ts'
import { random } from '../harness/base/random.ts'
import { withTempFolder } from '../harness/base/temp-folder.ts'
import { describeResult } from '../harness/executor/executor.ts'
import type { Job } from '../harness/executor/job.ts'
import { type JobContext, JobRunner } from '../harness/executor/job-runner.ts'
import { DEFAULT_CHECK_LIMITS } from '../harness/judge/limits.ts'
import type { RunSpec } from '../results/contracts/run.ts'
import { formatTable } from './measure.ts'

const TICKS_PER_SECOND = 100
const BRANCHES = 20
const PLAIN_RUNS = 2
const SNAPSHOTS = 10
const MAX_INSTANTS = 20

const SYSTEMS: Readonly<Record<string, Partial<RunSpec> & { runtime: string }>> = {
  etcd: { runtime: 'Go', nodes: 3 },
  nats: { runtime: 'Go' },
  'redis-sentinel': { runtime: 'C' },
  postgres: { runtime: 'C' },
  mariadb: { runtime: 'C++' },
  tarantool: { runtime: 'LuaJIT' },
  garage: { runtime: 'Rust' },
  'pg-boss': { runtime: 'Node' },
  zookeeper: { runtime: 'JVM', nodes: 3 },
  rabbitmq: { runtime: 'Erlang', nodes: 3 },
}

const EPISODES = [
  { at: 0.5, for: 1, fault: 'pause', plan: { targets: 'one' } },
  { at: 2, for: 1, fault: 'kill', plan: { targets: 'one' } },
]

/** The processor time of a process and all its descendants, living or ended. Kept supervisors have not ended yet. */
const readCpuS = (pid: number | string = process.pid): number => {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)!.split(' ')
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []
  const own = fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / TICKS_PER_SECOND
  return children.reduce((sum, child) => sum + readCpuS(child), own)
}

const DEFAULTS: Partial<RunSpec> = {
  backend: 'virtual-time',
  seed: 1,
  rate: 20,
  options: {},
  faults: [],
  concurrency: 2,
  lenientFaults: true,
}

/** The runner plans the rest. */
const toSpec = (fields: object): RunSpec => ({ ...DEFAULTS, ...fields }) as RunSpec

type Run = (job: Job, more?: Partial<JobContext>) => Promise<readonly string[]>

/** `work` gets a function that runs a job, and returns the lines of its history. */
const withRunner = <T>(work: (run: Run, journal: Journal) => Promise<T>): Promise<T> =>
  withTempFolder(async (store) => {
    const runner = new JobRunner()
    const context = { store, limits: DEFAULT_CHECK_LIMITS, signal: new AbortController().signal }
    const run: Run = async (job, more) => {
      const result = await runner.run(job, { ...context, ...more })
      if (result.verdict.outcome === 'error') throw new Error(describeResult(result))
      if (job.keep !== 'always') return []
      return readFileSync(join(result.folder!, 'history.jsonl'), 'utf8').trim().split('\n')
    }
    return work(run, runner.memory.keep(Journal)).finally(() => runner.close())
  })

/** One workflow. The branches differ in its start, by a few ms. */
const makeBranch = (nth: number): RunSpec =>
  toSpec({
    system: 'dbos',
    concurrency: 1,
    options: { settle: '5s' },
    timeLimitS: 1,
    schedule: {
      calls: [{ at: 0.1 + nth / 1000, thread: 0, f: 'start', key: 0, value: { stages: ['queued'] } }],
      episodes: [],
    },
  })

const measureBranches = () =>
  withRunner(async (run) => {
    const measure = async (count: number, kind: 'search' | 'test'): Promise<number> => {
      const before = readCpuS()
      for (let nth = 1; nth <= count; nth++)
        await run({
          spec: makeBranch(Math.round((nth * BRANCHES) / count)),
          keep: 'never',
          kind,
        })
      return (readCpuS() - before) / count
    }
    // The first run builds the image and is remembered, and the second one takes the snapshot.
    for (const nth of [BRANCHES + 1, BRANCHES + 2]) await run({ spec: makeBranch(nth), keep: 'never', kind: 'search' })
    const [branchS, plainS] = [await measure(BRANCHES, 'search'), await measure(PLAIN_RUNS, 'test')]
    const rows = [
      ['a run from the start', plainS],
      ['a branch', branchS],
      ['branches for the price of a run', plainS / branchS],
    ]
    console.log(formatTable(['DBOS', 'processor seconds'], rows))
  })

/** Draws sorted instants between two times, and one more later instant for each that gave no snapshot. */
const drawStops = (system: string, [firstNs, lastNs]: number[], counts: SharingCounts) => {
  const chance = random(1).fork(system)
  const drawAfter = (ns: number) => ns + 1000 * chance.int(0, Math.floor((lastNs! - ns) / 1000))
  const instants = Array.from({ length: SNAPSHOTS }, () => drawAfter(firstNs!))
  const visited: number[] = []
  let atNs = 0
  const takeNext = () => {
    atNs = instants.sort((a, b) => a - b).shift()!
    return atNs
  }
  const onShellEnd = () => {
    visited.push(atNs)
    if (counts.requested + instants.length < SNAPSHOTS) instants.push(drawAfter(atNs))
    return instants.length > 0 && visited.length < MAX_INSTANTS ? takeNext() : undefined
  }
  return { stop: { atNs: takeNext(), command: 'true', onStop: () => {}, onShellEnd }, visited }
}

const compareHistories = (system: string) =>
  withRunner(async (run, { counts }) => {
    const { runtime, ...fields } = SYSTEMS[system]!
    const spec = toSpec({ system, timeLimitS: 4, schedule: { episodes: EPISODES }, ...fields })
    const plain = await run({ kind: 'test', spec, keep: 'always' })
    const times = [plain[0]!, plain.at(-1)!].map((line) => JSON.parse(line).time)
    const { stop, visited } = drawStops(system, times, counts)
    // At each stop the run is saved, its processes are given up, and it goes on from the snapshot.
    const restored = await run({ kind: 'test', spec, keep: 'always' }, { stop })
    const isSame = restored.join() === plain.join()
    // After a failure the run goes on from a replay, so the same history would prove nothing.
    const { requested, failures } = counts
    if (!isSame || failures > 0 || requested < SNAPSHOTS) process.exitCode = 1
    for (const problem of counts.problems) console.error(`${system}: ${problem}`)
    const numbers = [visited.length, requested, counts.problems.length - failures, failures]
    return [system, runtime, ...numbers, isSame ? 'same' : 'DIFFERS']
  })

const asked = process.argv.slice(3)
const isAsked = (part: string): boolean => asked.length === 0 || asked.includes(part)
if (isAsked('branch')) await measureBranches()
const rows = []
for (const system of Object.keys(SYSTEMS).filter(isAsked)) {
  rows.push(await compareHistories(system))
  console.error(rows.at(-1)!.join(' '))
}
const TITLES = ['system', 'runtime', 'instants', 'snapshots', 'refused', 'failures', 'history']
if (rows.length > 0) console.log(formatTable(TITLES, rows))
