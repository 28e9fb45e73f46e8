/**
 * The runs in which the system gets old. Tokens, caches and idle connections last for minutes or hours, and much of
 * that expiry has no timer: the next call only compares the clock.
 *
 * 1. Half of the sample builds some state. The system idles for a minute, an hour or a day, and the other half follows.
 * 2. The places that no younger run has had get faults. The calls that lead there are also searched alone, with rivals.
 * 3. For each kind of timer that was pending, and each request that was new while the system idled, the second half
 *    begins just before it.
 *
 * If the test fails by itself at some age, something was meant to expire (`experiments/expiry.ts`). From then on, the
 * system gets no call before it idles, so that only the test's setup can expire. If that expires too, as a login does,
 * the setup waits for the end of the idle time. An age that gets no faults even then is counted as an excuse.
 */
import { formatAge } from '../../../checkers/run/expiry.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { toPlannedCall } from '../../../results/contracts/schedule.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { FaultPoint, RecordedIdleTime, RecordedOperation, Recording } from '../../plugin/recording.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import type { AgeLog } from './age.ts'
import type { CallSet } from './call-sets.ts'
import { type Script, toScript } from './script.ts'

/** The idle times, s. A timer that is overdue after a suspension probably has one of the periods before it. */
const AGES = [
  { forS: 60, periodsS: [] },
  { forS: 3600, periodsS: [300, 600, 900, 1800] },
  { forS: 86_400, periodsS: [7200, 14_400, 21_600, 43_200] },
] as const
/** The calls begin this long before a timer, or before the last state of the first half is one idle time old; s. */
const LEAD_S = 0.4
/** A young run sees the timers that fire within this time, s. */
const YOUNG_S = 12
/** A request this soon after a suspension was overdue. And aims that are this close meet the same timer; s. */
const NEAR_S = 2
const MAX_AIMS = { timer: 3, request: 4 }
/** A minute mostly shows new connections, which a first use has too, at less cost. */
const RANK = { age: -2, request: -1, timer: 0.4, placeOfMinute: 1, place: -0.5 }
/** An old system that polls is costly. So its runs are put back by 1 for so many system calls. */
const PENALTY = { systemCalls: 15_000, max: 4 }

export interface AgedProbe {
  readonly level: 2
  readonly script: Script
  readonly rank: number
  readonly untilS: number
  readonly set?: CallSet
  /** Gets the result of its run. Returns the places that get faults, and their rank. */
  review(result: RunResult): AgedPlaces
}

export interface AgedPlaces {
  readonly places: ReadonlySet<string>
  readonly rank: number
}

export interface AgeingOptions {
  readonly calls: readonly RecordedOperation[]
  readonly sets: readonly CallSet[]
  /** Whether the calls are the steps of a visit. The system then idles before the first one. */
  readonly isVisit: boolean
  /** Whether the test has a setup, whose result may expire. */
  readonly mayLogIn: boolean
  /** How long to record after the last call, s. */
  readonly watchS: number
  /** The places that earlier runs have had. */
  readonly known: ReadonlySet<string>
  readonly log: AgeLog
  isRead(call: RecordedOperation): boolean
  listPoints(recording: Recording, fromS: number): readonly FaultPoint[]
  addProbe(probe: AgedProbe): void
}

/** What the system gets before it idles: the setup and some calls, only the setup, or nothing. */
type Youth = 'calls' | 'setup' | 'nothing'

/** One way to get old. */
interface Age {
  readonly forS: number
  readonly youth: Youth
}

const toIdleTime = ({ forS, youth }: Age) => ({
  for: roundToTenthMs(forS),
  ...(youth === 'nothing' && ({ beforeSetup: true } as const)),
})

const hasExpired = ({ verdict }: RunResult): boolean =>
  verdict.excuses?.some(({ name }) => name === 'expired' || name === 'suspended') === true

/** A late setup may fail, and the run then makes no call. */
const isUnusable = (result: RunResult): boolean => hasExpired(result) || result.recording!.calls.length === 0

export class Ageing {
  /** The kinds of timers and the places that have had their turn. */
  private readonly seen = new Set<string>()
  private readonly aims: { readonly cause: keyof typeof MAX_AIMS; readonly forS: number }[] = []
  /** What the cost of the last run adds to the ranks. */
  private penalty = 0

  constructor(private readonly options: AgeingOptions) {}

  begin(): void {
    this.options.log.isTaken = true
    this.addAge(0, 'calls')
  }

  /** Each age waits for the one before it, so that a place is searched at the youngest age that has it. */
  private addAge(nth: number, youth: Youth): void {
    const step = AGES[nth]
    if (step === undefined) return
    const age = { forS: step.forS - LEAD_S, youth }
    this.addRun(age, RANK.age, (result) => {
      const shorter = hasExpired(result) && this.shorten(youth)
      if (shorter) return this.addAge(nth, shorter)
      this.addAge(nth + 1, youth)
      if (isUnusable(result) || !this.hasOverdueWork(result.recording!.idle!)) return
      for (const periodS of step.periodsS) this.addRun({ forS: periodS - LEAD_S, youth }, RANK.request)
    })
  }

  private shorten(youth: Youth): Youth | undefined {
    if (youth === 'calls' && !this.options.isVisit) return 'setup'
    return youth !== 'nothing' && this.options.mayLogIn ? 'nothing' : undefined
  }

  private addRun(age: Age, rank: number, onResult?: (result: RunResult) => void): void {
    const { calls, sets, isVisit, log, watchS, addProbe } = this.options
    const last = isVisit
      ? this.withIdleTime(sets.find(({ before }) => before.length === calls.length - 1)!, age)
      : undefined
    const script = last ? this.toScript(last, age) : this.splitSample(age)
    const review = (result: RunResult): AgedPlaces => {
      const recording = result.recording!
      this.penalty = Math.min(PENALTY.max, (result.cost?.systemCalls ?? 0) / PENALTY.systemCalls)
      if (hasExpired(result)) log.expiredS = Math.min(log.expiredS ?? Infinity, age.forS)
      onResult?.(result)
      const isSound = !isUnusable(result) && result.verdict.outcome !== 'violation'
      log.unsearchedS[isSound ? 'delete' : 'add'](age.forS)
      const points = isSound ? this.listNewPoints(recording, script.idle!.at) : []
      for (const { place } of points) log.unreached.delete(place)
      const found = {
        places: new Set(points.map(({ place }) => place)),
        rank: (age.forS < AGES[0].forS ? RANK.placeOfMinute : RANK.place) + this.penalty / 2,
      }
      this.addSets(age, found, points, recording)
      if (isSound) this.addAims(age, recording.idle!)
      return found
    }
    const untilS = script.calls.at(-1)!.at + watchS
    addProbe({ level: 2, script, rank: rank + this.penalty, untilS, review, ...(last && { set: last }) })
  }

  /** The whole sample, with the idle time in its middle or before it. */
  private splitSample(age: Age): Script {
    const isUnused = age.youth !== 'calls'
    const calls = this.options.calls.map((call) => toPlannedCall(call, call.at))
    const at = isUnused ? 0 : Math.max(0, roundToTenthMs(calls[calls.length >> 1]!.at - 0.001))
    const script = { calls, after: [], episodes: [], fromS: at, isBusy: true } as const
    return { ...script, idle: { at, ...toIdleTime(age) }, ...(isUnused && { isCold: true }) }
  }

  /** A read also comes before the idle time, so that it fills the caches. */
  private withIdleTime(set: CallSet, age: Age): CallSet {
    const isFirst = age.youth !== 'calls' || this.options.isVisit
    const before = !isFirst && this.options.isRead(set.call) ? [...set.before, set.call] : set.before
    return { ...set, before, idle: { nth: isFirst ? 0 : before.length, ...toIdleTime(age) } }
  }

  private toScript(set: CallSet, { youth }: Age): Script {
    return { ...toScript(set), ...(youth !== 'calls' && { isCold: true }) }
  }

  private listNewPoints(recording: Recording, fromS: number): readonly FaultPoint[] {
    const { listPoints, known } = this.options
    return listPoints(recording, fromS).filter(({ place }) => !known.has(place))
  }

  /** Searches the first set of each kind of call that may have led to a new place. */
  private addSets(age: Age, found: AgedPlaces, points: readonly FaultPoint[], { calls }: Recording): void {
    const { sets, watchS, addProbe } = this.options
    const causes = points.flatMap(({ at, actsAt = at }) => {
      const begun = calls.filter((call) => call.at <= actsAt)
      return begun.filter((call) => call.endS >= actsAt || call === begun.at(-1))
    })
    for (const f of new Set(causes.map(({ f }) => f))) {
      const young = sets.find(({ call }) => call.f === f)
      if (young === undefined) continue
      const set = this.withIdleTime(young, age)
      const script = this.toScript(set, age)
      const review = (result: RunResult) => (hasExpired(result) ? { ...found, places: new Set<string>() } : found)
      addProbe({ level: 2, script, set, rank: found.rank, untilS: script.fromS + watchS, review })
    }
  }

  private listIdleWork({ events, suspension }: RecordedIdleTime) {
    const wakeS = suspension ? suspension.afterS + suspension.forS : Infinity
    return this.listNewPoints({ calls: [], events }, YOUNG_S).map(({ place, at, actsAt = at }) => ({
      place,
      afterS: actsAt,
      isOverdue: actsAt >= wakeS && actsAt < wakeS + NEAR_S,
    }))
  }

  private hasOverdueWork(idle: RecordedIdleTime): boolean {
    return this.listIdleWork(idle).some(({ place, isOverdue }) => isOverdue && !this.options.log.unreached.has(place))
  }

  private addAims(age: Age, idle: RecordedIdleTime): void {
    const leadS = LEAD_S + (idle.setupS ?? 0)
    for (const { place, afterS, isOverdue } of this.listIdleWork(idle).toSorted((a, b) => a.afterS - b.afterS)) {
      this.options.log.unreached.add(place)
      if (!isOverdue) this.aim('request', place, { ...age, forS: afterS - leadS })
    }
    for (const { kind, afterS } of idle.timers.toSorted((a, b) => b.waitS - a.waitS))
      if (afterS <= YOUNG_S) this.seen.add(kind)
      else this.aim('timer', kind, { ...age, forS: afterS - leadS })
  }

  private aim(cause: keyof typeof MAX_AIMS, name: string, age: Age): void {
    const { seen, aims } = this
    const isAimedAt = seen.has(name) || aims.some(({ forS }) => Math.abs(forS - age.forS) < NEAR_S)
    seen.add(name)
    // A day of a system has many timers. So the limit holds for each of the ages.
    const rivals = aims.filter((one) => one.cause === cause && findSpan(one.forS) === findSpan(age.forS))
    if (isAimedAt || age.forS < LEAD_S || rivals.length >= MAX_AIMS[cause]) return
    aims.push({ cause, forS: age.forS })
    this.addRun(age, RANK[cause], () => this.options.log.noteTimer())
  }
}

const findSpan = (forS: number): number => AGES.findIndex((age) => forS <= age.forS)

/** @example ', after 1 h of idling' */
export const describeIdle = ({ schedule: { idle } }: RunRecord): string =>
  idle ? `, after ${formatAge(idle.for)} of idling` : ''
