import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { Scheduler } from '../../backends/shared/simulated/scheduler.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import { testFault, testTopology } from '../../testing/faults.ts'
import { checkSchedule } from './check.ts'
import { generateSchedule, hasPossiblePlan, mayOverlap } from './generate.ts'

const clock = new Scheduler()
const all = new Map<string, Fault>([
  ['cut', testFault(clock, { acts: 'links' })],
  ['slow', testFault(clock, { acts: 'links' })],
  ['clock', testFault(clock, { acts: 'clock' })],
  ['kill', testFault(clock, { acts: 'node' })],
  ['pause', testFault(clock, { acts: 'node' })],
  ['lonely', testFault(clock)],
])
const topology = testTopology(5)
const generate = (seed: number, timeLimitS: number, faults = all) =>
  generateSchedule({ faults, topology, timeLimitS, random: random(seed) }).episodes

type Timed = PlannedEpisode & { readonly at: number }
const pairs = (episodes: readonly PlannedEpisode[]) => {
  const timed = episodes as readonly Timed[]
  return timed.flatMap((a, place) =>
    timed
      .slice(place + 1)
      .filter((b) => a.at < b.at + b.for && b.at < a.at + a.for)
      .map((b) => [a, b] as const),
  )
}

describe('a generated schedule', () => {
  test('has every requested fault and is valid', async () => {
    await fc.assert(
      fc.property(fc.integer(), fc.integer({ min: 5, max: 300 }), (seed, timeLimitS) => {
        const episodes = generate(seed, timeLimitS)
        expect(new Set(episodes.map(({ fault }) => fault))).toEqual(new Set(all.keys()))
        checkSchedule('generated', { episodes }, { faults: all, topology, timeLimitS })
      }),
    )
  })

  test('has quiet windows, and only compatible faults overlap', async () => {
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        const episodes = generate(seed, 300) as readonly Timed[]
        for (const [a, b] of pairs(episodes)) expect(mayOverlap(a, b, all)).toBe(true)
        const alone = episodes.filter((one) => !episodes.some((a) => a.at < one.at && one.at < a.at + a.for))
        for (const [place, { at }] of alone.entries()) {
          const before = alone[place - 1]
          expect(at).toBeGreaterThan(before === undefined ? 0 : before.at + before.for)
        }
      }),
    )
  })

  test('has few overlaps', () => {
    const schedules = Array.from({ length: 50 }, (_, seed) => generate(seed, 300))
    const together = schedules.flatMap(pairs)
    expect(together.length).toBeGreaterThan(20)
    expect(together.length).toBeLessThan(schedules.flat().length / 4)
    expect(together.flat().map(({ fault }) => fault)).not.toContain('lonely')
  })

  test('of real faults is always valid, for any seed and cluster size', async () => {
    const { faults } = await loadCatalog()
    await fc.assert(
      fc.property(fc.integer(), fc.integer({ min: 1, max: 7 }), (seed, nodes) => {
        const topology = { ...testTopology(nodes), hasMembership: true }
        const possible = new Map([...faults].filter(([, fault]) => hasPossiblePlan(fault, topology)))
        const request = { faults: possible, topology, timeLimitS: 300, random: random(seed) }
        const schedule = generateSchedule(request)
        checkSchedule('generated', schedule, { faults, topology, timeLimitS: 300 })
      }),
    )
  })

  test('contains no plan that its fault refuses', () => {
    const picky = testFault(clock, { spares: 'n1' })
    const episodes = generate(5, 300, new Map([['picky', picky]]))
    expect(episodes.length).toBeGreaterThan(5)
    for (const { plan } of episodes) expect(plan).not.toEqual({ targets: ['n1'] })
  })

  test('is determined by the seed', () => {
    expect(generate(5, 60)).toEqual(generate(5, 60))
    expect(generate(5, 60)).not.toEqual(generate(6, 60))
  })

  test('is empty if no faults are requested', () => {
    expect(generate(5, 60, new Map())).toEqual([])
  })
})

test.each([
  ['a clock skew may overlap with a partition', 'clock', ['n1'], 'cut', ['n1'], true],
  ['two network faults may not overlap', 'slow', ['n1'], 'cut', ['n2'], false],
  ['a kill may not overlap with a clock skew on the same node', 'kill', ['n1'], 'clock', ['n1'], false],
  ['a kill may overlap with a clock skew on another node', 'kill', ['n1'], 'clock', ['n2'], true],
  ['a kill may not overlap with a pause', 'kill', ['n1'], 'pause', ['n2'], false],
  ['a kill may not overlap with a clock skew on the leader', 'kill', ['n1'], 'clock', 'primary', false],
  ['a fault that does not declare `acts` may not overlap with another', 'lonely', ['n1'], 'clock', ['n2'], false],
] as const)('%s, whichever comes first', (_, a, targetsOfA, b, targetsOfB, expected) => {
  const first = { fault: a, plan: { targets: [...targetsOfA] } }
  const second = {
    fault: b,
    plan: { targets: typeof targetsOfB === 'string' ? targetsOfB : [...targetsOfB] },
  }
  expect(mayOverlap(first, second, all)).toBe(expected)
  expect(mayOverlap(second, first, all)).toBe(expected)
})
