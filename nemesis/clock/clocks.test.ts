import { describe, expect, test } from 'vitest'
import { type Fault, random } from '../../harness/index.ts'
import { testTopology } from '../../harness/testing/faults.ts'
import clockDrift from './clock-drift.ts'
import clockJump from './clock-jump.ts'
import clockStrobe from './clock-strobe.ts'

const faults: Readonly<
  Record<
    string,
    Pick<Fault, 'schema'> & {
      plan: typeof clockJump.plan | typeof clockDrift.plan | typeof clockStrobe.plan
    }
  >
> = {
  'clock-jump': clockJump,
  'clock-drift': clockDrift,
  'clock-strobe': clockStrobe,
}

describe('plans of clock faults', () => {
  for (const [name, { plan, schema }] of Object.entries(faults)) {
    test(`${name}: generated plans are valid and deterministic`, () => {
      for (let seed = 0; seed < 200; seed++) {
        const generated = plan(testTopology(3, seed % 2 === 0), random(seed), seed % 5)
        expect(schema.safeParse(generated).success).toBe(true)
        expect(plan(testTopology(3, seed % 2 === 0), random(seed), seed % 5)).toEqual(generated)
      }
    })

    test(`${name}: the first plan targets the primary if there is one`, () => {
      expect(plan(testTopology(3, true), random(1), 0).targets).toBe('primary')
      expect(plan(testTopology(3, false), random(1), 0).targets).not.toBe('primary')
    })
  }

  test('clock-jump: the first plan jumps forward or back by a typical lease duration', () => {
    const sizes = Array.from({ length: 100 }, (_, seed) => clockJump.plan(testTopology(3, true), random(seed), 0).ms)
    expect(sizes.every((ms) => Math.abs(ms) >= 2000 && Math.abs(ms) <= 60_000)).toBe(true)
    expect(new Set(sizes.map(Math.sign))).toEqual(new Set([-1, 1]))
  })

  test('a plan that has no effect or exceeds the limits is rejected', () => {
    const targets = 'all'
    expect(clockJump.schema.safeParse({ targets, ms: 0 }).error?.issues[0]?.message).toMatch(/than 0/)
    expect(clockJump.schema.safeParse({ targets, ms: 1e12 }).success).toBe(false)
    expect(clockDrift.schema.safeParse({ targets, ppm: -1_000_000 }).success).toBe(false)
    expect(clockStrobe.schema.safeParse({ targets, ms: 5, periodMs: 0 }).success).toBe(false)
    expect(clockJump.schema.safeParse({ targets, ms: 5, monotonic: true, process: 'java' }).success).toBe(true)
  })
})
