/**
 * Statistics of a run, computed from its history: operations and latencies by kind, faults by name, and leader changes.
 * `schism show --json` prints them and `schism show` compares them.
 */
import { z } from 'zod'
import type { History } from '../../checkers/core/history/history.ts'
import { readEpisodes } from '../../checkers/shared/fault-events.ts'
import { readMetEpisodes, readSkippedEpisodes } from '../../checkers/shared/idle-episodes.ts'
import { roundToThousandths } from '../../checkers/shared/quantiles.ts'
import { omitUndefined } from '../defined.ts'
import { measureHistory } from '../report/measure.ts'
import { readRunEvents } from '../report/run-events.ts'
import { tally } from '../tally.ts'

const count = z.number().int().nonnegative()

export const runStatsSchema = z.object({
  operations: count.describe('number of client operations'),
  ok: count,
  okPerSecond: z.number(),
  seconds: z.number().describe('seconds from the start to the last event'),
  kinds: z.array(
    z.object({
      f: z.string(),
      ok: count,
      fail: count,
      info: count,
      latencyMs: z
        .object({ p50: z.number(), p99: z.number(), max: z.number() })
        .exactOptional()
        .describe('latency of ok operations'),
    }),
  ),
  faults: z.array(
    z.object({
      fault: z.string(),
      planned: count,
      held: count.describe('how many episodes were injected'),
      healed: count,
    }),
  ),
  leaderChanges: count.exactOptional().describe('absent if the system does not report its leader'),
  recoveryMs: z.number().exactOptional().describe('time from the last healing until the system served again'),
})
export type RunStats = z.infer<typeof runStatsSchema>

/** Computes the statistics of a history. O(events). */
export const computeRunStats = (history: History): RunStats => {
  const { kinds, operations, ok, okPerSecond, endNs } = measureHistory(history)
  const { leaders, leaderChanges, recoveryMs } = readRunEvents(history)
  return {
    operations,
    ok,
    okPerSecond,
    seconds: roundToThousandths(endNs / 1e9),
    kinds: kinds.map(({ latency, ...kind }) => {
      if (latency === undefined) return kind
      const [p50, p99, max] = [latency.p50, latency.p99, latency.max].map(roundToThousandths)
      return { ...kind, latencyMs: { p50: p50!, p99: p99!, max: max! } }
    }),
    faults: faultsOf(history),
    ...(leaders.length > 0 ? { leaderChanges: leaderChanges.length } : {}),
    ...omitUndefined({ recoveryMs }),
  }
}

const faultsOf = (history: History): RunStats['faults'] => {
  const begun = readEpisodes(history)
  const met = readMetEpisodes(history)
  const planned = tally([...begun, ...readSkippedEpisodes(history)].map(({ fault }) => fault))
  return [...planned].map(([name, times]) => {
    const own = begun.filter(({ fault }) => fault === name)
    return {
      fault: name,
      planned: times,
      held: met.filter(({ fault }) => fault === name).length,
      healed: own.filter(({ healedAt }) => healedAt !== undefined).length,
    }
  })
}
