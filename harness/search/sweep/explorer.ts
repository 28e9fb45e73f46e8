/**
 * The systematic search of one configuration: one seed, workload and set of options. All its runs have the same start,
 * so they continue from one snapshot.
 *
 * 1. A sample of the workload gives small sets of calls (`call-sets.ts`).
 * 2. Each set runs without faults, and each fault lists the points at which it could have acted.
 * 3. The set runs again for each new point. At a point that holds something back, it also runs with each rival call
 *    and with each restart (`orders.ts`). Each such point is also held once while the whole sample goes on.
 * 4. If a fault reveals new points, such as those of a retry or a recovery, these get a second fault.
 * 5. Between these, a few busy runs (`busy-runs.ts`) try many places at once.
 *
 * The idea of one fault at each distinct request is that of Filibuster (Meiklejohn et al., "Service-Level Fault
 * Injection Testing", 2021). Unlike Filibuster, this needs no instrumented client library.
 */

import { testsProgram } from '../../../results/backends.ts'
import type { RunRecord } from '../../../results/run.ts'
import { type PlannedCall, type PlannedEpisode, toPlannedCall } from '../../../results/schedule.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { Topology } from '../../plugin/topology.ts'
import { planRun } from '../../run/plan.ts'
import { isBefore } from '../../run/schedule/times.ts'
import { roundToTenthMs } from '../minimize/reductions.ts'
import { type CoverageGoal, type SweepQueue, TaskGroup, toGoalKey } from './agenda.ts'
import { listRepeatedFaultRuns, listSlowedRuns } from './busy-runs.ts'
import { type CallSet, isOverwrite, SampledRun } from './call-sets.ts'
import { listRestartRaces, listRivalCallRaces, ORDER, RESTART } from './orders.ts'
import { findEndOfFaults, type NamedFaultPoint, type Script, toEpisode, toSchedule, toScript } from './script.ts'
import { BudgetAllocator, isSample } from './shares.ts'

/** A run watches the system for this long after its call, and longer while new requests appear; s. */
const WATCH_S = { usual: 3, longest: 12 }
/** How long a request is held while the sample goes on, s. */
const BUSY_HOLD_S = 1.3
/** Faults hit the sample only after this share of its time, so that its calls have built some state. */
const WARM_UP_SHARE = 0.2
/** Sets up to this rank differ so much that each gets its probe, whatever the others have found. */
const LIKELY_NEW_RANK = 0.2
/** A probe without a new family of places counts as a run of this length, s. */
const VAIN_PROBE_S = 25
/**
 * Multiplies the configuration's rank for its small runs. Those of a further configuration mostly repeat known places.
 */
const LATER_PROBES = 3
/** The run without calls comes before all sets. */
const IDLE_RANK = -0.05
const MAX_FAULTS = 2
/** How often a set may be changed because it did not do what it did in the sample. */
const MAX_REPAIRS = 4

/** What is added to the rank of a run. A rank of 0 is for the first fault at the first call of its kind. */
const PENALTY = {
  /** A run without a new fault comes before the runs that follow from it. */
  probe: -0.15,
  /** The point also exists without any call. */
  background: 1.1,
  /** Only the busy sample shows the point, and its runs cost more. */
  load: 0.6,
  /** Another configuration has the point too. */
  repeated: 1.2,
  /** A read that fails seldom does harm. */
  read: 0.9,
  /** A write that replaces another has more to lose than the first one, so it gets the places that both have. */
  overwrite: -0.11,
  /** For each earlier place of its family. */
  relative: 0.3,
  secondFault: 1.3,
}

export interface ExplorerOptions {
  /** A run of the workload without faults. */
  readonly sample: RunRecord
  readonly faults: ReadonlyMap<string, Fault>
  /** The faults without points that the search may use: to slow a busy run down, and to restart a node. */
  readonly otherFaults: readonly string[]
  readonly topology: Topology
  readonly catalog: Catalog
  readonly agenda: SweepQueue
  /** Is added to the rank of all runs. */
  readonly rank: number
}

interface Probe {
  readonly script: Script
  readonly rank: number
  /** How long to record, s from the start of the main phase. */
  readonly untilS: number
  readonly set?: CallSet
  readonly repairs?: number
  /** Set if the script is the whole sample. */
  readonly isBusy?: true
}

export class Explorer {
  private sample: SampledRun | undefined
  /** The places that a run without calls has, and those that any run has had. */
  private readonly background = new Set<string>()
  private readonly known = new Set<string>()
  private readonly families = new Map<string, readonly string[]>()
  /** Probes that find no new place put the remaining ones back. */
  private readonly probes = new TaskGroup()
  private readonly shares = new BudgetAllocator()
  /** The goals that this configuration has had first. */
  private readonly own = new Set<string>()

  constructor(private readonly options: ExplorerOptions) {}

  /** @param recording that of the sample */
  begin(recording: Recording): void {
    const { sample: run, catalog } = this.options
    // Faults prove nothing about a system that does not work without them.
    if (!recording.calls.some(({ outcome }) => outcome === 'ok')) return
    // A program offers no place for a fault unless it syncs. Otherwise its files may be mere logs, and it promises no
    // restart.
    if (testsProgram(run) && !recording.events.some(({ type }) => type === 'sync')) return
    this.sample = new SampledRun(recording.calls, catalog.workloads.get(run.workload)!.safe)
    const idle: Script = { calls: [], after: [], episodes: [], fromS: 0 }
    this.addProbe({ script: idle, rank: IDLE_RANK, untilS: WATCH_S.longest })
    for (const set of this.sample.chooseSets()) this.addSet(set)
    const calls = recording.calls.map((call) => toPlannedCall(call, call.at))
    const script = {
      calls,
      after: [],
      episodes: [],
      fromS: roundToTenthMs(WARM_UP_SHARE * run.timeLimitS),
    }
    this.addProbe({ script, rank: LIKELY_NEW_RANK, untilS: run.timeLimitS, isBusy: true })
    this.addBusyRuns(recording, script)
  }

  private addBusyRuns(recording: Recording, script: Script): void {
    const { sample, faults, otherFaults, catalog, agenda } = this.options
    const points = this.listPoints(recording, script, sample.timeLimitS)
    const series = [...faults.keys()].flatMap((name) =>
      listRepeatedFaultRuns(
        sample,
        name,
        points.filter(({ fault }) => fault === name),
      ),
    )
    const runs = [...listSlowedRuns(sample, recording, otherFaults), ...series]
    for (const { goal, rank, episodes, timeLimitS } of runs)
      agenda.add({
        rank: this.options.rank + rank,
        goal,
        plan: () => planRun({ ...sample, timeLimitS, schedule: { episodes }, lenientFaults: true }, catalog),
        learn: (result) => countEffects(result) > episodes.length / 2 && agenda.cover(goal),
      })
  }

  private addSet(set: CallSet, repairs = 0): void {
    const script = toScript(set)
    this.addProbe({ script, set, repairs, rank: set.rank, untilS: script.fromS + WATCH_S.usual })
  }

  private addProbe(probe: Probe): void {
    const { agenda, sample } = this.options
    const place = JSON.stringify([sample.seed, probe.script, probe.untilS])
    // The points of a run are unknown until it is recorded, so the summary counts these runs too.
    const goal = { unit: 'set of calls', place, way: 'recorded' }
    agenda.add({
      rank: LATER_PROBES * this.options.rank + probe.rank + PENALTY.probe,
      ...(probe.script.calls.length > 0 && { goal }),
      ...(probe.rank > LIKELY_NEW_RANK && { lanes: [this.probes] }),
      plan: () => this.planRun(probe.script, probe.untilS),
      learn: ({ recording, verdict }) => {
        // The recording of a run that failed to start has only the events of its start.
        if (recording === undefined || verdict.outcome === 'error') return
        if (agenda.has(goal)) agenda.cover(goal)
        if (verdict.outcome !== 'violation') this.learnProbe(probe, recording)
      },
    })
  }

  private learnProbe(probe: Probe, recording: Recording): void {
    const { set, repairs = 0 } = probe
    const repaired = set && repairs < MAX_REPAIRS ? this.repair(set, recording) : undefined
    if (probe.isBusy) this.addBusyPoints(probe, recording)
    else if (repaired === undefined) this.addPoints(probe, recording)
    else this.addSet(repaired, repairs + 1)
  }

  private addPoints(probe: Probe, recording: Recording): void {
    const { script, set, untilS } = probe
    const points = this.listPoints(recording, script, untilS)
    const late = points.filter(({ at, actsAt = at }) => actsAt > (script.fromS + 2 * untilS) / 3)
    const watchedS = untilS - script.fromS
    if (set && watchedS < WATCH_S.longest && late.some(({ place }) => !this.known.has(place)))
      this.addProbe({ ...probe, untilS: untilS + watchedS })
    for (const { place } of this.listPoints(recording, script, Infinity)) this.known.add(place)
    if (script.calls.length === 0) for (const { place } of points) this.background.add(place)
    const families = this.families.size
    for (const point of points) {
      const isBackground = this.background.has(point.place)
      // A run without calls may have no verdict, so a set that has the same point should get it.
      const rank = Math.abs(probe.rank) + (isBackground ? PENALTY.background : this.findRankInFamily(point))
      const isInRead = set !== undefined && !isBackground && this.sample!.isRead(set.call)
      const penalty = isInRead ? PENALTY.read : set && isOverwrite(set) ? PENALTY.overwrite : 0
      this.addBranch(script, point, rank + penalty)
      if (set && point.pairRank !== undefined) this.addOrders(set, point, rank, isBackground)
    }
    if (probe.rank > LIKELY_NEW_RANK && this.families.size === families) this.probes.spentS += VAIN_PROBE_S
  }

  /**
   * A request that is held while the sample goes on meets many rivals in one run, and more state than a small set has.
   */
  private addBusyPoints({ script, untilS }: Probe, recording: Recording): void {
    for (const point of this.listPoints(recording, script, untilS)) {
      const { at, actsAt = at, pairRank } = point
      const rank = this.background.has(point.place) ? PENALTY.background : 0
      this.known.add(point.place)
      this.addBranch(script, point, rank + PENALTY.load)
      if (pairRank === undefined) continue
      // No call may follow the hold, because it could repair what the held one breaks. A client that waits would make
      // its calls then.
      const waiting = recording.calls.filter((call) => call.at < actsAt && actsAt < call.endS)
      const isInTime = (call: PlannedCall): boolean =>
        call.at < actsAt + (waiting.some(({ thread }) => thread === call.thread) ? 0 : 0.9 * BUSY_HOLD_S)
      const held = {
        ...script,
        calls: script.calls.filter(isInTime),
        episodes: [{ ...toEpisode(point), for: roundToTenthMs(actsAt - at + BUSY_HOLD_S) }],
      }
      const place = [point.fault, point.family ?? point.place].join('\n')
      this.addGoal({ unit: ORDER, place, way: 'under load' }, held, [rank, pairRank])
    }
  }

  private findRankInFamily({ place, family = place }: NamedFaultPoint): number {
    const places = this.families.get(family) ?? []
    if (!places.includes(place)) this.families.set(family, [...places, place])
    return PENALTY.relative * this.families.get(family)!.indexOf(place)
  }

  /** Returns a better set if this one has not done what its calls did in the sample. */
  private repair(set: CallSet, { calls }: Recording): CallSet | undefined {
    if (set.call.outcome !== 'ok' || calls[set.before.length]?.outcome === 'ok') return undefined
    const whole = this.sample!.withAllWrites(set)
    return whole.before.length > set.before.length ? whole : undefined
  }

  private addBranch(script: Script, point: NamedFaultPoint, rank: number): void {
    const { unit, place, way, at, actsAt = at } = point
    const episode = toEpisode(point)
    // Two episodes of one fault cannot overlap.
    const isBusy = ({ fault, at: from = 0, for: length }: PlannedEpisode): boolean =>
      fault === episode.fault && isBefore(at, from + length)
    if (script.episodes.some(isBusy)) return
    const branch = { ...script, episodes: [...script.episodes, episode], fromS: actsAt }
    const goal = { unit, place, ...(way !== undefined && { way }) }
    this.addGoal(goal, branch, [rank, point.rank], (recording) => {
      if (branch.episodes.length < MAX_FAULTS) this.followUp(branch, recording, rank)
    })
  }

  /** Probes a run again if its fault has revealed new places. Its main phase has ended too early for a second fault. */
  private followUp(script: Script, recording: Recording, rank: number): void {
    const fresh = this.listPoints(recording, script, Infinity).filter(({ place }) => !this.known.has(place))
    if (fresh.length === 0) return
    for (const { place } of fresh) this.known.add(place)
    const endS = findEndOfFaults(script)
    const lastS = Math.max(endS, ...fresh.map(({ at, actsAt = at }) => actsAt))
    const untilS = Math.min(lastS, endS + WATCH_S.longest) + 1
    this.addProbe({ script, rank: rank + PENALTY.secondFault, untilS })
  }

  private addOrders(set: CallSet, point: NamedFaultPoint, rank: number, isBackground: boolean): void {
    const { topology, otherFaults } = this.options
    const held = { set, point, isBackground }
    const mayRestart = otherFaults.includes(RESTART) && !isBackground
    for (const { goal, script, penalty, wayRank } of [
      ...listRivalCallRaces(held, (call) => this.sample!.isRead(call)),
      ...(mayRestart ? listRestartRaces(held, topology) : []),
    ])
      this.addGoal(goal, script, [rank + penalty, wayRank])
  }

  /** @param wayRank that of the way to fail; `rank` is that of the place */
  private addGoal(
    goal: CoverageGoal,
    script: Script,
    [rank, wayRank]: readonly [number, number],
    learn?: (seen: Recording) => void,
  ): void {
    const { agenda, sample } = this.options
    const share = this.shares.find(goal, script, wayRank)
    const name = toGoalKey(goal)
    if (!agenda.has(goal)) this.own.add(name)
    agenda.add(
      {
        rank: this.options.rank + rank + share.rank + (this.own.has(name) ? 0 : PENALTY.repeated),
        lanes: share.lanes,
        goal,
        plan: () => this.planRun(script, findEndOfFaults(script)),
        learn: (result) => {
          share.charge(result.recording)
          if (countEffects(result) < script.episodes.length) return
          if (!isSample(script) && isLastCallUnsent(script, result)) return
          agenda.cover(goal)
          if (result.recording && result.verdict.outcome === 'valid') learn?.(result.recording)
        },
      },
      `${sample.seed}\n${name}`,
    )
  }

  private listPoints(recording: Recording, { fromS }: Script, untilS: number): readonly NamedFaultPoint[] {
    const { faults, topology, sample } = this.options
    const mayLoseWrites = sample.userSystem === undefined && sample.claim.model === 'best-effort'
    return [...faults].flatMap(([fault, declared]) =>
      declared.listPoints!({ ...recording, topology, fromS, untilS, mayLoseWrites }).map((point) => ({
        ...point,
        fault,
      })),
    )
  }

  private planRun(script: Script, endS: number): RunRecord {
    const { sample, catalog } = this.options
    return planRun({ ...sample, ...toSchedule(script, endS), lenientFaults: true }, catalog)
  }
}

/** How many episodes have taken effect. Those of a run without a verdict do not count. */
const countEffects = ({ verdict, activity }: RunResult): number =>
  verdict.valid === 'unknown' ? 0 : Object.values(activity?.faults ?? {}).reduce((sum, count) => sum + count, 0)

/**
 * A workload refuses a planned call that lacks the call that its input came from. That order has not been tried then.
 */
const isLastCallUnsent = ({ calls }: Script, { recording }: RunResult): boolean => {
  const last = recording?.calls[calls.length - 1]
  return last?.outcome === 'fail' && last.endS === last.at
}
