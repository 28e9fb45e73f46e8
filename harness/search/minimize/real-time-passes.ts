/**
 * Passes for runs in real time, where the same run does not always show its violation. Each candidate runs once in
 * each of two rounds, and is kept if it shows the anomaly.
 */
import { isDeepStrictEqual } from 'node:util'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import type { MinimizerPass, MinimizerStrategy, Reduction } from './minimizer.ts'
import { withCalls, withEpisodes } from './reductions.ts'

/**
 * How often each candidate is tried. With two rounds, a candidate that reproduces half of the time is missed with
 * probability 1/4.
 */
export const TRIES_PER_CANDIDATE = 2

const MIN_TIME_LIMIT_S = 2
const MIN_CLIENTS = 2
/** Time before the first fault and after the last one, s. */
const AROUND_S = { before: 1, after: 2 }

/** Halves a parameter. Scripted runs are skipped, because their calls need the full time and all clients. */
const halve =
  (name: 'timeLimitS' | 'concurrency', least: number): Reduction =>
  (run) => {
    const half = Math.ceil(run[name] / 2)
    return !run.schedule.calls && half >= least && half < run[name] ? [{ ...run, [name]: half }] : []
  }

/** Moves all faults to the beginning, and ends the run soon after them. */
const withoutDelays = (run: RunRecord): RunRecord | undefined => {
  const { schedule, timeLimitS } = run
  const { episodes } = schedule
  const starts = episodes.flatMap(({ at }) => at ?? [])
  if (schedule.calls || starts.length === 0 || starts.length < episodes.length) return undefined
  const delay = Math.max(0, Math.min(...starts) - AROUND_S.before)
  const moved = episodes.map((episode) => ({ ...episode, at: roundSeconds(episode.at! - delay) }))
  const end = Math.max(...moved.map(({ at, for: length }) => at + length)) + AROUND_S.after
  if (Math.ceil(end) >= timeLimitS) return undefined
  return { ...run, schedule: { episodes: moved }, timeLimitS: Math.ceil(end) }
}

/**
 * Tries every reduction once. Retries wait for the next round, because an early success makes the other candidates
 * shorter.
 */
const reduceOnce: MinimizerPass = async (minimizer) => {
  minimizer.forgetFailures()
  const { run } = minimizer.best
  if (run.schedule.episodes.length > 0) await minimizer.tryCandidate(withEpisodes(run, []))
  await minimizer.removeParts(({ schedule }) => schedule.episodes, withEpisodes)
  const shorter = withoutDelays(minimizer.best.run)
  if (shorter !== undefined) await minimizer.tryCandidate(shorter)
  await minimizer.applyWhilePossible(halve('timeLimitS', MIN_TIME_LIMIT_S))
  await minimizer.applyWhilePossible(halve('concurrency', MIN_CLIENTS))
  await minimizer.removeParts(({ schedule }) => schedule.calls ?? [], withCalls)
}

const describe = ({ schedule, timeLimitS, concurrency }: RunRecord) => [schedule, timeLimitS, concurrency]

export const realTimeStrategy: MinimizerStrategy = {
  passes: Array(TRIES_PER_CANDIDATE).fill(reduceOnce),
  // Different reductions may produce the same candidate.
  isRuledOut: (candidate, failed) => isDeepStrictEqual(describe(candidate), describe(failed)),
}
