/**
 * Level 0: cuts each link that a sample has used, and kills each service, once and under load.
 *
 * Many real bugs need no exact place, only a failure while other calls go on. These few cases find them before the
 * first probe has run. The scripts of an application share a run, like those of the later levels (`packs.ts`).
 *
 * A visit has no load, because its oracle executes each order of the calls whose outcome is unknown. So the fault meets
 * one step, and level 1 needs the same references anyway.
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import { toPlannedCall } from '../../../results/contracts/schedule.ts'
import type { RunResult } from '../../executor/executor.ts'
import { planWorkload } from '../../judge/plan-workload.ts'
import { JOB_ROLE, type Member } from '../../plugin/members.ts'
import type { RecordedOperation, Recording } from '../../plugin/recording.ts'
import type { Topology } from '../../plugin/topology.ts'
import { planRun } from '../../run/plan.ts'
import { builtIn, type PlannedFault } from '../../run/schedule/built-in.ts'
import { listEndpoints } from '../../run/schedule/targets.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import type { Knowledge } from '../hunt/knowledge.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import { type CoverageGoal, type SweepQueue, type Task, toGoalKey } from './agenda.ts'
import { Packer } from './packs.ts'
import { findEndOfFaults, type Script, toSchedule, toScript } from './script.ts'

/** A cut outlasts the usual timeouts. A dead service refuses its callers at once, so it need not stay down long; s. */
const LENGTH_S = { link: 6, service: 1 }
/** The calls before the fault, the least number during it, and those after it. */
const CALLS = { before: 8, during: 20, after: 8 }
/** A kill comes this long after a call has begun, and so within it. A cut lets its connections open first; s. */
const LEAD_S = { link: 0.2, service: 0.001 }

interface BroadCase {
  readonly goal: CoverageGoal
  readonly fault: PlannedFault
  readonly kind: keyof typeof LENGTH_S
  /** When the sample has sent its requests on this link, or from and to this service; s. */
  readonly usesS: readonly number[]
}

/** A fault could not be noticed by the requests of the start or of the final reads. */
const listRequests = ({ events, calls, finalCallS = Infinity }: Recording) =>
  events.flatMap((one) => (one.type === 'request' && one.at >= calls[0]!.at && one.at < finalCallS ? one : []))

const nameGroup = ({ name, service, role }: Member): string => service ?? role ?? name

/**
 * A cut drops the packets towards the caller. So it has both failures of a busy link: a request on an open connection
 * arrives and gets no answer, and no new connection opens. The links with few requests come first, because their
 * authors have seen them fail least.
 */
const listCuts = (recording: Recording, topology: Topology): readonly BroadCase[] => {
  const ends = new Map(listEndpoints(topology).flatMap((one) => (one.role === JOB_ROLE ? [] : [[one.name, one]])))
  const links = new Map<string, BroadCase & { readonly usesS: number[] }>()
  for (const event of listRequests(recording)) {
    const [sender, receiver] = [ends.get(event.from), ends.get(event.to)]
    if (sender === undefined || receiver === undefined || sender === receiver) continue
    const arePeers = nameGroup(sender) === nameGroup(receiver)
    const [from, to] = arePeers ? [sender.name, receiver.name] : [nameGroup(sender), nameGroup(receiver)]
    const goal = { unit: 'link', place: `${from} → ${to}`, way: 'cut under load' }
    const cut = { goal, fault: builtIn.cut(to, from), kind: 'link' as const, usesS: [] }
    links.getOrInsert([from, to].sort().join('\n'), cut).usesS.push(event.at)
  }
  return [...links.values()].sort((a, b) => a.usesS.length - b.usesS.length)
}

const listKills = (recording: Recording, { members }: Topology): readonly BroadCase[] =>
  [...Map.groupBy(members, nameGroup)].map(([service, nodes]) => ({
    goal: { unit: 'service', place: service, way: 'killed under load' },
    fault: builtIn.kill(nodes.map(({ name }) => name)),
    kind: 'service',
    usesS: listRequests(recording).flatMap(({ from, to, at }) =>
      nodes.some(({ name }) => name === from || name === to) ? at : [],
    ),
  }))

/**
 * Divides the first calls of the sample: those before `first` precede the fault, and those up to `end` meet it. Later
 * calls may need earlier ones, so none is skipped. The fault meets each kind of call, and a link that is in use.
 */
const divideCalls = (sample: readonly RecordedOperation[], usesS: readonly number[]) => {
  const callers = usesS.map((atS) => sample.findLastIndex(({ at }) => at <= atS))
  const least = Math.min(CALLS.before, sample.length >> 2)
  const kinds = [...new Set(sample.slice(least).map(({ f }) => f))]
  const lasts = kinds.map((kind) => sample.findLastIndex(({ f }) => f === kind))
  // After a first use, the cut also meets an open connection.
  const first = Math.min(Math.max(least, (callers[0] ?? 0) + 1), callers.at(-1) ?? Infinity, ...lasts)
  const needed = kinds.map((kind) => sample.findIndex(({ f }, nth) => f === kind && nth >= first))
  const user = callers.find((nth) => nth >= first) ?? 0
  return { first, end: Math.min(sample.length, 1 + Math.max(first + CALLS.during - 1, user, ...needed)) }
}

/** Spreads the calls that meet the fault over its length. The others keep their pace. */
const toBroadScript = (sample: readonly RecordedOperation[], { fault, kind, usesS }: BroadCase): Script => {
  const lengthS = LENGTH_S[kind]
  const { first, end } = divideCalls(sample, kind === 'link' ? usesS : [])
  const before = sample.slice(0, first).map((call) => toPlannedCall(call, call.at))
  const at = roundToTenthMs((before.at(-1)?.at ?? 0) + LEAD_S[kind])
  const during = sample
    .slice(first, end)
    .map((call, nth, { length }) => toPlannedCall(call, roundToTenthMs(at + (lengthS * (nth + 1)) / (length + 1))))
  const after = sample.slice(end, end + CALLS.after)
  return { calls: [...before, ...during], after, episodes: [{ at, for: lengthS, ...fault }], fromS: at, isBusy: true }
}

/** The fault meets the last step that uses its link or its service, when the most state is at stake. */
const toVisitScript = (steps: readonly RecordedOperation[], { fault, kind, usesS }: BroadCase): Script => {
  const nth = steps.findLastIndex(({ at }) => at <= (usesS.at(-1) ?? Infinity))
  const call = steps[nth]!
  const script = toScript({ readyS: 0, before: steps.slice(0, nth), call, rivals: [], after: [], rank: 0 })
  const at = kind === 'link' ? script.fromS : roundToTenthMs(script.calls.at(-1)!.at + (call.endS - call.at) / 2)
  return { ...script, episodes: [{ at, for: LENGTH_S[kind], ...fault }], fromS: at }
}

export interface BreadthOptions {
  /** A run of the workload without faults, and what it has shown. */
  readonly sample: RunRecord
  readonly recording: Recording
  readonly knowledge: Knowledge
  readonly agenda: SweepQueue
  /** The number of the sample's configuration. */
  readonly nth: number
}

/** Adds the cases of level 0. A link or a service that an earlier sample has shown gets no second one. */
export const addBreadth = ({ sample, recording, knowledge, agenda, nth }: BreadthOptions): void => {
  if (!recording.calls.some(({ outcome }) => outcome === 'ok')) return
  const { catalog, system, hunt } = knowledge
  const { choices, visit } = planWorkload(sample, catalog.workloads.get(sample.workload)!)
  const canPack = choices !== undefined && visit === undefined
  const plan = ({ schedule, timeLimitS }: Pick<RunRecord, 'schedule' | 'timeLimitS'>): RunRecord =>
    planRun({ ...sample, timeLimitS, schedule: { start: canPack ? 'warm' : 'idle', ...schedule } }, catalog)
  const packer = new Packer(agenda, plan, () => false)
  const topology = buildTopology(system, sample.nodes, hunt.systemVersion)
  const cases = [...listCuts(recording, topology), ...listKills(recording, topology)]
  for (const [rank, one] of cases.filter(({ fault }) => knowledge.mayPlace(fault.fault)).entries()) {
    const script = (visit ? toVisitScript : toBroadScript)(recording.calls, one)
    const learn = (result: RunResult): void => {
      agenda.noteResult(task, result)
      if (result.verdict.valid !== 'unknown' && result.activity?.effectiveEpisodes?.length) agenda.finish(task)
    }
    const task: Task = {
      configuration: nth,
      level: 0,
      rank: nth * cases.length + rank,
      groups: [],
      goal: visit ? { ...one.goal, way: one.goal.way!.replace('under load', 'during a step') } : one.goal,
      episodes: script.episodes,
      isPacked: canPack,
      kind: 'fault',
      start: () => packer.pack(task) ?? { run: plan(toSchedule(script, findEndOfFaults(script))), learn },
    }
    agenda.add(toGoalKey(one.goal), task)
    const point = { ...one.goal, ...script.episodes[0]!, at: script.fromS, rank }
    if (canPack) packer.add(task, { script, point, probed: recording, learn() {} })
  }
}
