import { describe, expect, test } from 'vitest'
import { loadCatalog } from '../catalog.ts'
import { UsageError } from '../errors.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { System } from '../plugin/system.ts'
import { withCalls } from './reductions.ts'
import { shrink } from './shrink.ts'
import { summarizeTrial } from './summary.ts'
import { drawTrial, type HuntTarget, playTrial } from './trial.ts'
import { judgeReplay, violationOf } from './violation.ts'

const catalog = await loadCatalog()
const raft: HuntTarget = {
  system: 'raft',
  options: {},
  workload: 'register',
  faults: ['partition', 'kill', 'pause', 'lose-unsynced'],
  nodes: 3,
  timeLimitS: 4,
}
const stale: HuntTarget = { ...raft, options: { bug: 'RA3' } }

const textOf = async (target: HuntTarget, seed: number): Promise<string> => {
  const { simulated, verdicts } = await playTrial(drawTrial(target, seed, catalog), catalog)
  return JSON.stringify([[...simulated.history], simulated.executed.executed, verdicts])
}

/** Runs in which the violation must have become small. */
const MOST_PLAYED = 400

/** The first seed that breaks a promise. */
const firstViolation = async (target: HuntTarget, most: number) => {
  for (let seed = 1; seed <= most; seed++) {
    const trial = await playTrial(drawTrial(target, seed, catalog), catalog)
    if (trial.outcome === 'violation') return trial
  }
  throw new Error(`no violation in ${most} seeds`)
}

describe('a trial', () => {
  test('is identical for the same seed and different for another', async () => {
    const first = await textOf(raft, 1)
    expect(await textOf(raft, 1)).toBe(first)
    expect(await textOf(raft, 2)).not.toBe(first)
  })

  test('of the correct build is valid during faults', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const trial = await playTrial(drawTrial(raft, seed, catalog), catalog)
      expect(trial.simulated.problems).toEqual([])
      expect(trial.outcome).toBe('valid')
      const { faults, operations } = summarizeTrial(trial)
      expect(Object.keys(faults).length).toBeGreaterThan(0)
      expect(operations).toBeGreaterThan(50)
    }
  })

  test('of a system that never recovers after the heal violates progress', async () => {
    const ready = async ({ uptimeMs }: Cluster): Promise<void> => {
      if (uptimeMs() > 2000) throw new Error('nobody leads')
    }
    const stuck = { ...catalog.systems.get('raft')!, ready }
    const systems = new Map([...catalog.systems, ['stuck', stuck]])
    const run = drawTrial({ ...raft, system: 'stuck' }, 1, { ...catalog, systems })
    const { outcome, proof } = await playTrial(run, { ...catalog, systems })
    expect(outcome).toBe('violation')
    expect(proof).toMatchObject({ checker: 'progress', anomaly: { type: 'no-progress' } })
    expect(proof!.anomaly.summary).toContain('nobody leads')
  })

  test('of a system whose nodes send more and more messages ends, with a violation', async () => {
    const correct = catalog.systems.get('raft')!
    const program: System['program'] = (peer, peers, options) => (world) => {
      const node = correct.program!(peer, peers, options)(world)
      const send = (): void => world.send(peers[0]!.name, { type: 'echo' })
      world.after(1000, send)
      return {
        receive(message) {
          if (message.body.type !== 'echo') return node.receive(message)
          send()
          send()
        },
      }
    }
    const systems = new Map([...catalog.systems, ['stormy', { ...correct, program }]])
    const run = drawTrial({ ...raft, system: 'stormy' }, 1, { ...catalog, systems })
    const { outcome, proof } = await playTrial(run, { ...catalog, systems })
    expect(outcome).toBe('violation')
    expect(proof).toMatchObject({ checker: 'progress', anomaly: { type: 'message-storm' } })
  })

  test('of a system that cannot be simulated is refused', () => {
    expect(() => drawTrial({ ...raft, system: 'etcd' }, 1, catalog)).toThrow(UsageError)
  })
})

describe('shrinking', () => {
  test('leaves few operations and faults that still reproduce the violation', async () => {
    const found = violationOf(await firstViolation(stale, 40))!
    let played = 0
    const smallest = await shrink(found, {
      catalog,
      findViolation: async (runs, anomaly, isOver) => {
        for (const run of runs) {
          if (isOver()) break
          played++
          const violation = violationOf(await playTrial(run, catalog), anomaly)
          if (violation !== undefined) return violation
        }
        return undefined
      },
      now: () => played,
      until: MOST_PLAYED,
    })
    const { schedule } = smallest.run
    expect(schedule.episodes.length).toBeLessThanOrEqual(2)
    expect(schedule.calls!.length).toBeLessThanOrEqual(10)
    const again = await playTrial(smallest.run, catalog)
    expect(again.proof?.anomaly).toEqual(smallest.proof.anomaly)
  })
})

test('a minimized run cannot make a correct lock look broken by acquiring it twice', async () => {
  const target = {
    system: 'zookeeper-like',
    options: {},
    workload: 'lock',
    faults: [],
    timeLimitS: 1,
  }
  const acquire = { f: 'acquire', key: 0, value: { ttlMs: 2000 } }
  const calls = [1, 1, 0].map((thread, nth) => ({ ...acquire, thread, at: nth / 10 }))
  const { proof } = await playTrial(withCalls(drawTrial(target, 1, catalog), calls), catalog)
  expect(proof).toBeUndefined()
})

test('a repetition in which nothing is answered says nothing about a finding', async () => {
  const trial = await playTrial(drawTrial(raft, 1, catalog), catalog)
  const silent = { linearizable: { valid: 'unknown', reason: 'vacuous' } } as const
  expect(judgeReplay(trial, 'stale-read', 'linearizable')).toBe('valid')
  expect(judgeReplay({ ...trial, verdicts: silent }, 'stale-read', 'linearizable')).toBe('invalid')
})
