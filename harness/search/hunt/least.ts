/**
 * The least search, without which no hunt passes.
 *
 * - Each fault that the user has named must hit the system in a run with a verdict.
 * - If the sweep has a level 0, each of its cases needs a verdict.
 * - The policy of the subject (`../policy/`) may ask for level 1 of the sweep.
 * - Otherwise, unless the user names faults, the usual ones must hit the system, as far as the hunt can inject them.
 *   The same holds with level 0, in the simulation, and where level 1 has no fault. A policy may also ask for both.
 */

import type { UsedExcuse } from '../../../checkers/core/excuses.ts'
import { DURABILITY } from '../../../checkers/run/durability.ts'
import { testsHosts } from '../../../results/contracts/backends.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import { pluralize } from '../../../results/report/text.ts'
import { isQuick } from '../../backends/index.ts'
import type { RunResult } from '../../executor/executor.ts'
import { faultNames } from '../../run/schedule/built-in.ts'
import { findEffects } from '../../run/schedule/effects.ts'
import { isCommand } from '../../run/schedule/overlap.ts'
import { type LevelCoverage, measureBreadth, type SweepCoverage } from '../loop/levels.ts'
import type { Level } from '../sweep/agenda.ts'
import type { Sweep } from '../sweep/sweep.ts'
import type { ConfigurationSampler } from './configurations.ts'
import { buildHuntTopology, findPlannableFaults, hasPerformanceGoals, hasUserSchedule, possibleFaults } from './draw.ts'
import type { Knowledge } from './knowledge.ts'
import type { ChosenRun } from './scheduler.ts'

/** Level 0 also asks that the usual faults hit the system. */
export type HuntLevel = Level

/** Besides these, any one fault of the clocks is usual, and each command of the system's operator. */
const USUAL_FAULTS = [faultNames.partition, faultNames.kill, faultNames.pause]
/** The hunt gives up on the missing faults after this many full runs in a row without one of them. */
const PATIENCE = { planned: 6, drawn: 50 }
/** Runs that are drawn are cheap, and mostly bring the usual faults by chance. One of this many is kept to them. */
const DRAWS_PER_TURN = 4
/** A request of a timer or of a new connection may not recur. This share of level 1 may miss its place. */
const MAX_MISSED_SHARE = 0.1

const adviseOnTime = (level: HuntLevel): string =>
  `let the hunt go on without --budget, --runs or --seeds (in CI: hunt: 'level-${level}')`

/** One of these faults must hit the system. */
type Want = readonly string[]

const nameWant = (want: Want): string => (want.length > 1 ? 'a clock fault' : want[0]!)

export interface LeastOptions {
  readonly level?: HuntLevel | undefined
  /** A shard may get none of the faults. */
  readonly isShard?: boolean
  /** Whether each full run begins with the missing faults. Otherwise the runs are drawn. */
  readonly isPlanned: boolean
  readonly sweep: Sweep
  /** The samples of the systematic search, or why the hunt has none. */
  readonly samples: Pick<ConfigurationSampler, 'hasSampled' | 'lacksSamples'> | string
}

export interface LeastCoverage {
  /** The level that the hunt must get through. */
  readonly level: HuntLevel
  /** The required faults that have hit the system, and the others. */
  readonly hit: readonly string[]
  readonly missing: readonly string[]
  /** The cuts and kills of level 0. Undefined if the hunt has none. */
  readonly breadth?: LevelCoverage | undefined
  /** Whether more runs would bring the hunt closer. */
  readonly isOpen: boolean
  /** Why the hunt cannot pass. */
  readonly reasons: readonly Reason[]
  readonly excuses: readonly UsedExcuse[]
}

export class LeastSearch {
  private readonly hit = new Set<string>()
  /** The usual faults for each set of abilities, which grows when a program turns out to keep files. */
  private readonly usual = new Map<string, readonly Want[]>()
  private isDurable = false
  private hasFullRun = false
  private runningFullRuns = 0
  private vainRuns = 0

  constructor(
    private readonly knowledge: Knowledge,
    private readonly options: LeastOptions,
  ) {}

  /** Whether something is missing that further runs can bring. */
  get isOpen(): boolean {
    const { samples } = this.options
    const isSampling = typeof samples !== 'string' && !samples.hasSampled
    return isSampling || this.isSearching(this.leastLevel) || this.wantsFullRun || this.hasCaseOfMissingFault
  }

  /** Whether a fault is missing that a later level may still bring. */
  get lacksFaults(): boolean {
    return !this.isSearching(this.leastLevel) && this.hasCaseOfMissingFault
  }

  /** Whether a full run should go before all others. */
  get isUrgent(): boolean {
    if (this.runningFullRuns > 0 || this.isSearching(this.leastLevel) || !this.wantsFullRun) return false
    return this.knowledge.policy.leastLevel === 0 || this.options.level === 0 || !this.hasCaseOfMissingFault
  }

  /** The faults that the next full run should have. */
  listDue(): readonly string[] {
    const isTurn = this.options.isPlanned || this.vainRuns % DRAWS_PER_TURN === 2
    return this.isPatient && isTurn ? this.listMissing().map((want) => want[this.vainRuns % want.length]!) : []
  }

  /** Returns the run, which then reports its result here. */
  follow(chosen: ChosenRun): ChosenRun {
    this.runningFullRuns += Number(!chosen.isSmall)
    const learn = (result: RunResult) => {
      this.runningFullRuns -= Number(!chosen.isSmall)
      this.learn(chosen, result)
      return chosen.learn?.(result)
    }
    return { ...chosen, learn }
  }

  summarize(sweep: SweepCoverage | undefined): LeastCoverage {
    const level = this.options.level ?? this.leastLevel
    const missing = this.listMissing()
    const { faults, withoutFaults } = this.knowledge.hunt
    const leftOut = faults ? `only ${faults.join(', ') || 'runs without faults'}` : withoutFaults?.join(', ')
    const breadth = measureBreadth(this.options.sweep)
    const missed = (breadth?.missed ?? 0) + (this.leastLevel === 1 ? (sweep?.levels[0]?.missed ?? 0) : 0)
    const doubts = level === 0 ? [] : this.doubtLevel(level, sweep)
    return {
      level,
      hit: this.listWanted().flatMap((want) => want.find((name) => this.hit.has(name)) ?? []),
      missing: missing.map(nameWant),
      breadth,
      isOpen: this.isOpen || this.isSearching(level),
      reasons: [...(doubts[0] ? doubts : this.doubtBreadth(breadth)), ...this.doubtFaults(missing)],
      excuses: [
        ...(leftOut ? [{ name: 'left-out-faults', count: 1, detail: leftOut } as const] : []),
        ...(missed > 0 ? [{ name: 'missed-place', count: missed } as const] : []),
      ],
    }
  }

  private learn({ run, isSmall }: ChosenRun, { verdict, activity, isDismissed }: RunResult): void {
    const before = this.listMissing().length
    this.isDurable ||= verdict.rules?.some(({ name }) => name === DURABILITY) === true
    const isAlone = this.knowledge.policy.triesOneNode && run.nodes === 1
    if (verdict.valid !== 'unknown' && !isDismissed && !isAlone) {
      this.hasFullRun ||= !isSmall
      for (const fault of Object.keys(activity?.faults ?? {})) this.hit.add(fault)
      // In a store that syncs everything, only a crash at a sync can lose unsynced data.
      for (const { fault, plan } of activity?.effectiveEpisodes?.flatMap((nth) => run.schedule.episodes[nth] ?? []) ??
        [])
        if (findEffects(this.knowledge.catalog.faults.get(fault)!, plan).powerFailure === 'certain')
          this.hit.add(faultNames.powerFailure)
    }
    if (this.listMissing().length < before) this.vainRuns = 0
    else if (!isSmall && !this.isSearching(this.leastLevel)) this.vainRuns++
  }

  private get leastLevel(): 0 | 1 {
    const { hunt, policy } = this.knowledge
    const { level, sweep, samples } = this.options
    const hasLevels = !isQuick(hunt.backend) && !testsHosts(hunt) && !hasUserSchedule(hunt) && sweep.faults.length > 0
    // Only its samples or its rules show that a program keeps data.
    const mayBeStateless = policy.mayBeStateless && typeof samples === 'string' && !this.isDurable
    return level !== 0 && hasLevels && !mayBeStateless ? policy.leastLevel : 0
  }

  private isSearching(level: HuntLevel): boolean {
    const { sweep, samples } = this.options
    if (typeof samples === 'string') return false
    if (sweep.hasOpenCase((task) => task.level === 0)) return true
    if (level === 0) return false
    return !samples.hasSampled || (sweep.calls.length > 0 && !sweep.hasEnded(level))
  }

  private get isPatient(): boolean {
    return this.knowledge.policy.hasFullRuns && this.vainRuns < PATIENCE[this.options.isPlanned ? 'planned' : 'drawn']
  }

  private get lacksFullRun(): boolean {
    return !this.hasFullRun && (this.hit.size === 0 || hasPerformanceGoals(this.knowledge.hunt))
  }

  private get wantsFullRun(): boolean {
    return this.isPatient && (this.lacksFullRun || this.listMissing().length > 0)
  }

  private get hasCaseOfMissingFault(): boolean {
    const missing = this.listMissing().flat()
    const isFirstDue = !this.knowledge.policy.hasFullRuns && this.hit.size === 0
    if (missing.length === 0 && !isFirstDue) return false
    return this.options.sweep.hasOpenCase(
      ({ episodes }) => isFirstDue || episodes.some((one) => missing.includes(one.fault)),
    )
  }

  private listMissing(): readonly Want[] {
    return this.listWanted().filter((want) => !want.some((name) => this.hit.has(name)))
  }

  private listWanted(): readonly Want[] {
    const { hunt, policy } = this.knowledge
    const { basicFaults } = this.options.sweep.agenda
    if (hunt.faults) return hunt.faults.map((name) => [name])
    // Each run of a plan has no verdict unless its faults take effect.
    if ((hunt.planFile ?? hunt.template) !== undefined) return []
    if (this.leastLevel === 1 && !policy.needsUsualFaults && (basicFaults.size > 0 || this.isSearching(1))) return []
    return policy.hasFullRuns
      ? this.usual.getOrInsertComputed(`${hunt.abilities}`, this.listUsual)
      : [...basicFaults].map((name) => [name])
  }

  private readonly listUsual = (): readonly Want[] => {
    const { hunt, system, catalog } = this.knowledge
    const topology = buildHuntTopology(hunt, system, hunt.nodes ?? system.sizes.default)
    const possible = [...findPlannableFaults(possibleFaults(hunt, system, catalog), topology, catalog)]
    const names = possible.map(([name]) => name)
    // The user has defined each fault of running hosts.
    if (testsHosts(hunt)) return names.map((name) => [name])
    const clocks = possible.flatMap(([name, { acts }]) => (acts === 'clock' ? name : []))
    return [
      ...USUAL_FAULTS.filter((name) => names.includes(name)).map((name) => [name]),
      ...(clocks[0] ? [clocks] : []),
      ...possible.flatMap(([name, fault]) => (isCommand(fault) ? [[name]] : [])),
    ]
  }

  private doubtLevel(level: Level, sweep: SweepCoverage | undefined): readonly Reason[] {
    const { samples, isShard, level: asked } = this.options
    const less = 'or ask for less with --level 0'
    const cutShort = (why: string) => [{ code: 'search-incomplete', message: `level ${level} ${why}` } as const]
    const undecided = (why: string) => [{ code: 'too-few-verdicts', message: `level ${level} ${why}` } as const]
    if (typeof samples === 'string') return cutShort(`was not searched: ${samples}; change that, ${less}`)
    if (this.isSearching(level)) return cutShort(`was not searched to its end; ${adviseOnTime(level)}, ${less}`)
    if (samples.lacksSamples) return undecided('was not searched, because a sample without faults has not worked')
    if (sweep === undefined)
      return asked && !isShard
        ? undecided('has no case: no sample has shown a place for a fault; leave out --level')
        : []
    const { done, undecided: open, missed } = sweep.levels[0]!
    const see = `the page of the hunt shows which; mend that, leave their faults out with --without-faults, ${less}`
    if (this.leastLevel === 1 && open > missed)
      return undecided(`has ${pluralize(open - missed, 'case')} without a verdict; ${see}`)
    if (this.leastLevel === 1 && missed > MAX_MISSED_SHARE * (done + open))
      return undecided(`has ${pluralize(missed, 'fault')} that missed their place; ${see}`)
    const isVain = sweep.levels.slice(0, level).some((one) => one.undecided > one.done)
    return isVain ? undecided('was not searched: most of its faults missed their place or had no verdict') : []
  }

  private doubtBreadth(breadth: LevelCoverage | undefined): readonly Reason[] {
    if (breadth === undefined) return []
    if (this.isSearching(0))
      return [{ code: 'search-incomplete', message: `level 0 was not searched to its end; ${adviseOnTime(0)}` }]
    const { done, undecided, missed } = breadth
    if (undecided === missed && missed <= done) return []
    const what = undecided > missed ? 'without a verdict' : 'whose fault the system has not met'
    const see = 'the page of the hunt shows which; mend that, or leave their faults out with --without-faults'
    const message = `level 0 has ${pluralize(undecided - missed || missed, 'case')} ${what}; ${see}`
    return [{ code: 'too-few-verdicts', message }]
  }

  private doubtFaults(missing: readonly Want[]): readonly Reason[] {
    const code = this.isOpen ? 'search-incomplete' : 'fault-without-effect'
    const leaveOut = this.knowledge.hunt.faults ? 'name other --faults' : `pass --without-faults ${missing.flat()}`
    const advice = this.isOpen ? adviseOnTime(this.leastLevel) : `try longer runs or more nodes, or ${leaveOut}`
    if (missing.length > 0)
      return [{ code, message: `${missing.map(nameWant).join(', ')} took effect in no run with a verdict; ${advice}` }]
    if (!this.lacksFullRun || this.isSearching(this.leastLevel)) return []
    return [{ code, message: `the search ended before its first full run with a verdict; ${advice}` }]
  }
}
