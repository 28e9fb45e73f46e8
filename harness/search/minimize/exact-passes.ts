/**
 * Passes for runs that are deterministic but take seconds, as on virtual time. Each candidate runs once, several at a
 * time. The smallest candidates come first, because they run fastest and gain the most.
 */
import { isDeepStrictEqual } from 'node:util'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedCall } from '../../../results/contracts/schedule.ts'
import type { Fault } from '../../plugin/fault.ts'
import { readRequestPlan, withRequestPlan } from '../../run/schedule/built-in.ts'
import type { CandidateGenerator, Minimizer, MinimizerPass, MinimizerStrategy } from './minimizer.ts'
import {
  findProofCalls,
  findSetupCalls,
  replaceTriggers,
  shorterFaults,
  shorterGaps,
  truncateRun,
  withCalls,
  withEpisodes,
  withoutInitialDelay,
  withSetupCall,
} from './reductions.ts'
import { measureRunSize, sizeScore, TARGET_SIZE } from './size.ts'
import { findCrashTime, type Violation } from './violation.ts'

/**
 * If the run stays large, candidates are tried with up to this many seeds, each of which perturbs the timing
 * differently.
 */
const MAX_SEEDS = 16
/** A run with at most this many episodes is small enough. */
const MOST_EPISODES = 2
/** The calls of a proof with at most this many are never removed. */
const MAX_KEPT_PROOF = 3
const RACE_SEEDS = 8
const NARROWING_ROUNDS = 5
/** A narrower plan tends to show the violation sooner. So it is first tried in a run of this length, s. */
const BEGINNING_S = 4

/**
 * Runs the candidates that `steps` generate, and keeps the first smaller one that reproduces the anomaly.
 * @param seedOffset is added to the seed, to change the timing
 */
const keepFirstOf = (minimizer: Minimizer, steps: readonly CandidateGenerator[], seedOffset: number) => {
  const scripted = toScript(minimizer.best)
  const seeded = { ...scripted, run: { ...scripted.run, seed: scripted.run.seed + seedOffset } }
  const runs = steps.flatMap((step) => step(seeded))
  const distinct = new Map(runs.map((run) => [JSON.stringify([run.seed, run.schedule]), run]))
  return minimizer.keepFirst(distinct.values())
}

/** How often the search for the shortest beginning halves its interval. */
const END_STEPS = 4
const MANY_CALLS = 128

/**
 * Finds the shortest beginning of a run that shows the anomaly. This keeps a lucky run's luck, because nothing before
 * the cut changes. All candidates continue from one snapshot. A crash or a final read does not say when the harm was
 * done, so this bisects.
 */
const shortenEnd: MinimizerPass = async (minimizer) => {
  const { run, calls } = minimizer.best
  // With few faults, the later passes are faster, but they need a proof that points at some calls.
  const isUnguided = calls.length > MANY_CALLS && findProofCalls(minimizer.best).length === 0
  if (run.schedule.episodes.length <= (isUnguided ? 0 : MOST_EPISODES)) return
  const tryEnd = (endS: number) => keepFirstOf(minimizer, [(found) => [truncateRun(found.run, endS)]], 0)
  let tooEarly = findProofCalls(minimizer.best).at(-1)?.at
  if (tooEarly !== undefined && (await tryEnd(tooEarly))) return
  let enough = Math.max(calls.at(-1)?.at ?? 0, ...run.schedule.episodes.map(({ at = 0 }) => at))
  tooEarly ??= 0
  for (let step = 0; step < END_STEPS && enough - tooEarly > 1; step++) {
    const middle: number = (tooEarly + enough) / 2
    if (await tryEnd(middle)) enough = middle
    else tooEarly = middle
  }
}

const removeCallsAndFaults: MinimizerPass = async (minimizer) => {
  const steps = [
    endAtCrash,
    keepProof(0),
    withoutFaults,
    keepKeysOfProof,
    keepLastFaults,
    isolateRace,
    keepProof(TARGET_SIZE.operations),
    removeLaterCalls,
    keepProof(32, 128),
    removeEpisodes,
    reseedRace,
    removeCalls,
  ]
  for (let offset = 0; offset < MAX_SEEDS && !minimizer.isOver(); offset++) {
    while (await keepFirstOf(minimizer, steps, offset));
    const { operations, episodes } = measureRunSize(minimizer.best)
    if (operations <= TARGET_SIZE.operations && episodes <= MOST_EPISODES) break
  }
}

/** Returns the variants of a run in which one episode has a narrower plan (`Fault.narrow`). */
const listNarrowerRuns = ({ best, faults }: Minimizer): readonly RunRecord[] => {
  const { run, executed } = best
  const { episodes } = run.schedule
  if (!episodes.some(({ fault }) => faults.get(fault)?.narrow)) return []
  const proving = findProofCalls(best)
  return executed.executed.flatMap((one) => {
    if ('skipped' in one) return []
    const planned = episodes[one.episode]!
    const suspectTimesS = proving.map(({ at }) => at - one.at)
    const outcome = { healEvidence: one.healEvidence, suspectTimesS }
    const plans = faults.get(one.fault)?.narrow?.(planned.plan, outcome) ?? []
    return plans.map((plan) => withEpisodes(run, episodes.with(one.episode, { ...planned, plan })))
  })
}

/** Returns the same run unless it can end sooner without losing an episode or a listed call. */
const keepBeginning = (run: RunRecord): RunRecord => {
  const { episodes, calls } = run.schedule
  if (calls !== undefined || episodes.some(({ at = Infinity }) => at > BEGINNING_S / 2)) return run
  const shorter = episodes.map((one) => ({ ...one, for: Math.min(one.for, BEGINNING_S - one.at!) }))
  return { ...withEpisodes(run, shorter), timeLimitS: Math.min(run.timeLimitS, BEGINNING_S + 1) }
}

/** This comes first, because a fault that acts at random seldom hits the same spot again once calls are missing. */
const narrowFaults: MinimizerPass = async (minimizer) => {
  if (listNarrowerRuns(minimizer).length === 0) return
  while (minimizer.best.run.schedule.episodes.length > 1)
    if (!(await keepFirstOf(minimizer, [removeEpisodes], 0))) break
  for (let round = 0; round < NARROWING_ROUNDS && !minimizer.isOver();) {
    const runs = listNarrowerRuns(minimizer).map((run) =>
      round === 0 ? keepBeginning(run) : { ...run, seed: run.seed + round - 1 },
    )
    const distinct = new Map(runs.map((run) => [JSON.stringify(run.schedule), run]))
    const found = await minimizer.find(distinct.values())
    minimizer.best = found ?? minimizer.best
    round = found ? 0 : round + 1
  }
}

const shorten: MinimizerPass = async (minimizer) => {
  while (await keepFirstOf(minimizer, [shortenTimes], 0));
}

/** The numbers of words to which the name of a request is cut, if the fault still hits the right one. */
const REQUEST_WORDS = [3, 6]

/**
 * A fix often changes the request that a finding names, as by a new header. With a shorter name, the finding still
 * tests that fix.
 */
const shortenRequests: MinimizerPass = async (minimizer) => {
  for (const count of REQUEST_WORDS) {
    const { run } = minimizer.best
    const episodes = run.schedule.episodes.map((episode) => {
      const { request } = readRequestPlan(episode.plan)
      return request ? withRequestPlan(episode, { request: request.split(' ').slice(0, count).join(' ') }) : episode
    })
    if (isDeepStrictEqual(episodes, run.schedule.episodes)) return
    const candidate = { ...run, schedule: { ...run.schedule, episodes } }
    minimizer.best = (await minimizer.find([candidate])) ?? minimizer.best
  }
}

/** Tries the run without each of its faults, so that the finding can say whether it needs them all. */
const tryEachFault: MinimizerPass = async (minimizer) => {
  for (let isSmaller = true; isSmaller;) {
    minimizer.forgetFailures()
    const before = minimizer.refutations
    isSmaller = await keepFirstOf(minimizer, [removeOneEpisode], 0)
    const { episodes, calls } = minimizer.best.run.schedule
    // A run that has never shown the anomaly with listed calls may lose it for that reason alone.
    minimizer.needsAllFaults = !isSmaller && calls !== undefined && minimizer.refutations - before >= episodes.length
  }
}

/** The calls of a warm start would be in the finding's history, and most bugs do not need them. */
const startCold: MinimizerPass = async (minimizer) => {
  const { run } = minimizer.best
  if (run.schedule.start !== 'warm') return
  minimizer.best = (await minimizer.find([{ ...run, schedule: { ...run.schedule, start: 'idle' } }])) ?? minimizer.best
}

/** The idle times that a finding may need, s. Each lies a little beyond a usual lifetime. */
const IDLE_TIMES_S = [65, 330, 930, 1830, 3660]

/** Many bugs that an old system shows need no age, or less. */
const startYounger: MinimizerPass = async (minimizer) => {
  const { run } = minimizer.best
  const { idle, ...schedule } = run.schedule
  if (idle === undefined) return
  const shorter = IDLE_TIMES_S.filter((s) => s < 0.9 * idle.for).map((s) => ({
    ...schedule,
    idle: { ...idle, for: s },
  }))
  const runs = [schedule, ...shorter].map((one) => ({ ...run, schedule: one }))
  minimizer.best = (await minimizer.find(runs)) ?? minimizer.best
}

export const exactStrategy: MinimizerStrategy = {
  passes: [
    startCold,
    (minimizer) => minimizer.withinShare(0.6, narrowFaults),
    shortenEnd,
    (minimizer) => minimizer.withinShare(0.85, removeCallsAndFaults),
    (minimizer) => minimizer.withinShare(0.5, startYounger),
    (minimizer) => minimizer.withinShare(0.5, shorten),
    shortenRequests,
    tryEachFault,
  ],
  isRuledOut: (candidate, failed) => isPartOf(candidate, failed),
  isSmaller: (found, best) => sizeScore(found) < sizeScore(best),
}

/** Whether a run has at most one fault, which acts at one place, and no call that a pass would try to remove. */
export const isMinimal = (found: Violation, faults: ReadonlyMap<string, Fault>): boolean => {
  const { calls, episodes, idle } = found.run.schedule
  if (calls === undefined || idle !== undefined || episodes.length > 1) return false
  if (episodes.some(({ fault }) => !faults.get(fault)?.listPoints || faults.get(fault)!.narrow)) return false
  return calls.length <= 1 || (calls.length <= MAX_KEPT_PROOF && findProofCalls(found).length === calls.length)
}

/** For a run that is minimal. These passes only make its finding outlast changes of the code, and check its fault. */
export const keepingStrategy: MinimizerStrategy = {
  ...exactStrategy,
  passes: [startCold, shortenRequests, tryEachFault],
}

/**
 * Whether a run has the same faults as `other` and a subset of its calls. Such a run is skipped if `other` was valid.
 */
const isPartOf = ({ seed, schedule }: RunRecord, other: RunRecord): boolean => {
  if (seed !== other.seed || schedule.start !== other.schedule.start) return false
  if (!isDeepStrictEqual(schedule.idle, other.schedule.idle)) return false
  if (!isDeepStrictEqual(schedule.episodes, other.schedule.episodes)) return false
  // While faults are narrowed, the workload still generates the calls.
  if (!schedule.calls || !other.schedule.calls) return schedule.calls === other.schedule.calls
  const calls = new Set(other.schedule.calls.map((call) => JSON.stringify(call)))
  return schedule.calls.every((call) => calls.has(JSON.stringify(call)))
}

/** The same run with the recorded calls instead of the workload, and with times instead of triggers. */
const toScript = (found: Violation): Violation => {
  const [timed = found.run] = replaceTriggers(found.run, found.executed, found.episodeTimes)
  // Use each call's planned time. Calls start slightly late, so recorded times would drift further with every
  // candidate.
  const planned = [...(timed.schedule.calls ?? [])]
  const calls = found.calls.map((call) => {
    const place = planned.findIndex(({ thread }) => thread === call.thread)
    return place === -1 ? call : { ...call, at: planned.splice(place, 1)[0]!.at }
  })
  return { ...found, calls, run: withCalls(timed, calls) }
}

/**
 * Keeps the calls of the proof, and adds the nearest other calls up to each size. Tries each size first with only the
 * faults that are active around that time, then with all faults.
 */
const keepProof =
  (...sizes: readonly number[]): CandidateGenerator =>
  (found) => {
    const { run, calls } = found
    const all = findProofCalls(found)
    const proving = all.length > TARGET_SIZE.operations ? all.slice(-TARGET_SIZE.operations / 2) : all
    const distance = ({ at, key }: PlannedCall): number =>
      Math.min(...proving.map((one) => Math.abs(one.at - at) * (one.key === key ? 1 : 10)))
    const nearest = calls.toSorted((a, b) => distance(a) - distance(b))
    return sizes
      .map((size) => Math.max(size, proving.length))
      .filter((count) => count > 0 && count < calls.length)
      .flatMap((count) => {
        const some = nearest.slice(0, count).toSorted((a, b) => a.at - b.at)
        const fewer = withCalls(run, some)
        const during = run.schedule.episodes.filter(
          ({ at = 0, for: length }) => at <= some.at(-1)!.at + 1 && at + length >= some[0]!.at - 1,
        )
        return [withoutInitialDelay(withEpisodes(fewer, during)), fewer]
      })
      .map((candidate) => withSetupCall(candidate, findSetupCalls(calls)))
  }

/** Calls that begin within this many seconds of each other may race. Calls that are `APART_S` seconds apart do not. */
const RACE_S = 0.02
const APART_S = 0.1

/**
 * In a busy run, two calls of the proof race by chance. These variants make each such pair race on purpose, and move
 * the other calls out of the way. Both clients read first, so that opening a connection does not delay the racing
 * calls.
 */
const isolateRace: CandidateGenerator = (found) => {
  const { run, calls } = found
  const proving = findProofCalls(found)
  if (calls.length <= TARGET_SIZE.operations || proving.length > TARGET_SIZE.operations - 2) return []
  const read = calls.find(({ f }) => f === 'read')
  return [0, 1].flatMap((kept) =>
    proving
      .slice(1)
      .flatMap((second, place) => {
        const first = proving[place]!
        if (first.thread === second.thread || second.at - first.at > RACE_S) return []
        const meeting = Math.max(first.at, (place + 2) * APART_S)
        const moved = proving.map((call, nth) => {
          const offset = call.at - first.at
          return {
            ...call,
            at: meeting + (call === second ? kept * offset : offset + (nth - place) * APART_S),
          }
        })
        const opening = read
          ? [first, second].map(({ thread }) => ({ ...read, thread, at: moved[0]!.at - APART_S }))
          : []
        const all = [...opening, ...moved].map((call) => ({ ...call, at: Math.max(0, call.at) }))
        return [withSetupCall(withoutInitialDelay(withCalls(run, all)), findSetupCalls(calls))]
      })
      .reverse(),
  )
}

/**
 * Retries the small race candidates with other seeds, and so other delays. They run faster than large ones, and gain
 * more.
 */
const reseedRace: CandidateGenerator = (found) => {
  const isolated = isolateRace(found)
  // Skip this step for runs with faults, where calls that are close together are probably a coincidence.
  if (isolated.length === 0 || found.run.schedule.episodes.length > 0) return []
  const runs = [...isolated, ...keepProof(TARGET_SIZE.operations)(found).slice(0, 1)]
  return Array.from({ length: RACE_SEEDS }, (_, nth) =>
    runs.map((run) => ({ ...run, seed: run.seed + (nth + 1) * MAX_SEEDS })),
  ).flat()
}

/** Drops the calls that begin after the last call of the proof, because they rarely cause the violation. */
const removeLaterCalls: CandidateGenerator = (found) => {
  const lastS = Math.max(...findProofCalls(found).map(({ at }) => at))
  const earlier = found.calls.filter(({ at }) => at <= lastS)
  return earlier.length > 0 && earlier.length < found.calls.length ? [withCalls(found.run, earlier)] : []
}

/** Ends the run at its crash, first with only the last calls before it. */
const endAtCrash: CandidateGenerator = (found) => {
  const crashS = findCrashTime(found)
  if (crashS === undefined) return []
  const run = truncateRun(found.run, crashS)
  const few = withCalls(run, run.schedule.calls!.slice(-TARGET_SIZE.operations))
  return [withSetupCall(few, findSetupCalls(found.calls)), run].filter(
    ({ schedule }) => schedule.calls!.length < found.calls.length,
  )
}

/** The list without one half, without one quarter, and so on, for at most `maxParts` parts. */
const withoutParts = <T>(list: readonly T[], maxParts: number): readonly (readonly T[])[] =>
  [2, 4, 8, 16]
    .filter((parts) => parts <= maxParts)
    .flatMap((parts) => {
      const size = Math.ceil(list.length / parts)
      return list.flatMap((_, at) => (at % size === 0 ? [list.toSpliced(at, size)] : []))
    })

const withoutFaults: CandidateGenerator = ({ run }) => (run.schedule.episodes.length > 0 ? [withEpisodes(run, [])] : [])

const keepKeysOfProof: CandidateGenerator = (found) => {
  const keys = new Set(findProofCalls(found).map(({ key }) => key))
  const kept = found.calls.filter(({ key }) => keys.has(key))
  return kept.length > 0 && kept.length < found.calls.length ? [withCalls(found.run, kept)] : []
}

/** Once the end is cut off, the last faults are the likeliest causes. A latency from the start of the run stays too. */
const keepLastFaults: CandidateGenerator = ({ run }) => {
  const { episodes } = run.schedule
  return [1, 2, 4]
    .map((count) => episodes.filter(({ at }, nth) => at === 0 || nth >= episodes.length - count))
    .filter(({ length }) => length < episodes.length - 1)
    .map((kept) => withEpisodes(run, kept))
}

/** The last episode goes first, so that the run continues from a late snapshot. */
const removeOneEpisode: CandidateGenerator = ({ run }) =>
  run.schedule.episodes.map((_, nth) => withEpisodes(run, run.schedule.episodes.toSpliced(nth, 1))).reverse()

const removeEpisodes: CandidateGenerator = ({ run }) =>
  withoutParts(run.schedule.episodes, 16).map((episodes) => withEpisodes(run, episodes))

/** Generates candidates with chunks of calls removed. */
const removeCalls: CandidateGenerator = (found) => {
  const { run, calls } = found
  const proving = findProofCalls(found)
  const needed = proving.length <= MAX_KEPT_PROOF ? proving : []
  const others = calls.filter((call) => !needed.includes(call))
  return withoutParts(others, 8)
    .map((kept) => calls.filter((call) => kept.includes(call) || needed.includes(call)))
    .map((kept) => withCalls(run, kept))
}

/** Generates candidates with shorter delays and faults. Only those that lower the time limit are worth a run. */
const shortenTimes: CandidateGenerator = ({ run }) =>
  [withoutInitialDelay(run), ...shorterFaults(run), ...shorterGaps(run).slice(0, 2)].filter(
    ({ timeLimitS }) => timeLimitS < run.timeLimitS,
  )
