/**
 * Generates variants of a failing container run, to reproduce its violation in the deterministic virtual machine. An exact
 * copy would rarely work, because the machine is slower and may elect a different leader. The variants keep the faults
 * closest to the proof, and vary their number, their target nodes, their timing and the seed.
 */
import type { RunRecord } from '../../../results/run.ts'
import type { PlannedEpisode } from '../../../results/schedule.ts'
import { random } from '../../base/random.ts'
import { backends } from '../../run/backends.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { jitterFaults, replaceTriggers } from '../minimize/reductions.ts'
import type { Violation } from '../minimize/violation.ts'

/** Seconds to keep before the first fault and after the last one. */
const MARGIN_S = 1
/** How many faults each variant keeps. Successive variants cycle through this list. */
const WIDTHS = [1, 1, 2, 1, 3, Number.POSITIVE_INFINITY]

/** Yields variants forever. */
export const generateNearbyRuns = function* (found: Violation): Generator<RunRecord, never> {
  const { run } = found
  for (let nth = 0; ; nth++) {
    const seed = run.seed + nth
    const chance = random(seed).fork('nearby')
    const cut = run.schedule.calls ? run : cutAroundProof(found, WIDTHS[nth % WIDTHS.length]!)
    const episodes = cut.schedule.episodes.map((episode) => rotateNodes(episode, run, nth))
    const variant = { ...cut, seed, schedule: { ...cut.schedule, episodes } }
    yield {
      ...(nth < WIDTHS.length ? variant : jitterFaults(variant, chance)),
      cluster: 'vm',
      lenientFaults: true,
      rate: Math.min(run.rate, backends.vm.maxRate!),
    }
  }
}

const cutAroundProof = ({ run, executed, calls, anomaly }: Violation, width: number): RunRecord => {
  const { quietTimeS: _, ...timed } = replaceTriggers(run, executed)[0] ?? run
  const proofS = calls.findLast(({ index }) => anomaly.ops.includes(index))?.at ?? 0
  const distance = ({ at = 0, for: length }: PlannedEpisode): number =>
    Math.max(0, at - proofS, proofS - at - length)
  const kept = timed.schedule.episodes.toSorted((a, b) => distance(a) - distance(b)).slice(0, width)
  if (kept.length === 0) return { ...timed, timeLimitS: Math.min(run.timeLimitS, 5 * width) }
  const from = Math.max(0, Math.min(...kept.map(({ at }) => at!)) - MARGIN_S)
  const to = Math.max(proofS, ...kept.map(({ at, for: length }) => at! + length)) + MARGIN_S
  const episodes = kept
    .map((episode) => ({ ...episode, at: roundSeconds(episode.at! - from) }))
    .toSorted((a, b) => a.at - b.at)
  return { ...timed, schedule: { episodes }, timeLimitS: Math.ceil(to - from) }
}

/** Replaces each node named in the fault with the node `by` positions later among those of the same role. */
const rotateNodes = (episode: PlannedEpisode, { members }: RunRecord, by: number): PlannedEpisode =>
  JSON.parse(JSON.stringify(episode), (_, value) => {
    const member = members.find(({ name }) => name === value)
    if (member === undefined) return value
    const alike = members.filter(({ role }) => role === member.role)
    return alike[(alike.indexOf(member) + by) % alike.length]!.name
  })
