/**
 * Validates schedules before anything starts. Each error is one line that names the episode, the problem and the
 * alternatives.
 */

import type { z } from 'zod'
import { formerFaults } from '../../../results/contracts/former-faults.ts'
import type { PlannedEpisode, QuietWindow, Schedule, Trigger } from '../../../results/contracts/schedule.ts'
import { UsageError } from '../../base/errors.ts'
import { runAllValidations, UsageErrors } from '../../base/input-errors.ts'
import { findPatternProblem } from '../../base/patterns.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Topology } from '../../plugin/topology.ts'
import { containsPlaceholder, EVENT_NODE, EVENT_PEER, fillEventNodes, fillLastTargets, LAST_TARGETS } from './aim.ts'
import { checkEffects } from './effects.ts'
import { belongsTo, describeUnknownTarget } from './targets.ts'
import { earliestStarts, findAwaitedEpisode, isBefore, roundSeconds, startsWhenPreviousEnds } from './times.ts'

/** A plan names a node or a service that the cluster lacks. */
export class UnknownTarget extends UsageError {}

export interface ScheduleContext {
  /** All faults by name. */
  readonly faults: ReadonlyMap<string, Fault>
  readonly topology: Topology
  readonly timeLimitS: number
}

/** The name in the catalog of the fault that declares this alias; any other name is returned as it is. */
export const resolveFaultAlias = (name: string, faults: ScheduleContext['faults']): string =>
  faults.has(name) ? name : ([...faults].find(([, { aliases }]) => aliases?.includes(name))?.[0] ?? name)

/** The episodes of a written or stored schedule, with the names that their faults have in the catalog. */
export const resolveFaultNames = ({ episodes }: Schedule, faults: ScheduleContext['faults']): PlannedEpisode[] =>
  episodes.map((one) => {
    const name = resolveFaultAlias(one.fault, faults)
    return { ...one, fault: faults.has(name) ? name : (formerFaults.get(name) ?? name) }
  })

/**
 * Returns the schedule with its plans parsed by their faults. @param source the schedule's origin, which begins every
 * error message @throws UsageError
 */
export const checkSchedule = (source: string, schedule: Schedule, context: ScheduleContext): Schedule => {
  const planned = resolveFaultNames(schedule, context.faults)
  const episodes: PlannedEpisode[] = []
  const checkEpisode = (episode: PlannedEpisode, place: number): readonly (() => unknown)[] => {
    const where = `${source}: episodes.${place}`
    return [
      ...(['when', 'until', 'aim'] as const).map(
        (field) => () => checkTrigger(`${where}.${field}`, episode[field], planned, context),
      ),
      () => episodes.push({ ...episode, plan: checkEpisodePlan(where, episode, context) }),
    ]
  }
  // The times of an episode mean nothing while it waits for an unknown one.
  const hasTriggers = planned.some(({ when }) => when !== undefined)
  const checkWhole = [
    () => checkUniqueNames(source, planned),
    () => checkTimes(source, planned, schedule.quiet ?? [], context),
    () => checkOverlaps(source, planned),
    () => checkCheckpoints(source, schedule),
  ]
  runAllValidations([...planned.flatMap(checkEpisode), ...(hasTriggers ? [] : checkWhole)])
  if (hasTriggers) runAllValidations(checkWhole)
  return { ...schedule, episodes }
}

/** Like `checkPlan`. A plan with placeholders, such as `$node`, is checked with example nodes, and keeps them. */
const checkEpisodePlan = (where: string, episode: PlannedEpisode, context: ScheduleContext): PlannedEpisode['plan'] => {
  const { plan, aim } = episode
  const used = [EVENT_NODE, EVENT_PEER].filter((placeholder) => containsPlaceholder(plan, placeholder))
  if (used.length === 0 && !containsPlaceholder(plan, LAST_TARGETS)) return checkPlan(where, episode, context)
  const on = aim !== undefined && 'on' in aim ? aim.on : ''
  const kinds = ['send', 'receive', ...(used.includes(EVENT_PEER) ? [] : ['log', 'leader-change'])]
  if (used.length > 0 && !kinds.includes(on))
    throw new UsageError(`${where}.plan: found ${used.at(-1)}: expected an "aim" on ${kinds.join(' or ')}`)
  const [node = '', peer = node] = context.topology.members.map(({ name }) => name)
  checkPlan(where, { ...episode, plan: fillEventNodes(fillLastTargets(plan, [node]), { node, peer }) }, context)
  return plan
}

/** Lists the kinds of a fault, such as `bitflip` for `damage`. */
export const listKindNames = (name: string, faults: ScheduleContext['faults']): readonly string[] =>
  [...faults.keys()].flatMap((one) => (one.startsWith(`${name}:`) ? one.slice(name.length + 1) : []))

/** Returns the plan as its fault parses it. @throws UsageError that begins with `where` */
export const checkPlan = (
  where: string,
  { fault: name, plan }: Pick<PlannedEpisode, 'fault' | 'plan'>,
  { faults, topology }: Omit<ScheduleContext, 'timeLimitS'>,
): PlannedEpisode['plan'] => {
  const fault = faults.get(name)
  const kinds = fault === undefined ? listKindNames(name, faults) : []
  if (kinds.length > 0) throw new UsageError(`${where}.fault: expected ${name}:KIND with one of ${kinds.join(', ')}`)
  if (fault === undefined)
    throw new UsageError(
      `${where}.fault: unknown fault ${JSON.stringify(name)}${formatDidYouMean(name, [...faults.keys()])}`,
    )
  const parsed = fault.schema.safeParse(plan)
  if (!parsed.success) throw new UsageErrors(formatIssues(parsed.error, [where, 'plan']))
  checkEffects(name, fault, parsed.data)
  const [stranger] = fault.unknownNodes(parsed.data, topology)
  if (stranger !== undefined) throw new UnknownTarget(`${where}.plan: ${describeUnknownTarget(stranger, topology)}`)
  const refusal = fault.refuses?.(parsed.data, topology)
  if (refusal !== undefined) throw new UsageError(`${where}.plan: ${refusal}`)
  return parsed.data
}

const checkTrigger = (
  where: string,
  trigger: Trigger | undefined,
  episodes: readonly PlannedEpisode[],
  { topology, timeLimitS }: ScheduleContext,
): void => {
  if (trigger === undefined) return
  const refuse = (message: string): never => {
    throw new UsageError(`${where}${message}`)
  }
  for (const field of ['plus', 'within'] as const)
    if ((trigger[field] ?? 0) > timeLimitS)
      refuse(`.${field}: ${trigger[field]} s is after the time limit of ${timeLimitS} s`)
  if (!('on' in trigger)) return
  if (trigger.on === 'leader-change' && !topology.hasPrimaries && !topology.canInferLeader)
    refuse('.on: this system does not report its leader, so `leader-change` cannot be a trigger')
  if (trigger.on === 'log') {
    const problem = findPatternProblem(trigger.pattern)
    if (problem !== undefined) refuse(`.pattern: ${problem}`)
  }
  if ('node' in trigger || 'role' in trigger) {
    const { node, role } = trigger
    const { members } = topology
    const unknown = [
      ...(node === undefined || members.some(({ name }) => name === node) ? [] : [node]),
      ...(role === undefined || members.some((member) => belongsTo(member, role)) ? [] : [role]),
    ][0]
    if (unknown !== undefined) refuse(`: ${describeUnknownTarget(unknown, topology)}`)
  }
  if ('episode' in trigger && findAwaitedEpisode(trigger, episodes) === undefined) {
    const names = episodes.flatMap(({ name }) => name ?? [])
    refuse(
      `.episode: unknown episode ${JSON.stringify(trigger.episode)}. ` +
        `Expected an index from 0 to ${episodes.length - 1} or a name: ${names.join(', ') || 'none'}`,
    )
  }
}

const checkCheckpoints = (source: string, { checkpoints = [], calls, idle }: Schedule): void => {
  if (idle && calls === undefined)
    throw new UsageError(`${source}: idle: found no "calls", expected a plan that lists them`)
  if (idle?.beforeSetup && idle.at > 0)
    throw new UsageError(`${source}: idle.at: found ${idle.at}, expected 0 with "beforeSetup"`)
  if (idle && checkpoints.length > 0) throw new UsageError(`${source}: found "idle" and "checkpoints", expected one`)
  if (checkpoints.length > 0 && calls === undefined)
    throw new UsageError(`${source}: checkpoints: found no "calls", expected a plan that lists them`)
  if (checkpoints.some((at, nth) => at <= (checkpoints[nth - 1] ?? 0)))
    throw new UsageError(`${source}: checkpoints: found ${checkpoints.join(', ')}, expected rising times`)
}

const checkUniqueNames = (source: string, episodes: readonly PlannedEpisode[]): void => {
  const places = new Map<string, number>()
  for (const [place, { name }] of episodes.entries()) {
    if (name === undefined) continue
    const other = places.get(name)
    if (other !== undefined)
      throw new UsageError(
        `${source}: episodes.${place}.name: episodes.${other} already has the name ${JSON.stringify(name)}`,
      )
    places.set(name, place)
  }
}

const checkTimes = (
  source: string,
  episodes: readonly PlannedEpisode[],
  quiet: readonly QuietWindow[],
  { timeLimitS }: ScheduleContext,
): void => {
  for (const [place, start] of earliestStarts(episodes).entries()) {
    const where = `${source}: episodes.${place}`
    if (start === undefined) throw new UsageError(`${where}.when: depends on itself, so it can never start`)
    const { at, for: length, until } = episodes[place]!
    // If a trigger can end the episode, its length is only an upper bound.
    const end = start + (until === undefined ? length : 0)
    if (isBefore(timeLimitS, end))
      throw new UsageError(
        `${where}: ends at ${roundSeconds(end)} s${at === undefined ? ' at the earliest' : ''}: ` +
          `after the time limit of ${timeLimitS} s (--time-limit); "at" and "for" are in seconds`,
      )
    const window = quiet.find((one) => at !== undefined && isBefore(at, one.at + one.for) && isBefore(one.at, end))
    if (window !== undefined)
      throw new UsageError(
        `${where}.at: active from ${at} to ${roundSeconds(end)} s, ` +
          `which overlaps the quiet window from ${window.at} to ${roundSeconds(window.at + window.for)} s`,
      )
  }
}

/** Rejects overlapping episodes of the same fault, because healing one episode would also end the other. */
const checkOverlaps = (source: string, episodes: readonly PlannedEpisode[]): void => {
  const refuse = (place: number, message: string): never => {
    throw new UsageError(`${source}: episodes.${place}.${message}: episodes of the same fault cannot overlap`)
  }
  const ends = new Map<string, number>()
  const timed = [...episodes.entries()].flatMap(([place, { at, ...rest }]) =>
    at === undefined ? [] : [{ ...rest, at, place }],
  )
  for (const { place, fault, at, for: length } of timed.toSorted((a, b) => a.at - b.at)) {
    const end = ends.get(fault) ?? 0
    if (isBefore(at, end)) refuse(place, `at: ${at} s is before the previous ${fault} ends (${roundSeconds(end)} s)`)
    ends.set(fault, at + length)
  }
  for (const [place, { fault, when }] of episodes.entries()) {
    const before = episodes[findAwaitedEpisode(when, episodes) ?? -1]
    if (before?.fault !== fault || before.until !== undefined) continue
    const installed = when !== undefined && 'on' in when && when.on === 'installed'
    if (installed && (when.plus ?? 0) < before.for)
      refuse(place, `when: starts while the ${fault} that it waits for is still active`)
  }
  const followed = new Map<number, number>()
  for (const place of episodes.keys())
    for (const before of episodes.keys()) {
      if (before === place || !startsWhenPreviousEnds(place, before, episodes)) continue
      if (followed.has(before)) refuse(place, `when: starts at the same time as episodes.${followed.get(before)}`)
      followed.set(before, place)
    }
}

/** Puts a message of zod into schism's words: "expected …, found …". */
export const rewordIssue = (message: string): string =>
  message
    .replace(/^Invalid input: /, '')
    .replace(/, received (.*)$/, (_, found: string) => (found === 'undefined' ? ', found nothing' : `, found ${found}`))

/** Further issues mostly repeat one mistake. */
const MAX_ISSUES = 10

/** Formats each issue as "path: message". For a union, picks the branch that was probably meant. */
export const formatIssues = (error: z.ZodError, before: readonly string[] = []): string[] =>
  error.issues.slice(0, MAX_ISSUES).map((issue) => {
    const { path, message } = findBestIssue([issue])
    const place = [...before, ...path].join('.')
    const told = rewordIssue(message)
    return place === '' ? told : `${place}: ${told}`
  })

export const formatFirstIssue = (error: z.ZodError, before: readonly string[] = []): string =>
  formatIssues(error, before)[0]!

export interface Issue {
  readonly path: readonly PropertyKey[]
  readonly message: string
}

/**
 * Picks the most helpful validation issue. For a union, it uses the branch that parsed furthest, which the user
 * probably meant.
 */
export const findBestIssue = (issues: readonly z.core.$ZodIssue[]): Issue => {
  const [issue] = issues
  if (issue === undefined) return { path: [], message: 'not valid' }
  if (issue.code !== 'invalid_union' || issue.errors.length === 0) return { path: issue.path, message: issue.message }
  const firsts = issue.errors.map(([first]) => first)
  const types = firsts.flatMap((one) => (one?.code === 'invalid_type' && one.path.length === 0 ? one.expected : []))
  // The value has the wrong type for every branch, so the message lists all their types.
  if (types.length === firsts.length && issue.message === 'Invalid input')
    return {
      path: issue.path,
      message: firsts[0]!.message.replace(types[0]!, [...new Set(types)].join(' or ')),
    }
  const [best] = issue.errors
    .filter((branch) => branch.length > 0)
    .map((branch) => ({ count: branch.length, inner: findBestIssue(branch) }))
    .toSorted((a, b) => b.inner.path.length - a.inner.path.length || a.count - b.count)
  // The union's own message is more helpful than that of a branch that failed at its first field.
  if (best === undefined || (best.inner.path.length === 0 && issue.message !== 'Invalid input'))
    return { path: issue.path, message: issue.message }
  return { path: [...issue.path, ...best.inner.path], message: best.inner.message }
}
