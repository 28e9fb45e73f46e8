/** Whole hunts of made-up systems: what they must have searched to pass, and what their excuses cannot hide. */
import { describe, expect, test } from 'vitest'
import { testExcuse } from '../../../checkers/testing/excuses.ts'
import { exitCodeOf } from '../../../results/contracts/outcome.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { loadCatalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Job } from '../../executor/job.ts'
import { chooseRuns } from '../../testing/chosen-runs.ts'
import { Coverage } from '../loop/coverage.ts'
import { formatHeadline } from '../loop/headline.ts'
import { runHunt } from '../loop/hunt.ts'
import { HuntMemory } from '../memory/memory.ts'
import { hunt as application, type Code, describeFaults, openWorker } from '../testing/worker.ts'
import type { Hunt } from './draw.ts'
import type { HuntLevel } from './least.ts'
import { createChooser } from './strategies.ts'

const catalog = await loadCatalog()
const replicas: Hunt = { ...application, system: 'etcd', workload: 'set', backend: 'docker', nodes: 3 }

interface Setting extends Partial<Code> {
  readonly level?: HuntLevel
  readonly maxRuns?: number
  readonly store?: string
  /** A fault that the system never meets. */
  readonly idle?: RegExp
  /** Replace fields of the calls and the requests of the made-up worker. */
  readonly call?: object
  readonly link?: object
  /** Whether the faults of a run miss their place. */
  readonly misses?: (run: RunRecord) => boolean
}

/** Without `maxRuns`, the default budget is over at the start. */
const play = async (hunt: Hunt, { level, maxRuns, store, idle, misses, call, link, ...code }: Setting = {}) => {
  const worker = openWorker({ requests: ['WRITE'], ...code })
  const run = async (job: Job): Promise<RunResult> => {
    const result = await worker.executor.run(job, worker.signal)
    const faults = Object.entries(result.activity!.faults).filter(
      ([name]) => !idle?.test(name) && !misses?.(result.run!),
    )
    const activity = { ...result.activity!, faults: Object.fromEntries(faults), together: {}, situations: [] }
    const { calls, events } = result.recording!
    const recording = {
      calls: calls.map((one) => ({ ...one, ...call })),
      events: events.map((one) => ({ ...one, ...link })),
    }
    return { ...result, activity, recording, verdict: { ...result.verdict, notes: [] } }
  }
  const options = { ...worker, executor: { ...worker.executor, run }, hunt, catalog, choosing: { level } }
  const memory = store === undefined ? undefined : new HuntMemory({ ...options, store, excuses: '', warn: expect.fail })
  const chooser = (await memory?.open()) ?? createChooser(hunt, { nextSeed: 1 }, catalog, { level })
  const isBudgetOpen = maxRuns === undefined && !level
  const limits = { level, isBudgetOpen, budgetMs: isBudgetOpen ? 0 : Infinity, maxRuns: maxRuns ?? Infinity }
  const coverage = new Coverage()
  const { summary } = await runHunt({ ...options, ...limits, ...hunt, chooser, coverage, earlier: memory?.earlier })
  memory?.close(false)
  return {
    result: [exitCodeOf([summary]), ...summary.reasons.map(({ code }) => code)].join(' '),
    outcome: summary.outcome,
    advice: summary.reasons[0]?.message,
    headline: formatHeadline('', coverage.search),
    runs: coverage.runs.length,
  }
}

const isAt = (fault: string) => (run: RunRecord) => describeFaults(run).includes(fault)
const CHARGES_TWICE = { repeats: { 'request:lose-answer WRITE': 'WRITE' } }

describe('a hunt of an application', () => {
  test('outlasts its default budget, and then ends with level 1', async () => {
    const { result, headline } = await play(application)
    expect([result, headline]).toEqual(['0', '; the search is complete up to level 1 (basic faults)'])
  })

  test('has no verdict if its runs end one short of level 1', async () => {
    const { runs } = await play(application)
    expect((await play(application, { maxRuns: runs })).result).toBe('0')
    expect(await play(application, { maxRuns: runs - 1 })).toMatchObject({
      result: '2 search-incomplete',
      headline: expect.stringContaining('level 1 (basic faults) is incomplete'),
      advice: expect.stringContaining('--level 0'),
    })
  })

  test('counts what an earlier hunt of the same build has searched', async () => {
    const [store, { runs }] = [createTestFolder(), await play(application)]
    expect((await play(application, { store, maxRuns: runs - 1 })).result).toBe('2 search-incomplete')
    expect((await play(application, { store, level: 0 })).result).toBe('0')
    expect(await play(application, { store })).toMatchObject({ result: '0', runs: 1 })
  })

  test('goes beyond level 1 for a named fault', async () => {
    const named = { ...application, faults: ['request:lose-answer', 'request:hang-up'] }
    const { result, headline } = await play(named, { level: 1 })
    expect([result, headline]).toEqual(['0', expect.stringContaining('hit by request:lose-answer, request:hang-up')])
  })

  test('passes in containers only with level 0, which needs the usual faults', async () => {
    const inContainers = { ...application, backend: 'docker' } as const
    expect((await play(inContainers)).advice).toMatch(/needs virtual time.*--level 0/)
    const { result, headline } = await play(inContainers, { level: 0 })
    expect([result, headline]).toEqual(['0', expect.stringMatching(/^; hit by partition, kill, pause, clock-\w+$/)])
  })

  test('passes if one of many faults misses its place', async () => {
    const requests = [...'ABCDEFGHIJKL'].map((letter) => `WRITE_${letter}`)
    const { result, headline } = await play(application, { requests, misses: isAt('lose-answer WRITE_A') })
    expect([result, headline]).toEqual(['0', expect.stringContaining('1 missed')])
  })
})

describe('a hunt of replicas', () => {
  test.each(['docker', 'virtual-time'] as const)('has the usual faults in its first runs on %s', async (backend) => {
    const { result, headline, runs } = await play({ ...replicas, backend })
    expect([result, headline]).toEqual(['0', expect.stringMatching(/^; hit by partition, kill, pause, clock-/)])
    expect(runs).toBeLessThanOrEqual(3)
  })

  test('has no verdict after slow links alone', async () => {
    const { result, headline } = await play(replicas, { maxRuns: 2, idle: /^(?!slow)/ })
    expect([result, headline]).toEqual(['2 search-incomplete', '; not hit by partition, kill, pause, a clock fault'])
  })

  test('gives up on a fault that never takes effect, and passes once the user leaves it out', async () => {
    const { result, advice } = await play(replicas, { idle: /clock/ })
    expect(result).toBe('2 fault-without-effect')
    const withoutFaults = /--without-faults (\S+)/.exec(advice!)![1]!.split(',')
    expect((await play({ ...replicas, withoutFaults }, { idle: /clock/ })).result).toBe('0')
  })

  test('needs each named fault, and no other', async () => {
    const named = { ...replicas, faults: ['slow', 'clock-jump'] }
    expect((await play(named)).result).toBe('0')
    expect((await play(named, { maxRuns: 3, idle: /clock/ })).result).toBe('2 search-incomplete')
  })

  test('needs level 1 and the usual faults if they are only two', async () => {
    const pair: Hunt = { ...application, system: 'mariadb', workload: 'register', nodes: 2 }
    const { result, headline } = await play(pair, { call: { f: 'write', value: 1 }, link: { from: 'm1', to: 'm2' } })
    expect([result, headline]).toEqual([
      '0',
      expect.stringMatching(/complete up to level 1 .*; hit by partition, kill/),
    ])
  })

  test.each([1, 2, 3])('gets the usual faults within a few simulated runs (seed %i)', (seed) => {
    const hunt: Hunt = { system: 'outbox', backend: 'sim', options: {}, timeLimitS: 1 }
    const chooser = createChooser(hunt, { nextSeed: 100 * seed }, catalog)
    chooseRuns(chooser, 12)
    expect(chooser.summarize().least).toMatchObject({ missing: [], isOpen: false })
  })

  test('needs no fault that its backend lacks', async () => {
    expect((await play({ ...replicas, abilities: ['partition'] })).headline).toBe('; hit by partition')
  })
})

testExcuse('cut-off-search', 'a double charge that the budget does not reach', async () => {
  return (await play(application, { ...CHARGES_TWICE, maxRuns: 2 })).outcome
})

testExcuse('reused-result', 'a double charge in a build that differs from one that has passed', async () => {
  const store = createTestFolder()
  expect((await play(application, { store })).result).toBe('0')
  return (await play(application, { store, requests: ['WRITE', 'LOG'], ...CHARGES_TWICE })).outcome
})

testExcuse('outvoted-run', 'an application that never recovers from one basic fault', async () => {
  const doubt = (run: RunRecord) => isAt('lose-answer WRITE')(run) && 'not-recovered'
  return (await play(application, { requests: ['WRITE', ...'ABCDEFGHIJKL'], doubt })).outcome
})

testExcuse('outvoted-run', 'replicas that never recover from a pause', async () => {
  return (await play(replicas, { maxRuns: 40, doubt: (run) => isAt('pause')(run) && 'not-recovered' })).outcome
})

testExcuse('missed-place', 'an application whose writes no lost answer ever meets', async () => {
  return (await play(application, { misses: isAt('lose-answer') })).outcome
})

testExcuse('left-out-faults', 'a double charge under a fault that remains', async () => {
  return (await play({ ...application, withoutFaults: ['partition', 'request:kill'] }, CHARGES_TWICE)).outcome
})
