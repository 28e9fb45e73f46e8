/**
 * Runs can be identical and still wrong: a server that misses its wake-ups answers after a timeout, in each run alike.
 * So each built-in system gets the same faults on virtual time and in containers, and must behave alike in both.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { isSelected } from '../../../../systems/testing/selection.ts'
import { loadPlugIn } from '../../../base/catalog.ts'
import { pathInPackage } from '../../../base/version.ts'
import { SUPERVISED_SYSTEMS } from '../support.ts'

const folder = mkdtempSync(join(tmpdir(), 'schism-agreement-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

interface Scenario {
  /** The nodes that are killed for a second. */
  readonly targets: string | readonly string[]
  readonly options: string
  /** What virtual time may add to the median latency, beyond twice that in containers. Defaults to 1. */
  readonly extraMs: number
}

/** All runs must be valid, so they stay clear of the bugs in discoveries/. */
const scenarios: Readonly<Record<string, Partial<Scenario>>> = {
  // A job fails if its worker outlives the database, or meets a delayed or retried job in a deadlock. Removals race
  // with claims.
  'bullmq-postgres': {
    targets: 'worker',
    options: '-o cancels=0 -o promotions=0 -o delayed=0 -o throwing=0',
  },
  etcd: { options: '--nodes 3' },
  // A node that has just restarted answers with stale objects, in containers too.
  minio: { targets: ['m3'], options: '--placement together' },
  // Its threads read the cycle counter and yield many times for each write. Virtual time charges that as polling, and
  // a write takes 12 to 18 ms. A missed wake-up would cost the 100 ms of its journal's timer.
  mongodb: { extraMs: 20 },
  // A cancelled job may run.
  'pg-boss': { options: '-o cancels=0' },
  // In containers, an add that had failed was seen to come back after a kill of all nodes.
  tarantool: { targets: ['t3'] },
}

interface Event {
  readonly time: number
  readonly type: string
  readonly process: number | 'nemesis'
}

const startTest = async (system: string, backend: string, seed: number) => {
  const store = mkdtempSync(join(folder, 'store-'))
  const { targets = 'all', options } = scenarios[system] ?? {}
  const plan = join(folder, `${system}.json`)
  writeFileSync(plan, JSON.stringify({ episodes: [{ at: 3, for: 1, fault: 'kill', plan: { targets } }] }))
  // A library in workers has only one workload.
  const { clients } = (await loadPlugIn('systems', system))!
  const workload = clients.set === undefined ? [] : ['-w', 'set']
  const words = `test ${system} --rate 20 --time-limit 8 --seed ${seed} --backend ${backend}`
  const argv = [...words.split(' '), ...(options?.split(' ') ?? []), ...workload, '--plan', plan, '--store', store]
  const { all, exitCode } = await execa('node', [pathInPackage('bin/schism.mjs'), ...argv], {
    all: true,
    reject: false,
  })
  return { seed, all, exitCode, run: join(store, 'latest') }
}

const readRun = ({ seed, all, exitCode, run }: Awaited<ReturnType<typeof startTest>>) => {
  expect(exitCode, all).toBe(0)
  const read = (file: string): string => readFileSync(join(run, file), 'utf8')
  const verdict = JSON.parse(read('verdict.json'))
  const logs = readdirSync(join(run, 'logs')).map((name) => read(`logs/${name}`))
  const { stats } = verdict.checkers.availability
  return { seed, history: read('history.jsonl'), logs, stats }
}

const runOnVirtualTime = async (system: string, seed: number) => readRun(await startTest(system, 'virtual-time', seed))

/** The latencies of all successful operations in ms, in ascending order. */
const listLatencies = (history: string): readonly number[] => {
  const invoked = new Map<Event['process'], number>()
  return history
    .trimEnd()
    .split('\n')
    .flatMap((line) => {
      const { time, type, process } = JSON.parse(line) as Event
      if (type === 'invoke') invoked.set(process, time)
      return type === 'ok' ? (time - invoked.get(process)!) / 1e6 : []
    })
    .toSorted((a, b) => a - b)
}

const summarize = ({ history, stats }: ReturnType<typeof readRun>) => {
  const latencies = listLatencies(history)
  return {
    medianMs: latencies[Math.floor(latencies.length / 2)]!,
    answeredBefore: stats['answered.before'] as number,
    hasRecovered: stats['gapMs.after'] !== undefined,
    // A slow restart moves the end of the fault, and with it the border between these two gaps.
    outageMs: (stats['gapMs.during'] + (stats['gapMs.after'] ?? 0)) as number,
  }
}

describe.each(SUPERVISED_SYSTEMS.filter(isSelected))('%s', (system) => {
  let first: ReturnType<typeof readRun>
  beforeAll(async () => {
    first = await runOnVirtualTime(system, 2)
  })

  test('answers and recovers on virtual time as it does in containers', async () => {
    const virtual = summarize(first)
    const real = summarize(readRun(await startTest(system, 'docker', 2)))
    // A busy host only slows the containers, and computing takes no virtual time. So the bounds have one side.
    expect(virtual.answeredBefore).toBeGreaterThanOrEqual(real.answeredBefore - 0.05)
    expect(virtual.medianMs).toBeLessThan(2 * real.medianMs + (scenarios[system]?.extraMs ?? 1))
    expect(virtual.hasRecovered).toBe(true)
    expect(virtual.outageMs).toBeLessThan(2 * real.outageMs + 3000)
  })

  test('gives the same bytes under any load, but not for another seed', async () => {
    // The run with the other seed is the load.
    const [again, other] = await Promise.all([runOnVirtualTime(system, first.seed), runOnVirtualTime(system, 4)])
    expect(again).toEqual(first)
    expect(other.history).not.toBe(first.history)
  })
})
