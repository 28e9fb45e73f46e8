/**
 * Reads cluster events from a history's nemesis entries: faults, leader changes and phases. A history may come from
 * another tool, so fields of the wrong type count as absent.
 */

import type { History } from '../../checkers/core/history/history.ts'
import { readPowerLosses, readRequestHit } from '../../checkers/shared/fault-effects.ts'
import { type Episode, type Json, readEpisodes, readObservations } from '../../checkers/shared/fault-events.ts'
import { isRefusedCommand, readSkippedEpisodes } from '../../checkers/shared/idle-episodes.ts'
import type { ClusterNumbers } from '../archive/verdict.ts'
import { omitUndefined } from '../defined.ts'
import { readJepsenEpisodes } from './jepsen-faults.ts'
import { formatSeconds, formatValue, pluralize, printableLine } from './text.ts'

/** One fault as reports show it. Texts are printable lines; times are ns since the run began. */
export type FaultView = ReturnType<typeof faultView>

/** A node that was not a leader before now claims leadership. */
export interface LeaderChange {
  readonly timeNs: number
  readonly from: readonly string[]
  readonly to: readonly string[]
  /** The fault that was active at that time: `partition #2 (n1)`. */
  readonly during: string | undefined
}

export interface RunEvents {
  /** Whether the history records faults at all; one from another tool may not. */
  readonly isRecorded: boolean
  readonly faults: readonly FaultView[]
  /** Planned faults that never began, because their trigger did not occur. */
  readonly skipped: readonly { readonly name: string; readonly reason: string }[]
  /** The nodes that claimed leadership, as a step function of time. Empty if the system does not report its leader. */
  readonly leaders: readonly { readonly timeNs: number; readonly leaders: readonly string[] }[]
  /** Whether schism has inferred these leaders from the traffic. */
  readonly isLeaderInferred: boolean
  readonly leaderChanges: readonly LeaderChange[]
  readonly phases: readonly { readonly timeNs: number; readonly phase: string }[]
  /** The time from healing the last fault until the whole cluster served requests again. */
  readonly recoveryMs: number | undefined
  readonly warnings: readonly string[]
}

/** O(events). */
export const readRunEvents = (history: History): RunEvents => {
  const endNs = history.length === 0 ? 0 : history.columns.time[history.length - 1]!
  const own = readEpisodes(history).map((episode) => faultView(episode, endNs))
  const faults = own.length > 0 ? own : readJepsenFaults(history, endNs)
  const seen = readObservations(history)
  const skipped = readSkippedEpisodes(history).map(({ fault, episode, reason }) => ({
    name: faultName(fault, episode),
    reason: printableLine(reason),
  }))
  const leaders = seen.flatMap((one) =>
    one.kind === 'primaries' && Array.isArray(one.primaries)
      ? [
          {
            timeNs: one.time,
            leaders: one.primaries.map((node) => printableLine(String(node), 40)),
          },
        ]
      : [],
  )
  const recoveries = seen.flatMap((one) =>
    one.kind === 'recovered' && typeof one.afterMs === 'number' ? [one.afterMs] : [],
  )
  return {
    isRecorded: faults.length + skipped.length + seen.length > 0,
    faults,
    skipped,
    leaders,
    isLeaderInferred: seen.some((one) => one.kind === 'primaries' && one.isInferred === true),
    leaderChanges: leaderChanges(leaders, faults),
    phases: seen.flatMap((one) =>
      one.kind === 'phase' ? [{ timeNs: one.time, phase: printableLine(String(one.phase), 20) }] : [],
    ),
    recoveryMs: recoveries.at(-1),
    warnings: seen.flatMap((one) =>
      one.kind === 'warning' ? [`${formatSeconds(one.time, 1)} s: ${printableLine(String(one.message))}`] : [],
    ),
  }
}

const readJepsenFaults = (history: History, endNs: number): readonly FaultView[] =>
  readJepsenEpisodes(history).map((episode) => {
    const view = faultView(episode, episode.doneAt ?? endNs)
    return view.nodes.length > 0 ? view : { ...view, targets: 'unnamed nodes' }
  })

export const countRunEvents = ({ faults, skipped, leaders, recoveryMs, ...events }: RunEvents): ClusterNumbers => ({
  installed: faults.filter(({ installed, isCommand }) => installed && !isCommand).length,
  planned: faults.filter(({ isCommand }) => !isCommand).length + skipped.length,
  ...(leaders.length > 0 && { leaderChanges: events.leaderChanges.length }),
  ...(events.isLeaderInferred && { isLeaderInferred: true }),
  ...omitUndefined({ recoveryMs }),
})

/** Formats the number of leader changes: `2 leader changes`, or `leader changes unknown`. */
export const countLeaderChanges = ({ leaderChanges, isLeaderInferred }: ClusterNumbers): string =>
  leaderChanges !== undefined
    ? `${pluralize(leaderChanges, 'leader change')}${isLeaderInferred ? ' (inferred from the traffic)' : ''}`
    : 'leader changes unknown'

/** Returns a sentence such as `leader changed r1 → r3 at 14.2 s, during partition #1 (r1)`. */
export const describeLeaderChange = ({ timeNs, from, to, during }: LeaderChange): string =>
  `leader changed ${from.join(' + ')} → ${to.join(' + ')} at ${formatSeconds(timeNs, 1)} s` +
  (during === undefined ? '' : `, during ${during}`)

/** Returns a description such as `partition #2 on n2 (isolate primary) from 24.0 to 30.1 s`. */
export const describeFault = ({ name, targets, planned, fromNs, healedNs }: FaultView): string => {
  const plan = planned === '' ? '' : ` (${planned})`
  const from = `${name} on ${targets}${plan} from ${formatSeconds(fromNs, 1)}`
  return healedNs === undefined ? `${from} s, never healed` : `${from} to ${formatSeconds(healedNs, 1)} s`
}

/** `partition #2`. Reports number episodes from 1; the history numbers them from 0. */
const faultName = (fault: string, episode: number): string => `${printableLine(fault, 40)} #${Number(episode) + 1}`

const faultView = (episode: Episode, endNs: number) => {
  const nodes = Array.isArray(episode.targets) ? episode.targets.map((t) => printableLine(String(t))) : []
  const { installedAt, installMs, error } = episode
  const { atRequest, atSystemCall } = episode.effects
  const hit = readRequestHit(episode)
  const hasPlace = hit !== null || (atSystemCall === true && episode.done != null)
  const hasEffect = installedAt !== undefined && episode.evidence?.held !== false && !isRefusedCommand(episode)
  return {
    episode: episode.episode,
    name: faultName(episode.fault, episode.episode),
    nodes,
    /** The nodes as text. */
    targets: nodes.join(', ') || 'no node',
    /** The fault as planned, before roles were resolved to nodes: `isolate primary`. */
    planned: describePlan(hit?.name ?? atRequest ?? episode.planned),
    /** Whether it acts at one request or system call. Only its evidence names that. */
    isAtOnePlace: hasPlace || atRequest !== undefined,
    ...(episode.effects.isCommand && { isCommand: true }),
    /** Whether it may leave files half written. */
    tearsData: episode.harm === 'tears-data',
    /** The ends of the request that it has hit. */
    link: hit ? { from: hit.from, to: hit.to } : undefined,
    losses: readPowerLosses(episode),
    /** False if it was not installed, or if its evidence shows that it did nothing. */
    hasEffect,
    /** A fault at one place waits for that place. */
    actedNs: hasEffect && hasPlace ? installedAt : episode.requestedAt,
    installed: installedAt !== undefined,
    /** Whether evidence shows that the fault took effect. */
    shown: installedAt !== undefined && episode.evidence?.held === true,
    installMs: typeof installMs === 'number' ? installMs : undefined,
    /** Undefined if no evidence shows that the fault was healed. */
    healedNs: episode.healedAt,
    /** `fromNs` is when the fault was requested. `toNs` is when it was healed, or else the end of the history. */
    fromNs: episode.requestedAt,
    toNs: episode.healedAt ?? endNs,
    evidence:
      describeEvidence(episode.evidence) ??
      (error === undefined ? 'no evidence recorded' : `not installed: ${printableLine(error)}`),
    healEvidence: describeEvidence(episode.healEvidence) ?? '',
  }
}

const describeEvidence = (evidence: Episode['evidence']): string | undefined => {
  if (typeof evidence?.summary !== 'string') return undefined
  return `${evidence.held ? '' : 'NOT SHOWN: '}${printableLine(evidence.summary)}`
}

/**
 * Formats a fault's plan, such as `halves, left n1 n2, right n3`. String fields come first; other fields follow with
 * their names.
 */
const describePlan = (plan: Json): string => {
  if (typeof plan !== 'object' || plan === null || Array.isArray(plan))
    return typeof plan === 'string' ? printableLine(plan, 80) : formatValue(plan, 80)
  const texts: string[] = []
  const others: string[] = []
  for (const [name, value] of Object.entries(plan)) {
    if (typeof value === 'string') texts.push(printableLine(value, 40))
    else if (Array.isArray(value) && value.every((item) => typeof item === 'string'))
      others.push(`${printableLine(name, 24)} ${printableLine(value.join(' '), 60)}`)
    else others.push(`${printableLine(name, 24)} ${formatValue(value, 60)}`)
  }
  return printableLine([texts.join(' '), ...others].filter((part) => part !== '').join(', '), 120)
}

/** Finds the leader changes. Periods without a leader are ignored, so re-electing the same leader is not a change. */
const leaderChanges = (sightings: RunEvents['leaders'], faults: readonly FaultView[]): readonly LeaderChange[] => {
  const seen = sightings.filter(({ leaders }) => leaders.length > 0)
  return seen.flatMap(({ timeNs, leaders: to }, at) => {
    const from = seen[at - 1]?.leaders
    if (from === undefined || to.every((node) => from.includes(node))) return []
    const fault = faults.findLast(({ fromNs, toNs }) => fromNs <= timeNs && timeNs <= toNs)
    return [{ timeNs, from, to, during: fault && `${fault.name} (${fault.targets})` }]
  })
}
