/** Candidates for a run with a series of brief faults, each of which waits for its request. */
import type { CandidateGenerator } from './minimizer.ts'
import {
  findProofCalls,
  findSetupCalls,
  roundToTenthMs,
  withCalls,
  withEpisodes,
  withoutInitialDelay,
  withSetupCall,
} from './reductions.ts'
import { TARGET_SIZE } from './size.ts'
import { findCrashTime } from './violation.ts'

/** A run with at most this many episodes is small enough. */
export const MOST_EPISODES = 2
/** An episode of at most this length acts at one instant, s. */
export const BRIEF_S = 0.01
const MAX_SUSPECTS = 12

/**
 * Tries the calls of the proof with each brief fault that has acted after the first of them. Such a fault waits for its
 * request, and the later ones wait for it. So a whole series of them does not work with fewer calls.
 */
export const keepOneBriefFault: CandidateGenerator = (found) => {
  const { run, calls, executed } = found
  const proving = findProofCalls(found)
  const brief = run.schedule.episodes.filter(({ for: length }) => length <= BRIEF_S)
  if (brief.length <= MOST_EPISODES || proving.length === 0) return []
  const beginS = proving[0]!.at
  // A fault that began before the proof may have hit a blocking request, which an earlier call has caused.
  const before = calls.filter(({ at }) => at < beginS).slice(-TARGET_SIZE.operations)
  return executed.executed
    .flatMap((one) => ('skipped' in one || one.planned.for > BRIEF_S ? [] : one))
    .filter(({ at, installMs, evidence }) => evidence.held && at + installMs / 1000 >= beginS)
    .slice(0, MAX_SUSPECTS)
    .flatMap(({ at, planned }) =>
      (at < beginS ? [proving, [...before, ...proving]] : [proving]).map((kept) =>
        withEpisodes(withCalls(run, kept), [
          { ...planned, at: roundToTenthMs(kept === proving ? at : Math.min(at, kept[0]!.at)) },
        ]),
      ),
    )
    .map((candidate) => withSetupCall(withoutInitialDelay(candidate), findSetupCalls(calls)))
}

/**
 * A crash has no proof, but it has a time. This tries the last brief fault that acted before it alone, first with few
 * calls. Then it tries the series up to that fault.
 */
export const keepBriefFaultsBeforeCrash: CandidateGenerator = (found) => {
  const { run, calls, executed } = found
  const crashS = findCrashTime(found)
  if (crashS === undefined || run.schedule.episodes.length <= 1) return []
  // The executed schedule rounds its times, so a fault can seem to act just after the crash that it caused.
  const last = executed.executed
    .flatMap((one) => ('skipped' in one || one.planned.for > BRIEF_S ? [] : one))
    .findLast(({ at, installMs, evidence }) => evidence.held && at + installMs / 1000 <= crashS + BRIEF_S)
  if (last === undefined) return []
  const earlier = calls.filter(({ at }) => at <= crashS)
  const alone = withEpisodes(run, [{ ...last.planned, at: roundToTenthMs(last.at) }])
  return [
    withSetupCall(withCalls(alone, earlier.slice(-TARGET_SIZE.operations)), findSetupCalls(calls)),
    withCalls(alone, earlier),
    withCalls(withEpisodes(run, run.schedule.episodes.slice(0, last.episode + 1)), earlier),
  ]
}
