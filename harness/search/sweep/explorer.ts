/**
 * The systematic search of one configuration: one seed, workload and set of options. All its runs have the same start,
 * so they continue from one snapshot.
 *
 * 1. A sample of the workload gives small sets of calls (`call-sets.ts`).
 * 2. Each set runs without faults, and each fault lists the points at which it could have acted.
 * 3. The set runs again for each new point. At a point that holds something back, it also runs with each rival call
 *    (`orders.ts`). Each such point is also held once while the whole sample goes on.
 * 4. If a fault reveals new points, such as those of a retry or a recovery, these get a second fault, and rivals.
 *
 * Each run has a level. The scripts of an application share their runs (`packs.ts`).
 *
 * The idea of one fault at each distinct request is that of Filibuster (Meiklejohn et al., "Service-Level Fault
 * Injection Testing", 2021). Unlike Filibuster, this needs no instrumented client library.
 */

import type { RunRecord } from '../../../results/contracts/run.ts'
import { toPlannedCall } from '../../../results/contracts/schedule.ts'
import type { RunResult } from '../../executor/executor.ts'
import { planWorkload } from '../../judge/plan-workload.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { Topology } from '../../plugin/topology.ts'
import { planRun } from '../../run/plan.ts'
import { faultNames } from '../../run/schedule/built-in.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import type { Knowledge } from '../hunt/knowledge.ts'
import { choosePolicy } from '../policy/choose.ts'
import type { Policy } from '../policy/policy.ts'
import type { AgeLog } from './age.ts'
import { type AgedPlaces, Ageing } from './ageing.ts'
import { type Level, type SweepQueue, type Task, toGoalKey } from './agenda.ts'
import { type CallSet, isOverwrite, SampledRun } from './call-sets.ts'
import { holdUnderLoad, listRestartRaces, listRivalCallRaces, withFollowers } from './orders.ts'
import { Packer } from './packs.ts'
import { PENALTY, STEP } from './ranks.ts'
import type { FaultCase, NamedFaultPoint, Script } from './script.ts'
import {
  findEndOfFaults,
  hasTakenEffect,
  isImpossible,
  isLastCallUnsent,
  overlapsOwnFault,
  toEpisode,
  toSchedule,
  toScript,
} from './script.ts'
import { callAfterKill, endAtFault, writeAfterRecovery } from './stores.ts'
import { identifyCase } from './survived.ts'
import { withTwins } from './twins.ts'

/** A run watches the system for this long after its call, and longer while new requests appear; s. */
export const WATCH_S = { usual: 3, longest: 12 }
/** Faults hit the sample only after this time, so that its calls have built some state; s. */
const WARM_UP_S = 0.6
const MAX_FAULTS = 2
/** A set with a higher rank differs from an earlier one only by its key, or its call has failed. */
const MAX_BASIC_RANK = 0.1

export interface ExplorerOptions {
  /** A run of the workload without faults, and what it has shown. */
  readonly sample: RunRecord
  readonly recording: Recording
  /** The faults that list points. */
  readonly faults: readonly string[]
  readonly knowledge: Knowledge
  readonly agenda: SweepQueue
  readonly age: AgeLog
  /** Gets the `f` of each call that has succeeded as the one under test. */
  readonly searchedCalls: Set<string>
  /** The number of earlier configurations. */
  readonly nth: number
  /** The level of its basic faults. Only the first sample of a workload belongs to the first one. */
  readonly level: Level
  /** The calls of a finding, in place of chosen sets. Each of them then gets all its places. */
  readonly sets?: readonly CallSet[] | undefined
  divide(sets: readonly CallSet[]): readonly CallSet[]
}

/** A run that adds no fault, and only records the points of its script. */
interface Probe extends Pick<Task, 'level' | 'code'> {
  readonly script: Script
  readonly rank: number
  /** How long to record, s from the start of the main phase. */
  readonly untilS: number
  readonly set?: CallSet
  /** Whether the script's fault could share a run with others. */
  readonly isPacked?: boolean
  /** In an old system, only some places get faults. */
  review?(result: RunResult): AgedPlaces
  /** The places that only the script's fault has revealed, and the set whose rivals race with them. */
  readonly recovery?: { readonly places: readonly string[]; readonly set: CallSet }
}

/** A point, as one probe has shown it. */
interface Place {
  readonly probe: Probe
  readonly point: NamedFaultPoint
  /** Counts twice as much as the rank of a case, which is that of its way to fail. */
  readonly rank: number
  readonly probed: Recording
}

export class Explorer {
  private readonly sample: SampledRun
  private readonly topology: Topology
  private readonly rank: number
  /** The policy of the sample. One replica alone may be a storage engine, which the hunt's subject is not. */
  private readonly policy: Policy
  private readonly mayLogIn: boolean
  private readonly calls: Recording['calls']
  private readonly reserve: Recording['calls']
  /** Undefined unless the workload can make its calls again, with fresh inputs. */
  private readonly packer: Packer | undefined
  /** The places that a run without calls has, and those that any run has had. */
  private readonly background = new Set<string>()
  private readonly known = new Set<string>()

  constructor(private readonly options: ExplorerOptions) {
    const { sample, recording, knowledge, agenda, nth } = options
    const workload = knowledge.catalog.workloads.get(sample.workload)!
    const plan = planWorkload(sample, workload)
    this.policy = choosePolicy(sample, knowledge.catalog, plan)
    this.mayLogIn = plan.mayLogIn === true
    const { listCallSets, triesCrashStates, reserveS = 0 } = this.policy
    const isRead = (f: string): boolean => workload.safe.includes(f)
    if (plan.choices && !listCallSets) this.packer = new Packer(agenda, this.plan.bind(this), isRead)
    const endS = triesCrashStates ? sample.timeLimitS - reserveS : Infinity
    this.calls = recording.calls.filter(({ at }) => at < endS)
    this.reserve = recording.calls.slice(this.calls.length)
    this.sample = new SampledRun(this.calls, workload.safe)
    this.topology = buildTopology(knowledge.system, sample.nodes, knowledge.hunt.systemVersion)
    // One replica alone is the cheapest place for crash states.
    this.rank = knowledge.policy.triesOneNode && sample.nodes === 1 ? -0.2 : PENALTY.configuration * nth
  }

  /** @returns whether the sample gives anything to search */
  begin(): boolean {
    const { sample, recording, level, sets, divide } = this.options
    const { listCallSets, triesCrashStates, mayBeStateless } = this.policy
    // Faults prove nothing about a system that does not work without them.
    if (!recording.calls.some(({ outcome }) => outcome === 'ok')) return false
    // The files of a replica that never syncs may be mere logs. It promises no restart.
    const hasData = recording.events.some(
      (one) => one.type === 'sync' || (triesCrashStates && 'changes' in one && one.changes.length > 0),
    )
    if (mayBeStateless && !hasData) return false
    const calls = this.calls.map((call) => toPlannedCall(call, call.at))
    const start = { fromS: triesCrashStates || sets ? 0 : WARM_UP_S, ...(sets && ({ isCold: true } as const)) }
    const aged = sample.schedule.idle && { idle: sample.schedule.idle, fromS: sample.schedule.idle.at }
    const script: Script = { calls, after: [], episodes: [], isBusy: true, ...start, ...aged }
    const idle = { calls: [], after: [], episodes: [], fromS: 0 }
    if (!triesCrashStates) this.addProbe({ script: idle, level, rank: -0.02, untilS: WATCH_S.longest })
    const steps = sets ? undefined : listCallSets?.(this.calls, recording.events).flatMap(withTwins)
    const chosen = sets ?? (steps ? divide(steps) : this.sample.chooseSets())
    for (const set of chosen) this.addSet(set)
    if (level === 1 && !sets && !this.policy.staysYoung && !this.options.age.isTaken) this.addAges(chosen)
    if (sets || !listCallSets) this.addProbe({ script, level, rank: 0.1, untilS: sample.timeLimitS })
    return true
  }

  private addAges(sets: readonly CallSet[]): void {
    new Ageing({
      calls: this.calls,
      sets,
      known: this.known,
      log: this.options.age,
      watchS: WATCH_S.usual,
      isVisit: this.policy.listCallSets !== undefined,
      mayLogIn: this.mayLogIn,
      isRead: (call) => this.sample.isRead(call),
      listPoints: (recording, fromS) => this.listPoints(recording, { fromS }, Infinity),
      addProbe: (probe) => this.addProbe(probe),
    }).begin()
  }

  private addSet(set: CallSet): void {
    const script = toScript(set)
    const level = set.rank <= MAX_BASIC_RANK ? this.options.level : 2
    const rank = set.rank + (isOverwrite(set) ? PENALTY.overwrite : 0)
    this.addProbe({ script, set, level, rank, code: set.code, untilS: script.fromS + WATCH_S.usual })
    // Calls that begin together can also race where they send no request, as in an embedded database.
    for (const { call } of this.policy.listCallSets ? set.rivals : []) {
      const calls = [...script.calls, toPlannedCall(call, script.calls.at(-1)!.at)]
      const both = { script: { ...script, calls, fromS: Infinity }, untilS: script.fromS }
      this.addProbe({ ...both, code: set.code, level: call.f === set.call.f ? level : 2, rank })
    }
  }

  private addProbe(probe: Probe): void {
    const { agenda, nth } = this.options
    const { script, untilS, set, level, code } = probe
    const learn = (result: RunResult): void => {
      const { recording, verdict } = result
      // The recording of a run that failed to start has only the events of its start.
      if (recording === undefined || verdict.outcome === 'error') return
      // Two calls at once are a case of their own, and show no places.
      if (script.fromS === Infinity && verdict.valid === 'unknown') return
      if (script.idle && !recording.idle && verdict.valid === 'unknown') return
      agenda.finish(task)
      if (script.idle && !recording.idle) return
      if (probe.review) return void this.addPoints(probe, recording, probe.review(result))
      if (set && recording.calls[set.before.length]?.outcome === 'ok') this.options.searchedCalls.add(set.call.f)
      if (this.packer && !(script.isCold || script.idle || script.episodes[0])) this.addColdProbe(probe, recording)
      const repaired = set && this.sample.repair(set, recording.calls)
      if (repaired) this.addSet(repaired)
      else if (verdict.outcome !== 'violation') this.addPoints(probe, recording)
    }
    const task: Task = {
      configuration: nth,
      level,
      code,
      rank: 2 * this.rank + probe.rank - 2 * STEP.probe,
      groups: [[`probe after ${script.episodes.length} faults`, probe.isPacked ? STEP.packedProbe : STEP.probe]],
      // The points of a run are unknown until it is recorded, so the summary counts these runs too.
      goal: { unit: 'set of calls', place: JSON.stringify([nth, script, untilS]), way: 'recorded' },
      episodes: script.episodes,
      kind: 'probe',
      start: () => ({ run: this.plan(toSchedule(script, untilS)), learn }),
    }
    agenda.add(task.goal.place, task)
  }

  /** A first use takes other paths. And the warm start may have used up what a call needs, such as the only coupon. */
  private addColdProbe(probe: Probe, warm: Recording): void {
    const { set, rank } = probe
    const isUsedUp = set && warm.calls[set.before.length]?.outcome !== set.call.outcome
    const script = { ...probe.script, isCold: true } as const
    this.addProbe({ ...probe, script, ...(!isUsedUp && { level: 2, rank: rank + PENALTY.cold }) })
  }

  private addPoints(probe: Probe, recording: Recording, aged?: AgedPlaces): void {
    const { script, set, recovery, untilS } = probe
    if (aged?.places.size === 0) return
    const points = this.listPoints(recording, script, untilS).filter(({ place }) => aged?.places.has(place) ?? true)
    const late = points.filter(({ at, actsAt = at }) => actsAt > (script.fromS + 2 * untilS) / 3)
    const watchedS = untilS - script.fromS
    if (set && watchedS < WATCH_S.longest && late.some(({ place }) => !this.known.has(place)))
      this.addProbe({ ...probe, untilS: untilS + watchedS })
    if (set && this.policy.watchesLateTimers) this.addLateProbe(probe, recording)
    for (const { place } of this.listPoints(recording, script, Infinity)) this.known.add(place)
    if (script.calls.length === 0) for (const { place } of points) this.background.add(place)
    for (const point of points.filter((one) => !overlapsOwnFault(one, script))) {
      const isBackground = this.background.has(point.place)
      const rank = (aged ?? probe).rank + (isBackground ? PENALTY.background : 0)
      const place = { probe, point, rank, probed: recording }
      this.addFault({ ...place, rank: rank + this.findPenalty(probe, isBackground) })
      if (point.pairRank === undefined) continue
      const racing = set && (isBackground ? set : withFollowers(set, point, recording))
      const races = racing ? listRivalCallRaces(racing, script, point, isBackground, this.sample) : []
      for (const race of races) this.addCase(race, place)
      // A worker that starts may miss a call between its first look at the data and its subscription.
      if (recovery?.places.includes(point.place))
        for (const race of listRivalCallRaces(recovery.set, script, point, true, this.sample))
          this.addCase(race, { ...place, rank: rank + PENALTY.background })
      if (set && !isBackground && this.options.knowledge.mayPlace(faultNames.kill))
        for (const race of listRestartRaces(set, script, point, this.topology))
          this.addCase(race, { ...place, rank: rank + PENALTY.secondFault })
      if (script.isBusy && script.episodes.length === 0) this.addCase(holdUnderLoad(script, point), place)
    }
  }

  /** Watches for longer if the recording has new places before its final reads. */
  private addLateProbe(probe: Probe, recording: Recording): void {
    const { script, untilS } = probe
    const { finalCallS = untilS } = recording
    const fresh = this.listPoints(recording, script, finalCallS).filter(({ place }) => !this.known.has(place))
    const lastS = Math.max(...fresh.map(({ at, actsAt = at }) => actsAt))
    if (lastS > untilS) this.addProbe({ ...probe, level: 2, untilS: Math.ceil(lastS) + 1 })
  }

  private findPenalty({ script, set }: Probe, isBackground: boolean): number {
    // A run without calls may have no verdict, so a set that has the same point should get it.
    if (set === undefined) return script.isBusy || script.calls.length === 0 ? PENALTY.load : 0
    return this.sample.isRead(set.call) && !isBackground ? PENALTY.read : 0
  }

  private addFault(place: Place): void {
    const { probe, point } = place
    const before = probe.script
    const { at, actsAt = at } = point
    const script = { ...before, episodes: [...before.episodes, toEpisode(point)], fromS: actsAt }
    const isBasic = point.isBasic && point.pairRank === undefined
    const isCrashState = this.policy.triesCrashStates && !this.options.sets && isBasic
    const faulted = { goal: point, script: isCrashState ? endAtFault(script) : script, rank: point.rank, isBasic }
    this.addCase(faulted, place, (seen) => this.followUp(script, seen, place))
    if (!isCrashState || probe.level !== 1 || !this.options.faults.includes(faultNames.powerFailure)) return
    const { operationTimeoutMs: timeoutMs } = this.options.sample
    this.addCase(writeAfterRecovery(faulted, this.reserve, timeoutMs), place)
    for (const called of callAfterKill(faulted, timeoutMs)) this.addCase(called, place)
  }

  /** Probes a run again if its fault has revealed new places. Its main phase has ended too early for a second fault. */
  private followUp(script: Script, recording: Recording, place: Place): void {
    const { probe, rank } = place
    const { set } = probe
    if (script.episodes.length === MAX_FAULTS) return
    const fresh = this.listPoints(recording, script, Infinity).filter(({ place }) => !this.known.has(place))
    // The check of a finding also lets a plain retry fail.
    if (fresh.length === 0 && !this.options.sets) return
    for (const { place } of fresh) this.known.add(place)
    const endS = findEndOfFaults(script)
    const lastS = Math.max(endS, ...fresh.map(({ at, actsAt = at }) => actsAt))
    const untilS = Math.min(lastS, endS + WATCH_S.longest) + 1
    const races = set && !this.options.sets && { recovery: { set, places: fresh.map(({ place }) => place) } }
    const isPacked = this.isPacked(place)
    this.addProbe({ script, level: 3, rank: rank + PENALTY.secondFault, untilS, isPacked, ...races })
  }

  private restarts({ episodes }: Script): boolean {
    return episodes.some(({ fault }) => this.options.knowledge.catalog.faults.get(fault)!.needs.includes('processes'))
  }

  /** A crash state needs the exact files of its probe, and a fault with a deadline of its own may take minutes. */
  private isMovable({ fault, pairRank }: NamedFaultPoint): boolean {
    const { needs, deadlineMs } = this.options.knowledge.catalog.faults.get(fault)!
    return (needs.includes('requests') || pairRank !== undefined) && !deadlineMs
  }

  /** Whether the runs with a fault at this place are small scripts of a pack. */
  private isPacked({ probe, point }: Place): boolean {
    const isSmall = !probe.script.idle && (probe.isPacked ?? (probe.set !== undefined && !probe.script.isCold))
    return this.packer !== undefined && this.isMovable(point) && isSmall
  }

  private addCase(faulted: FaultCase, place: Place, onValid: (seen: Recording) => void = () => {}): void {
    const { agenda, nth } = this.options
    const { goal, script, rank, isBasic, bystander } = faulted
    const { probe, point, probed } = place
    const learn = (result: RunResult): void => {
      agenda.noteResult(task, result)
      if (isImpossible(script, result)) agenda.finish(task, false)
      if (!hasTakenEffect(script, result) || isLastCallUnsent(script, result.recording)) return
      agenda.finish(task)
      if (result.recording && result.verdict.outcome === 'valid') onValid(result.recording)
    }
    const isPacked = this.isPacked(place)
    const level = script.episodes.length > 1 ? 3 : probe.level === 1 && !isBasic ? 2 : probe.level
    // Second faults have groups of their own. The many single faults would put them behind all probes of their level.
    const calls = `${nth} ${level === 3} ${goal.unit} ${script.isBusy ?? script.calls.map(({ f }) => f)}`
    const way = `${level === 3} ${point.fault} ${goal.way}`
    const isBackground = this.background.has(point.place)
    const isAside = isBackground || script.isBusy || (script.isCold && probe.level > 1)
    const { call, rank: setRank, scope: owner = `${nth} ${call?.f} ${setRank}` } = probe.set ?? {}
    const isPerCall = (this.options.sets || this.policy.listCallSets) && !isBackground
    const scope = isPerCall ? `${owner} ${script.episodes.length}` : this.policy.listCallSets ? '' : nth
    const task: Task = {
      configuration: nth,
      level,
      rank: this.rank + place.rank + rank / 2,
      groups: [
        [calls, script.isBusy ? STEP.load : STEP.calls],
        [way, STEP.way * (rank + 0.5)],
        [`${way} ${point.family ?? point.place}`, STEP.family],
        [toGoalKey(goal), STEP.goal],
        ...(this.packer && !isPacked ? [[`alone at level ${level}`, STEP.alone] as const] : []),
        ...(isPacked && level === 3 && this.restarts(script) ? [['restart', STEP.restart] as const] : []),
      ],
      goal,
      identity: identifyCase(this.options.sample, probe.set, faulted),
      isPacked,
      episodes: script.episodes,
      isSecond: probe.script.episodes.length > 0,
      kind: isAside ? 'aside' : 'fault',
      start: () => this.packer?.pack(task) ?? { run: this.plan(toSchedule(script, findEndOfFaults(script))), learn },
    }
    agenda.add(`${scope} ${toGoalKey(goal)}`, task)
    if (isPacked || (script.isBusy && !script.isCold && !script.idle && level === 2 && this.isMovable(point)))
      this.packer?.add(task, { script, point, probed, bystander, learn: onValid })
  }

  private listPoints(
    recording: Recording,
    { fromS }: Pick<Script, 'fromS'>,
    untilS: number,
  ): readonly NamedFaultPoint[] {
    const { faults, sample, knowledge } = this.options
    const mayLoseWrites = sample.userSystem === undefined && sample.claim.model === 'best-effort'
    const isNamed = knowledge.hunt.faults !== undefined
    const keepsPower = knowledge.hunt.withoutFaults?.includes(faultNames.powerFailure) === true
    const run = { ...recording, topology: this.topology, fromS, untilS, mayLoseWrites, isNamed, keepsPower }
    return faults.flatMap((fault) => {
      const { listPoints, needs } = knowledge.catalog.faults.get(fault)!
      const more = needs.includes('requests') ? (knowledge.policy.requestPenalty ?? 0) : 0
      return listPoints!(run).map(({ rank, pairRank, ...point }) => ({
        ...point,
        fault,
        rank: rank + more,
        ...(pairRank !== undefined && { pairRank: pairRank + more }),
      }))
    })
  }

  private plan({ schedule, timeLimitS }: Pick<RunRecord, 'schedule' | 'timeLimitS'>): RunRecord {
    const { sample, knowledge } = this.options
    const start = this.policy.triesCrashStates || this.packer ? 'warm' : 'idle'
    return planRun({ ...sample, timeLimitS, schedule: { start, ...schedule } }, knowledge.catalog)
  }
}
