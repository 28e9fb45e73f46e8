/**
 * Cuts a run by the times at which things happened, which often differ from the plan. For example, a pause of a node
 * that is down waits five seconds for evidence, and delays all later episodes. Calls are not delayed, so a cut by
 * planned times would separate the faults from the calls that raced with them.
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { chooseClientNode } from '../../../results/contracts/run-parameters.ts'
import { keepLengths, type PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Random } from '../../plugin/random.ts'
import { roundToTenthMs, withCalls, withEpisodes } from './reductions.ts'
import type { Violation } from './violation.ts'

/** An episode that begins or ends within this time of its plan is punctual, s. */
const PUNCTUAL_S = 0.05

/** The episodes that took effect, in their order and with exact times. */
export const listEffectiveEpisodes = ({ executed, result }: Violation) => {
  const done = executed.executed
    .flatMap((one) => {
      if ('skipped' in one || !one.evidence.held) return []
      const times = result.activity?.episodeTimes?.find(({ episode }) => episode === one.episode)
      const { from = one.at, to = one.at + one.for } = times ?? {}
      return [{ ...one, at: roundToTenthMs(from), to: roundToTenthMs(to) }]
    })
    .toSorted((a, b) => a.at - b.at)
  // If the next episode of the same fault has replaced this one, the history records the heal a little later.
  return done.flatMap((one, place) => {
    const next = done.slice(place + 1).find(({ fault }) => fault === one.fault)
    const length = roundToTenthMs(Math.min(one.to, next?.at ?? one.to) - one.at)
    return length > 0 ? [{ ...one, for: length }] : []
  })
}

/**
 * An aimed episode waits for an event within its planned span. A fixed time would miss that event in any variant of the
 * run.
 */
const isAimed = (episode: PlannedEpisode): boolean => 'aim' in episode

/** Whether each episode took effect, at its planned time. */
export const ranOnSchedule = (found: Violation): boolean =>
  listEffectiveEpisodes(found).filter(
    ({ at, for: length, planned }) =>
      isAimed(planned) ||
      (planned.at !== undefined &&
        planned.until === undefined &&
        Math.max(at - planned.at, length - planned.for) < PUNCTUAL_S),
  ).length === found.run.schedule.episodes.length

/**
 * The run as it happened: its recorded calls, and the episodes that took effect, at their actual times.
 * @param targets `actual` replaces words such as `primary` by the nodes that were hit
 */
export const toTimeline = (found: Violation, targets: 'planned' | 'actual'): RunRecord => {
  const episodes = listEffectiveEpisodes(found).map(
    ({ at, for: length, fault, plan, planned }): PlannedEpisode =>
      isAimed(planned)
        ? planned
        : {
            at,
            for: length,
            fault,
            plan: targets === 'planned' ? planned.plan : plan,
          },
  )
  const schedule = { ...found.run.schedule, ...keepLengths(found.executed.executed) }
  return withCalls(withEpisodes({ ...found.run, schedule }, episodes), found.calls)
}

/** The planned episodes in the order in which they began. Those that never began come last. */
export const sortByActualStart = ({ run, executed }: Violation): readonly PlannedEpisode[] => {
  const starts = new Map(executed.executed.flatMap((one) => ('skipped' in one ? [] : [[one.episode, one.at]])))
  const startOf = (place: number): number => starts.get(place) ?? Number.MAX_VALUE
  const { episodes } = run.schedule
  return [...episodes.keys()].sort((a, b) => startOf(a) - startOf(b)).map((nth) => episodes[nth]!)
}

/**
 * Permutes the nodes of each role, in the faults and for the clients. Early faults often matter only because they made
 * another node the leader. Without them, the same faults and calls must go to other nodes.
 */
export const permuteNodes = (run: RunRecord, chance: Random): RunRecord => {
  const { members, placement, schedule } = run
  const names = new Map<unknown, string>(
    [...new Set(members.map(({ role }) => role))].flatMap((role) => {
      const alike = members.filter((one) => one.role === role).map(({ name }) => name)
      return chance.shuffle(alike).map((name, nth) => [alike[nth], name] as const)
    }),
  )
  const episodes = JSON.parse(JSON.stringify(schedule.episodes), (_, one) => names.get(one) ?? one)
  const serving = members.filter(({ serves }) => serves).map(({ name }) => name)
  const threads: number[] = []
  for (let old = 0; old < run.concurrency; old++) {
    const node = names.get(serving[chooseClientNode(old, placement, serving.length)])!
    let thread = Math.max(0, serving.indexOf(node))
    while (threads.includes(thread)) thread += serving.length
    threads.push(thread)
  }
  const calls = (schedule.calls ?? []).map((call) => ({ ...call, thread: threads[call.thread]! }))
  const concurrency = 1 + Math.max(0, ...calls.map(({ thread }) => thread))
  return { ...withCalls(withEpisodes(run, episodes), calls), placement: 'spread', concurrency }
}
