import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { Scheduler } from '../../backends/shared/simulated/scheduler.ts'
import { loadCatalog } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import { testFault, testTopology } from '../../testing/faults.ts'
import { checkSchedule } from './check.ts'
import { generateSchedule, hasPossiblePlan } from './generate.ts'
import { applyShortForm } from './short-form.ts'

const clock = new Scheduler()
const all = new Map<string, Fault>([
  ['cut', testFault(clock, { acts: 'links' })],
  ['slow', testFault(clock, { acts: 'links' })],
  ['clock', testFault(clock, { acts: 'clock' })],
  ['kill', testFault(clock, { acts: 'node' })],
  ['pause', { ...testFault(clock, { acts: 'node' }), effects: { freezes: true } }],
  ['vague', testFault(clock)],
])
const { faults: real } = await loadCatalog()
const pick = (...names: readonly string[]) => new Map(names.map((name) => [name, real.get(name)!]))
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

  test('has a quiet window of 4 s after at most 17 s of faults', async () => {
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        let [start, end] = [0, 0]
        for (const { at, for: length } of generate(seed, 300) as readonly Timed[]) {
          if (at > end) {
            expect(at - end).toBeGreaterThan(3.98)
            start = at
          }
          end = Math.max(end, at + length)
          expect(end - start).toBeLessThan(17.02)
        }
      }),
    )
  })

  test('lets all faults meet that do not undo each other', () => {
    const met = Array.from({ length: 20 }, (_, seed) => pairs(generate(seed, 300)))
      .flat()
      .map((pair) => pair.map(({ fault }) => fault).toSorted())
    const apart = ['cut slow', 'kill vague']
    const possible = [...all.keys()].flatMap((a) => [...all.keys()].flatMap((b) => (a < b ? `${a} ${b}` : [])))
    expect(new Set(met.map((pair) => pair.join(' ')))).toEqual(new Set(possible).difference(new Set(apart)))
  })

  test.each([3, 5])(
    'of partitions, kills and pauses on %i nodes has two of them for a quarter of their time',
    (nodes) => {
      const faults = pick('partition', 'kill', 'pause')
      for (let seed = 1; seed <= 5; seed++) {
        const { episodes } = generateSchedule({
          faults,
          topology: testTopology(nodes),
          timeLimitS: 3600,
          random: random(seed),
        })
        const active = Array.from({ length: 3600 }, (_, s) =>
          episodes.filter(({ at, for: length }) => at! <= s && s < at! + length),
        )
        const countSeconds = (least: number) => active.filter(({ length }) => length >= least).length
        expect(countSeconds(2) / countSeconds(1)).toBeGreaterThan(0.25)
      }
    },
  )

  test.each(['wipe', 'damage:truncate'])('takes away no other node during a %s', (name) => {
    const met = pairs(generate(1, 3000, pick(name, 'partition', 'loss', 'kill', 'pause')))
    const withLoss = met.filter((pair) => pair.some(({ fault }) => fault === name))
    expect(withLoss.length).toBeGreaterThan(5)
    for (const [first, later] of withLoss) {
      const { targets } = first.plan as { targets: string[] }
      expect([first.fault, targets.length]).toEqual([name, 1])
      expect(later.plan).toMatchObject(
        later.fault === 'loss' ? { links: { of: targets } } : { shape: 'isolate', targets },
      )
    }
  })

  test('keeps a fault at the place of its short form', () => {
    const faults = pick('wipe').set('cut', applyShortForm({ name: 'partition', parts: ['n1'] }, real, topology))
    const cuts = generate(1, 3000, faults).filter(({ fault }) => fault === 'cut')
    expect(new Set(cuts.map(({ plan }) => JSON.stringify(plan))).size).toBe(1)
  })

  test('has the same faults with and without a command, which comes before, during and between them', () => {
    const compact = { ...testFault(clock), effects: { isCommand: true } } as const
    const episodes = generate(1, 300, new Map([...all, ['compact', compact]]))
    const commands = episodes.filter(({ fault }) => fault === 'compact')
    const faults = generate(1, 300)
    expect(episodes).toEqual([...faults, ...commands])
    expect(commands[0]!.at).toBeLessThan(faults[0]!.at!)
    const areDuring = commands.slice(1).map((one) => pairs([one, ...faults]).some(([first]) => first === one))
    expect(new Set(areDuring)).toEqual(new Set([true, false]))
  })

  test('of real faults is always valid, for any seed and cluster size', async () => {
    const faults = real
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
