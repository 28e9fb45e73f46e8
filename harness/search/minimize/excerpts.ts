/**
 * Guesses the few moments of a run that cause its violation, and joins them into a short run.
 *
 * Removing one episode at a time fails if the episodes only carry a state from the cause to the symptom. For example, a
 * leader is cut off with an uncommitted write, five other faults happen to keep it from catching up, and then it
 * restarts. Each of the five is needed, yet none matters: a partition that lasts until the restart has the same effect.
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { MAX_SEED } from '../../../results/contracts/run-parameters.ts'
import type { PlannedCall, PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Random } from '../../plugin/random.ts'
import type { System } from '../../plugin/system.ts'
import { drawLogUniform } from '../hunt/patterns.ts'
import {
  findProofCalls,
  keepTimeSpan,
  limitGaps,
  reseed,
  roundToTenthMs,
  smallerOptions,
  withCalls,
  withEpisodes,
  withoutInitialDelay,
  withSetupCall,
} from './reductions.ts'
import { listEffectiveEpisodes, permuteNodes, toTimeline } from './timeline.ts'
import type { Violation } from './violation.ts'

/** Calls are kept within a distance from each chosen moment. This is the range of that distance, s. */
const RADIUS_S = { from: 0.005, to: 1 }
/**
 * The range of the longest idle time in an excerpt, s. The upper end leaves time for a failover or the end of a lease.
 */
const GAP_S = { from: 0.2, to: 5 }
/** The range of the time for which clients work before the first episode of a tail, s. */
const LEAD_S = { from: 0.03, to: 0.5 }
const SHORTEST_TAIL_S = 0.3
/** The time between earlier calls of the proof that move to the start of a tail, s. */
const PROOF_GAP_S = 0.03
/** An episode that begins or ends within this time of a call of the proof is a suspect, s. */
const NEAR_S = 0.3
/** How much more often a suspect is kept than another episode. */
const SUSPICION = 5
/** Of a longer proof, this many calls are drawn. */
const MAX_PROOF_CALLS = 10

/**
 * Draws a variant with a few of the episodes, the calls around them and around the proof, and less idle time. Small
 * variants are the most likely, because they cost the least and gain the most.
 * @param setUp the calls that initialize the workload
 */
export const sampleSmallerRun = (
  found: Violation,
  { system, setUp }: { readonly system: System; readonly setUp: readonly PlannedCall[] },
  chance: Random,
): RunRecord => {
  const whole = toTimeline(found, chance.pick(['planned', 'actual']))
  const proving = chance.shuffle(findProofCalls(found)).slice(0, MAX_PROOF_CALLS)
  const draft = { found, whole, proving, chance }
  const cut = chance.int(0, 1) === 0 ? keepTail(draft) : keepMoments(draft)
  const run = withSetupCall(withoutInitialDelay(cut), setUp)
  const moved = chance.int(0, 1) === 0 ? run : permuteNodes(run, chance)
  // Fewer calls may need smaller options, for example to reach a snapshot.
  const tuned = chance.int(1, 3) === 1 ? chance.pick([moved, ...smallerOptions(moved, system)]) : moved
  return reseed(tuned, chance.int(0, MAX_SEED))
}

interface Draft {
  readonly found: Violation
  readonly whole: RunRecord
  readonly proving: readonly PlannedCall[]
  readonly chance: Random
}

/** Keeps everything from shortly before one of the episodes, or from any moment, and the earlier calls of the proof. */
const keepTail = ({ whole, proving, chance }: Draft): RunRecord => {
  const { episodes, calls = [] } = whole.schedule
  const end = calls.at(-1)?.at ?? 0
  const first = episodes.at(-Math.round(drawLogUniform({ from: 1, to: episodes.length }, chance)))
  const from =
    first === undefined || chance.int(1, 4) === 1
      ? end - drawLogUniform({ from: SHORTEST_TAIL_S, to: end }, chance)
      : first.at! - drawLogUniform(LEAD_S, chance)
  const tail = keepTimeSpan(whole, from, Number.POSITIVE_INFINITY)
  const earlier = proving
    .filter(({ at }) => at < from)
    .toSorted((a, b) => a.at - b.at)
    .map((call, nth, { length }) => ({
      ...call,
      at: Math.max(call.at, from - (length - nth) * PROOF_GAP_S),
    }))
  return withCalls(tail, [...earlier, ...tail.schedule.calls!])
}

/**
 * Keeps some episodes, and the calls near their starts, their ends and the proof. Shortens the idle time in between.
 */
const keepMoments = (draft: Draft): RunRecord => {
  const { found, whole, proving, chance } = draft
  const places = drawPlaces(draft)
  const episodes = bridgeGaps(whole.schedule.episodes, places, chance)
  const moments = [
    // An aimed episode begins later than its planned time.
    ...listEffectiveEpisodes(found).flatMap(({ at }, place) => (places.includes(place) ? [at] : [])),
    ...episodes.flatMap(({ at = 0, for: length }) => [at, at + length]),
    ...proving.map(({ at }) => at),
    found.calls.at(-1)?.at ?? 0,
  ]
  const radius = drawLogUniform(RADIUS_S, chance)
  const calls = found.calls.filter(({ at }) => moments.some((one) => Math.abs(one - at) <= radius))
  return limitGaps(withCalls(withEpisodes(whole, episodes), calls), drawLogUniform(GAP_S, chance))
}

/**
 * Draws the indexes of the episodes to keep. The minimizer has removed the later episodes, so the last one is needed.
 * The others are those just before it, or suspects: episodes that hit the same node as the last one, or that are near
 * the proof.
 */
const drawPlaces = ({ found, proving, chance }: Draft): readonly number[] => {
  const episodes = listEffectiveEpisodes(found)
  const last = episodes.at(-1)
  if (last === undefined) return []
  const count = Math.min(
    episodes.length,
    chance.int(0, 1) === 0 ? chance.int(1, 3) : Math.round(episodes.length ** chance.float()),
  )
  if (chance.int(1, 3) === 1) return [...episodes.keys()].slice(-count)
  const isNearProof = (time: number) => proving.some(({ at }) => Math.abs(at - time) < NEAR_S)
  const ranks = episodes.map((one) => {
    const isSameNode = one.targets.some((name) => last.targets.includes(name))
    const clues = [isSameNode, isNearProof(one.at) || isNearProof(one.to)].filter(Boolean).length
    // Sorting by exponential variates draws a weighted sample (Efraimidis and Spirakis, 2006).
    return one === last ? -1 : -Math.log(1 - chance.float()) / SUSPICION ** clues
  })
  return [...episodes.keys()]
    .sort((a, b) => ranks[a]! - ranks[b]!)
    .slice(0, count)
    .sort((a, b) => a - b)
}

/**
 * Keeps the episodes at these indexes. Sometimes an episode takes over from removed ones, and lasts until or beyond the
 * next.
 */
const bridgeGaps = (
  all: readonly PlannedEpisode[],
  places: readonly number[],
  chance: Random,
): readonly PlannedEpisode[] =>
  places.map((place, nth) => {
    const [one, next] = [all[place]!, all[places[nth + 1] ?? -1]]
    if (next === undefined || next === all[place + 1] || chance.int(0, 1) === 0) return one
    const end = next.at! + (next.fault === one.fault ? 0 : chance.pick([0, next.for]))
    return { ...one, for: Math.max(one.for, roundToTenthMs(end - one.at!)) }
  })
