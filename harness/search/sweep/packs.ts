/**
 * Packs many scripts of an application into one run, which starts once and settles once. A checkpoint follows each
 * script (`library/test/checkpoints.ts`), so the next one finds a sound system and cannot repair unseen damage.
 *
 * A script counts only if it has gone as it does alone: its fault has hit the same request in time, and no call was
 * refused that succeeds there. Otherwise it runs again, later as the first of a pack, and in the end alone.
 */
import { isDeepStrictEqual } from 'node:util'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedCall } from '../../../results/contracts/schedule.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { FaultPoint, RecordedMark, Recording, Timed } from '../../plugin/recording.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import { toTimeline } from '../minimize/timeline.ts'
import { findCrashTime, findViolation } from '../minimize/violation.ts'
import type { SweepQueue, Task } from './agenda.ts'
import { findEndOfFaults, isLastCallUnsent, REACTION_S, type Script, toSchedule } from './script.ts'

/**
 * No script is added to a run with this many, or of this length. The runs of the first level are shorter, because they
 * find most bugs, and some of those show only at the end. Those of the third have two faults in each script.
 */
const LIMITS = { 1: { scripts: 24, lengthS: 60 }, 2: { scripts: 48, lengthS: 150 }, 3: { scripts: 24, lengthS: 150 } }
/** A script with the whole sample has about a hundred calls. */
const BUSY_LIMIT = { scripts: 12, lengthS: 60 }
/** It draws new inputs, so other calls are refused than in its probe. This share of the successes must remain. */
const MIN_BUSY_SUCCESS = 0.5
/** Latencies and syncs vary, so the same request may come this much sooner or later; s. */
const TOLERANCE_S = 0.02
/** A request that comes late is held for less time. It may lose this share of it. */
const MAX_LOST_HOLD = 0.25
/**
 * After this many misses, a script must be the first of its run. So must all scripts of a place that has missed this
 * much more often than it has hit, such as the request of a slow timer or of a new connection.
 */
const MAX_MISSES = 2
/** In a run of the first level, one of this many scripts is of the second, whose likeliest cases cost little here. */
const SCRIPTS_PER_LOOK_AHEAD = 4
const MAX_SUSPECTS = 3

export interface PackedScript {
  readonly script: Script
  /** The place of its last fault at a request or a sync. */
  readonly point: FaultPoint
  /** The run without that fault, which has shown the point. */
  readonly probed: Recording
  /** A call of the script that is related to no other. Any input would do for it. */
  readonly bystander?: PlannedCall | undefined
  /** Gets its part of the recording, if it counts. */
  learn(recording: Recording): void
}

type Plan = Pick<RunRecord, 'schedule' | 'timeLimitS'>

const roundToNs = (s: number): number => Math.round(s * 1e9) / 1e9

const planAlone = ({ script }: PackedScript): Plan => toSchedule(script, findEndOfFaults(script))

/** Other IDs give the calls fresh inputs. Those that refer to each other still do. */
const renumber = (call: PlannedCall, offset: number): PlannedCall => {
  if (call.choices === undefined) return call
  const { id, after, random } = call.choices
  const picks = random?.map((one): typeof one => (Array.isArray(one) ? [one[0], one[1] + offset] : one))
  return {
    ...call,
    choices: { id: id + offset, ...(picks && { random: picks }), ...(after && { after: after + offset }) },
  }
}

/** Lets the run draw the input of a call anew, unless it comes from earlier calls. */
const redraw = (call: PlannedCall): PlannedCall =>
  call.choices && call.choices.after === undefined ? { ...call, choices: { id: call.choices.id } } : call

/** @param usedUp the IDs of calls that the application refuses if they come again and again, such as a withdrawal */
const joinScripts = (scripts: readonly PackedScript[], usedUp: ReadonlySet<number | undefined>): Plan => {
  let [endS, offset] = [0, 0]
  const parts = scripts.map((one, nth) => {
    const { calls = [], episodes } = planAlone(one).schedule
    // The same sample again and again would use up what its calls need.
    const isFree = (call: PlannedCall) => one.script.isBusy || (call === one.bystander && usedUp.has(call.choices?.id))
    const vary = (call: PlannedCall) => (nth > 0 && isFree(call) ? redraw(call) : call)
    const startS = endS
    const part = {
      startS,
      calls: calls.map((call) => ({ ...renumber(vary(call), offset), at: roundToTenthMs(startS + call.at) })),
      // A second fault may begin at the very instant at which the first one ends.
      episodes: episodes.map((episode) => ({ ...episode, at: roundToNs(startS + episode.at!) })),
    }
    offset += Math.max(...calls.map(({ choices }) => choices?.id ?? 0))
    endS = roundToTenthMs(startS + Math.max(findEndOfFaults(one.script) + REACTION_S, calls.at(-1)!.at) + 0.001)
    return part
  })
  const schedule = {
    checkpoints: parts.slice(1).map(({ startS }) => startS),
    episodes: parts.flatMap(({ episodes }) => episodes),
    calls: parts.flatMap(({ calls }) => calls),
  }
  return { schedule, timeLimitS: Math.ceil(endS + 1) }
}

/** When each script that was reached has begun, s. */
const listStarts = ({ events }: Recording): readonly number[] => [
  0,
  ...events.flatMap(({ type, at }) => (type === 'checkpoint' ? at : [])),
]

const cutRecording = ({ calls, events }: Recording, fromS: number, toS = Infinity): Recording => {
  const isInside = ({ at }: { readonly at: number }): boolean => at >= fromS && at < toS
  return {
    calls: calls.filter(isInside).map((call) => ({ ...call, at: call.at - fromS, endS: call.endS - fromS })),
    events: events.filter(isInside).map((event) => ({ ...event, at: event.at - fromS })),
  }
}

/** Finds the request that was sent or answered at an instant, and the answers to it and to all of its kind. */
const findExchange = ({ events }: Recording, atS: number | undefined) => {
  const requests = events.filter((event) => event.type === 'request')
  const answers = new Map(events.flatMap((event) => (event.type === 'answer' ? [[event.number, event]] : [])))
  const request = requests.findLast(({ at, number }) => at === atS || answers.get(number)?.at === (atS ?? -1))
  if (request === undefined) return undefined
  const alike = requests.filter(({ words }) => words === request.words)
  const possible = new Set(alike.flatMap(({ number }) => answers.get(number)?.words ?? []))
  const { number, words } = request
  return { number, words, answer: answers.get(number)?.words, isAmbiguous: possible.size > 1 }
}

const listTraps = ({ events }: Recording) => events.flatMap((event) => (event.type === 'trap' ? event : []))

/** Whether a trap has met the request that the probe had at `plannedS`. */
const isSameRequest = (probed: Recording, plannedS: number, seen: Recording, trap?: Timed<RecordedMark>): boolean => {
  const planned = findExchange(probed, plannedS)
  if (planned === undefined) return trap !== undefined
  if (!trap?.request?.words.startsWith(planned.words)) return false
  // A poll that finds work looks like one that does not, until it is answered.
  if (!planned.isAmbiguous) return true
  const answer = findExchange(seen, trap.at)?.answer
  return answer === undefined ? Math.abs(trap.at - plannedS) <= TOLERANCE_S : answer === planned.answer
}

const isOneExchange = (recording: Recording, oneS: number, otherS: number): boolean =>
  findExchange(recording, oneS)?.number === (findExchange(recording, otherS)?.number ?? -1)

const hasHitSameRequest = ({ script, point: { actsAt = 0 }, probed }: PackedScript, seen: Recording): boolean => {
  // The traps of the probe are those of a first fault.
  const earlier = listTraps(probed).filter(({ at }) => at < actsAt)
  const traps = listTraps(seen)
  if (!earlier.every(({ at }, nth) => isSameRequest(probed, at, seen, traps[nth]))) return false
  // The fault holds a sync.
  if (findExchange(probed, actsAt) === undefined) return true
  const trap = traps[earlier.length]
  if (trap === undefined || !isSameRequest(probed, actsAt, seen, trap)) return false
  // If the first request comes late, the fault that should wait for its retry meets it too.
  const isShared = (at: number, nth: number): boolean =>
    isOneExchange(seen, traps[nth]!.at, trap.at) && !isOneExchange(probed, at, actsAt)
  if (earlier.some(({ at }, nth) => isShared(at, nth))) return false
  const holdS = findEndOfFaults(script) - actsAt
  // The rival is a call or a restart. Under load, rivals come throughout the hold.
  const rivals = script.isBusy ? [] : [...script.calls, ...script.episodes]
  const rivalS = rivals.find(({ at = 0 }) => at > actsAt && at < actsAt + holdS)?.at
  return trap.at <= (rivalS ?? (holdS < 1 ? Infinity : actsAt + MAX_LOST_HOLD * holdS))
}

/** Finds a call that has succeeded in the probe, and not here. */
const findRefused = (packed: PackedScript, seen: Recording, isRead: (f: string) => boolean) => {
  const hasSameOutcome = ({ f }: PlannedCall, nth: number): boolean =>
    seen.calls[nth]?.f === f &&
    // A read also fails if the fault takes its answer.
    (seen.calls[nth].outcome !== 'fail' || isRead(f) || packed.probed.calls[nth]?.outcome === 'fail')
  return packed.script.calls.find((call, nth) => !hasSameOutcome(call, nth))
}

/** Whether each kind of call in a script with the whole sample has succeeded about as often as in its probe. */
const hasSameLoad = ({ script, probed }: PackedScript, seen: Recording): boolean => {
  // A client that waits for a held request makes fewer calls, so this compares shares.
  const endS = Math.min(findEndOfFaults(script) + REACTION_S, script.calls.at(-1)!.at + TOLERANCE_S)
  const measureSuccess = ({ calls }: Recording, f: string): number => {
    const made = calls.filter((call) => call.f === f && call.at <= endS)
    return made.filter(({ outcome }) => outcome !== 'fail').length / made.length
  }
  return !script.calls.some(({ f }) => measureSuccess(seen, f) < MIN_BUSY_SUCCESS * measureSuccess(probed, f))
}

/** The positions of the scripts with a crash or with calls of the proof, and that of the last one reached. */
const findSuspects = (result: RunResult): readonly number[] => {
  const found = findViolation(result)
  if (found === undefined || result.recording === undefined) return []
  const starts = listStarts(result.recording)
  const proving = found.calls.filter(({ index }) => found.anomaly.ops?.includes(index))
  const times = [findCrashTime(found) ?? [], proving.map(({ at }) => at), Infinity].flat()
  const suspects = times.map((at) => starts.findLastIndex((start, nth) => start <= at || nth === 0))
  return [...new Set(suspects)].slice(-MAX_SUSPECTS)
}

export class Packer {
  private readonly scripts = new Map<Task, PackedScript & { misses: number }>()
  /** For each place, how much more often a fault has missed it than hit it. */
  private readonly placeMisses = new Map<string, number>()
  private readonly usedUp = new Set<number | undefined>()

  constructor(
    private readonly agenda: SweepQueue,
    private readonly plan: (plan: Plan) => RunRecord,
    private readonly isRead: (f: string) => boolean,
  ) {}

  add(task: Task, script: PackedScript): void {
    this.scripts.set(task, { ...script, misses: 0 })
  }

  /** Plans a run of this task and others. Undefined if it must run alone, or has no company. */
  pack(first: Task): ChosenRun | undefined {
    const { scripts, agenda } = this
    if (!scripts.has(first)) return undefined
    const { isBusy } = scripts.get(first)!.script
    const mayFollow = (level: number, busy?: boolean) => (task: Task) =>
      task.level === level && this.mayFollow(task) && scripts.get(task)!.script.isBusy === busy
    // A pack with the whole sample is slow, and would keep the small scripts waiting.
    if (isBusy && agenda.has(mayFollow(first.level))) return undefined
    const tasks = [first]
    const takeAt = (level: number) => agenda.take(mayFollow(level, isBusy))
    const limit = isBusy || first.level === 0 ? BUSY_LIMIT : LIMITS[first.level]
    for (let lengthS = 0; tasks.length < limit.scripts && lengthS < limit.lengthS;) {
      const looksAhead = first.level === 1 && tasks.length % SCRIPTS_PER_LOOK_AHEAD === 0
      const task = (looksAhead && takeAt(2)) || takeAt(first.level)
      if (task === undefined) break
      tasks.push(task)
      lengthS += findEndOfFaults(scripts.get(task)!.script)
    }
    if (tasks.length === 1) return undefined
    const packed = tasks.map((task) => scripts.get(task)!)
    let suspects: readonly number[] = []
    return {
      run: this.plan(joinScripts(packed, this.usedUp)),
      listParts: (result) => {
        suspects = findSuspects(result)
        return this.planParts(
          suspects.map((nth) => packed[nth]!),
          result,
        )
      },
      learn: (result) => {
        if (result.verdict.outcome === 'violation')
          for (const nth of this.narrowSuspects(suspects, packed, result)) agenda.noteResult(tasks[nth]!, result)
        this.learn(tasks, result)
      },
    }
  }

  private mayFollow(task: Task): boolean {
    const packed = this.scripts.get(task)
    return packed !== undefined && Math.max(packed.misses, this.placeMisses.get(packed.point.place) ?? 0) < MAX_MISSES
  }

  /** Whether a script has gone as it does alone. If not, this notes the cause. */
  private review(packed: PackedScript, seen: Recording, isEffective: boolean): boolean {
    if (packed.script.isBusy && !hasSameLoad(packed, seen)) return false
    const refused = !packed.script.isBusy && findRefused(packed, seen, this.isRead)
    if (refused) {
      this.usedUp.add(refused.choices?.id)
      return false
    }
    const { place } = packed.point
    const hasHit = isEffective && hasHitSameRequest(packed, seen)
    this.placeMisses.set(place, (this.placeMisses.get(place) ?? 0) + (hasHit ? -1 : 1))
    return hasHit
  }

  /** If a script has shown the violation alone, the result is that of its own run, and the others are cleared. */
  private narrowSuspects(suspects: readonly number[], packed: readonly PackedScript[], { run }: RunResult) {
    const listSteps = (one?: RunRecord) => [one?.schedule.episodes, one?.schedule.calls]
    const isSame = (nth: number) => isDeepStrictEqual(listSteps(this.plan(planAlone(packed[nth]!))), listSteps(run))
    const alone = suspects.filter(isSame)
    return alone.length > 0 ? alone : suspects
  }

  private learn(tasks: readonly Task[], result: RunResult): void {
    const { verdict, recording, activity, isKnown } = result
    const isClean = verdict.outcome === 'valid' && !isKnown
    const starts = recording ? listStarts(recording) : []
    let episode = 0
    for (const [nth, task] of tasks.entries()) {
      const packed = this.scripts.get(task)!
      const episodes = packed.script.episodes.map(() => episode++)
      const isReached = nth === 0 || nth < starts.length
      const seen = isReached && isClean && cutRecording(recording!, starts[nth]!, starts[nth + 1])
      const isEffective = episodes.every((one) => activity?.effectiveEpisodes?.includes(one))
      // Nothing has come before the first script, and a fault of level 0 has no place that it could miss.
      const hasHit = seen && (nth === 0 || task.level === 0 ? isEffective : this.review(packed, seen, isEffective))
      if (hasHit && !isLastCallUnsent(packed.script, seen)) {
        this.agenda.noteResult(task, result)
        this.agenda.finish(task)
        packed.learn(seen)
        continue
      }
      if (isReached && (!seen || nth === 0)) this.scripts.delete(task)
      packed.misses += Number(isReached)
      this.agenda.putBack(task)
    }
  }

  /** Each suspect alone, and then the run without its checkpoints. */
  private planParts(suspects: readonly PackedScript[], result: RunResult): readonly RunRecord[] {
    const found = findViolation(result)
    if (found === undefined || result.recording === undefined) return []
    const alone = suspects.map(planAlone)
    const { episodes, calls = [] } = toTimeline(found, 'planned').schedule
    const timeLimitS = Math.ceil(Math.max(findEndOfFaults({ episodes }), calls.at(-1)?.at ?? 0) + 1)
    return [...alone, { schedule: { episodes, calls }, timeLimitS }].map(this.plan)
  }
}
