/** Compares the schedules of programs with the statistics of Jepsen's generator in challenge 3c. */
import { expect, test } from 'vitest'
import { loadPlugIn } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import { checkSchedule } from './check.ts'
import { generateSchedule } from './generate.ts'

const faults = new Map([['partition', (await loadPlugIn('faults', 'partition'))!]])

const generate = (seed: number, nodes: number, intervalS: number) => {
  const members = Array.from({ length: nodes }, (_, nth) => ({
    name: `n${nth}`,
    role: 'server',
    serves: true,
  }))
  const topology = { members, hasPrimaries: false, hasMaelstromFaults: true } as const
  const context = { faults, topology, timeLimitS: 20 }
  const schedule = generateSchedule({ ...context, intervalS, random: random(seed).fork('nemesis') })
  return checkSchedule('generated', schedule, context).episodes
}

test("partitions start at once, and match Maelstrom's in length and in how often they last to the end", () => {
  const runs = Array.from({ length: 1000 }, (_, seed) => generate(seed, 5, 10))
  const share = (has: (at: number, length: number) => boolean): number =>
    runs.filter((episodes) => episodes.some((one) => has(one.at!, one.for))).length / runs.length
  expect(share((at) => at === 0)).toBe(1)
  expect(share((_, length) => length > 9)).toBeCloseTo(0.63, 1)
  expect(share((at, length) => at + length > 19.999)).toBeCloseTo(0.37, 1)
})

test('a requested fault interval is used even if it is long compared with the run', () => {
  expect(generate(1, 5, 15)).not.toEqual(generate(1, 5, 10))
})

test('a single node gets no partition', () => {
  expect(generate(1, 1, 10)).toEqual([])
})
