/**
 * Shifts the wall clocks of some nodes by a fixed amount, as an operator, a leap second or a broken time service might.
 * Healing resets them, which is a second jump. Leases and timeouts that rely on the wall clock then expire early or
 * late.
 */
import { z } from 'zod'
import type { Random, Targets, Topology } from '../../harness/index.ts'
import { checkClocks, clockPlanFields, defineClockFault, drawAroundTimeouts, nonZeroNumberSchema } from './shifts.ts'

const YEAR_MS = 365 * 86_400_000

/**
 * Jump sizes in three groups: typical leases and timeouts, a poorly synchronized clock, and a clock set to the wrong
 * time.
 */
const sizesMs = [
  [2_000, 5_000, 10_000, 30_000, 60_000],
  [20, 100, 500],
  [3_600_000, 86_400_000, 7 * 86_400_000],
] as const

export default defineClockFault({
  kind: 'jump',
  summary: 'sets clocks forward or back, by milliseconds to days',
  aliases: ['clock-skew'],
  schema: z.strictObject({
    ...clockPlanFields,
    /** A positive value moves the clock forward. */
    ms: nonZeroNumberSchema(10 * YEAR_MS),
  }),
  evidence: 'the clock of every process, and the time that the system reports, within 5 ms',
  effects: { clockShiftMs: ({ ms }) => ms },
  plan: (topology, random, nth) => ({
    targets: pickTargets(topology, random, nth),
    ms:
      random.pick([-1, 1]) *
      (drawAroundTimeouts(topology, random) ?? random.pick(nth < 2 ? sizesMs[0] : random.pick(sizesMs))),
  }),
  skew: ({ ms }) => ({ kind: 'jump', ms }),
  observe: (cluster, { targets, done }) => checkClocks(cluster, targets, done.skewed),
})

/**
 * Picks the nodes whose clocks jump. The first episode targets the primary, or a majority if the system has no primary.
 * A majority is realistic: machines that follow the same bad time server jump together, so a quorum of leases expires
 * at once.
 */
const pickTargets = ({ hasPrimaries }: Topology, random: Random, nth: number): Targets => {
  if (nth === 0) return hasPrimaries ? 'primary' : 'majority'
  return random.pick(['one', 'minority', 'majority', 'all', ...(hasPrimaries ? ['primary'] : [])])
}
