/**
 * Injects and heals episodes, and verifies both. Records each step with its evidence in the history and in the executed
 * schedule.
 */

import { type Mistake, pickMistake, withMistake } from '../../../checkers/core/mistakes.ts'
import type { Evidence, Json } from '../../../checkers/shared/fault-events.ts'
import type { ExecutedEpisode, FiredTrigger, PlannedEpisode, Schedule } from '../../../results/contracts/schedule.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { type Clock, milliseconds, sleep } from '../../base/clock.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import type { Recorder } from '../../base/recorder.ts'
import type { Cluster } from '../../plugin/cluster.ts'
import type { Fault, Injection } from '../../plugin/fault.ts'
import type { Random } from '../../plugin/random.ts'
import { containsPlaceholder, fillEventNodes, fillLastTargets, LAST_TARGETS } from './aim.ts'
import { Company } from './company.ts'
import { DEADLINES_MS, revoke, StepTimeout, withFaultDeadline } from './deadlines.ts'
import { findRecordedEffects } from './effects.ts'
import { type InjectionTimes, watchLeaderWait } from './lengths.ts'
import { isCommand } from './overlap.ts'
import { resolvePlan } from './resolved-plan.ts'
import { roundSeconds } from './times.ts'
import { describeFiredTrigger } from './triggers.ts'

export interface EpisodeRunnerOptions {
  readonly schedule: Schedule
  readonly faults: ReadonlyMap<string, Fault>
  readonly cluster: Cluster
  readonly clock: Clock
  readonly recorder: Pick<Recorder, 'recordFault' | 'recordObservation'>
  /** Random stream for choosing targets; each episode gets its own fork. */
  readonly random: Random
  /**
   * Whether to wait for the evidence of an injection only as long as the episode is to last. That suits simulated
   * hunts: their faults act at once or never, and one pause of a dead node would otherwise delay all later faults by
   * half of the run.
   */
  readonly isImpatient?: boolean
}

/** An active episode, possibly only partly installed. */
export interface ActiveEpisode extends InjectionTimes {
  readonly number: number
  /** Absent if the injection failed, for example because no target was found. */
  readonly injection?: Injection
  /** The event that an aimed fault has hit. */
  readonly event?: FiredTrigger
  readonly evidence: Evidence
  /** The mistake in the test that has made the injection fail. */
  readonly mistake?: Mistake
}

/** One try to inject an episode. The times are ns on the clock. */
interface Attempt extends Pick<ActiveEpisode, 'requestedAt' | 'startedAt' | 'injection' | 'evidence'> {
  readonly installed?: number
  readonly failure?: unknown
}

/** How long a step that is repeated waits for the system to become ready, ms. */
const CALM_MS = 10_000
/** How long to poll for evidence of an injection or heal, ms. */
const EVIDENCE_MS = 5_000
/** The least time for it with `isImpatient`, ms. */
const MIN_EVIDENCE_MS = 300
const POLL_MS = 50

/** Recorded for a failed injection. */
const NO_INJECTION: Injection = { targets: [], done: null }

export class EpisodeRunner {
  private readonly results = new Map<number, ExecutedEpisode>()
  /** The active episodes. One of them may prevent another episode from healing. */
  private readonly active = new Set<number>()
  /** The episodes whose `heal` is running, such as one that adds a removed node again. */
  private readonly undoing = new Set<number>()
  private readonly company = new Company()
  private readonly standingBy = new Set<number>()
  private readonly delayed = new Set<number>()
  /** The plans of the episodes that have begun, without placeholders. */
  private readonly plans = new Map<number, Json>()
  private lastTargets: Promise<readonly string[]> = Promise.resolve([])
  private readonly start: number

  /** All times in the executed schedule count from the moment when this object is created. */
  constructor(private readonly options: EpisodeRunnerOptions) {
    this.start = options.clock.now()
  }

  /** The results of all finished episodes, in the order of the schedule. */
  executedEpisodes(): readonly ExecutedEpisode[] {
    return [...this.results].toSorted(([a], [b]) => a - b).map(([, episode]) => episode)
  }

  hasBegun(number: number): boolean {
    return this.plans.has(number)
  }

  /** Whether the episode has missed and waits for its second try, or is still active after a wait for a leader. */
  isWaiting(number: number): boolean {
    return this.standingBy.has(number) || (this.delayed.has(number) && !this.isOver(number))
  }

  isOver(number: number): boolean {
    return this.results.has(number)
  }

  /**
   * Injects an episode and verifies that it took effect. Never throws because of the fault.
   * @param isWanted while it holds, a fault that has missed beside another one is injected again, alone
   */
  async inject(number: number, event?: FiredTrigger, isWanted?: () => boolean): Promise<ActiveEpisode> {
    const { clock, recorder } = this.options
    const { fault: name, plan: planned, aim } = this.episode(number)
    // The last fault may still wait for its leader.
    const last = containsPlaceholder(planned, LAST_TARGETS) ? await this.lastTargets : undefined
    const placed = last ? fillLastTargets(planned, last) : planned
    const plan = event === undefined ? placed : fillEventNodes(placed, event)
    this.plans.set(number, plan)
    const fault = this.options.faults.get(name)!
    recorder.recordFault(name, 'invoke', {
      phase: 'inject',
      episode: number,
      planned: plan,
      ...omitUndefined({ harm: fault.harm, effects: findRecordedEffects(name, fault, plan) }),
    })
    if (!isCommand(fault)) this.company.enter(number)
    let attempt = await this.attempt(number, plan, last)
    if (!attempt.evidence.held && this.company.hasMetOthers(number) && isWanted?.()) {
      this.standingBy.add(number)
      await this.standBy(number, attempt.evidence)
      if (isWanted()) attempt = await this.attempt(number, plan, last)
      this.standingBy.delete(number)
    }
    const { requestedAt, startedAt, injection, installed: installedAt = clock.now(), failure } = attempt
    let { evidence } = attempt
    if (aim !== undefined && event !== undefined) {
      const summary = `aimed at: ${describeFiredTrigger(aim, event)}; ${evidence.summary}`
      evidence = { ...evidence, summary }
    }
    const waitMs = toMs(startedAt - requestedAt)
    const times = { ...(waitMs > 0 && { waitMs }), installMs: toMs(installedAt - startedAt) }
    const { targets, done } = injection ?? NO_INJECTION
    const observeMs = toMs(clock.now() - installedAt)
    recorder.recordFault(
      name,
      evidence.held ? 'ok' : 'fail',
      { phase: 'injected', episode: number, targets, done, ...times, observeMs, evidence },
      evidence.held ? undefined : 'had no effect',
    )
    const found = { ...omitUndefined({ injection, event }), evidence, ...pickMistake(failure) }
    return { number, requestedAt, startedAt, installedAt, ...found }
  }

  /** @param last the nodes for the plan's `$last`, if it has that */
  private async attempt(number: number, plan: Json, last: readonly string[] | undefined): Promise<Attempt> {
    const { clock, random, faults } = this.options
    const fault = faults.get(this.episode(number).fault)!
    const found: Omit<Attempt, 'evidence'> = { requestedAt: clock.now(), startedAt: clock.now() }
    const watched = watchLeaderWait(this.options.cluster, plan, () => {
      if (found.injection !== undefined) return
      Object.assign(found, { startedAt: clock.now() })
      this.delayed.add(number)
    })
    const cluster = { ...this.options.cluster, ...watched, random: random.fork(`targets/${number}`) }
    this.active.add(number)
    try {
      if (last?.length === 0) throw new Error(`no earlier fault has hit a node, so there is no ${LAST_TARGETS}`)
      const deadlineMs =
        (fault.deadlineMs?.(cluster) ?? DEADLINES_MS.injection) + (cluster.processes?.declaredGraceMs ?? 0)
      const inject = () => fault.inject(cluster, plan)
      const injecting = withFaultDeadline(clock, 'injection', inject, deadlineMs)
      if (!isCommand(fault))
        this.lastTargets = injecting.then(
          ({ targets }) => targets,
          () => [],
        )
      const injection = await injecting
      Object.assign(found, { injection, installed: clock.now() })
      const evidence = await this.pollEvidence(() => fault.observe(cluster, injection), this.findPatienceMs(number))
      return { ...found, evidence }
    } catch (failure) {
      if (failure instanceof StepTimeout && found.injection === undefined) revoke(cluster, failure)
      return { ...found, failure, evidence: { held: false, summary: messageOf(failure) } }
    }
  }

  /** Undoes a fault that has missed, and waits until the other faults have ended and the system has recovered. */
  private async standBy(number: number, { summary }: Evidence): Promise<void> {
    const message = `${this.formatName(number)} waits for the end of another fault: ${summary}`
    this.options.recorder.recordObservation({ kind: 'warning', message })
    this.active.delete(number)
    // The heal at the end of the episode reports a failure.
    await this.undo(number, true).catch(() => {})
    await this.awaitCalm(number)
  }

  private async awaitCalm(number: number): Promise<void> {
    await this.company.awaitSolitude(number)
    await this.options.cluster.awaitReady?.(CALM_MS, new AbortController().signal).catch(() => {})
  }

  /** Calls a fault's `heal`. It may need a node that another fault has taken, and is then repeated after that one. */
  private async undo(number: number, othersWillEnd: boolean): Promise<void> {
    const { cluster, clock, faults } = this.options
    const fault = faults.get(this.episode(number).fault)!
    const heal = async (): Promise<void> => {
      this.undoing.add(number)
      try {
        await withFaultDeadline(clock, 'heal', () => fault.heal(cluster), fault.deadlineMs?.(cluster))
      } finally {
        this.undoing.delete(number)
      }
    }
    try {
      await heal()
    } catch (error) {
      if (!othersWillEnd || error instanceof StepTimeout || !this.company.hasMetOthers(number)) throw error
      await this.awaitCalm(number)
      await heal()
    }
  }

  /** The fault's optional warning about an episode that is about to end. */
  async findRemark({ number, injection }: ActiveEpisode): Promise<string | undefined> {
    const { cluster, faults } = this.options
    const fault = faults.get(this.episode(number).fault)!
    if (fault.remark === undefined || injection === undefined) return undefined
    // A failure here must not prevent the heal.
    return fault.remark(cluster, injection).catch(() => undefined)
  }

  /** Records the result of `findRemark` as a warning. */
  async recordRemark(active: ActiveEpisode): Promise<void> {
    const remark = await this.findRemark(active)
    const { firesLater: hasNotFired, mayMiss } = this.options.faults.get(this.episode(active.number).fault)!
    if (remark !== undefined) this.recordUnnoticed(active.number, remark, omitUndefined({ hasNotFired, mayMiss }))
  }

  /** Records that the system has not met an episode, which therefore does not count. */
  recordUnnoticed(number: number, why: string, how: { hasNotFired?: true; mayMiss?: true }): void {
    this.options.recorder.recordObservation({
      kind: 'warning',
      message: `${this.formatName(number)}: ${why}`,
      unnoticedEpisode: number,
      ...how,
    })
  }

  /**
   * Heals an episode's fault and verifies that it is gone.
   * @param othersWillEnd whether the other active episodes end by themselves, so that the evidence may wait for them
   * @throws EnvironmentError if it is not gone
   */
  async heal(active: ActiveEpisode, othersWillEnd = true): Promise<Evidence> {
    const { cluster, clock, recorder, faults } = this.options
    const { number, injection } = active
    const { fault: name } = this.episode(number)
    const fault = faults.get(name)!
    recorder.recordFault(name, 'invoke', { phase: 'heal', episode: number })
    const begun = clock.now()
    this.active.delete(number)
    let undone: number | undefined
    let evidence: Evidence
    let failure: unknown
    try {
      await this.undo(number, othersWillEnd)
      undone = clock.now()
      evidence =
        injection === undefined
          ? { held: true, summary: 'nothing was injected' }
          : await this.pollEvidence(
              () => fault.healed(cluster, injection),
              EVIDENCE_MS,
              () => othersWillEnd && this.active.size + this.undoing.size > 0,
            )
    } catch (error) {
      failure = error
      evidence = { held: false, summary: messageOf(error) }
    }
    this.recordEnd(active, begun, undone ?? clock.now(), evidence)
    if (!evidence.held) throw explainFailedHeal(this.formatName(number), evidence.summary, failure)
    return evidence
  }

  /** Records that another episode has replaced this one. The new episode's evidence also shows the end of this one. */
  recordReplacement(active: ActiveEpisode, next: ActiveEpisode): void {
    const { recorder } = this.options
    const { number } = active
    this.active.delete(number)
    recorder.recordFault(this.episode(number).fault, 'invoke', { phase: 'heal', episode: number })
    const summary = `replaced by #${next.number + 1}: ${next.evidence.summary}`
    this.recordEnd(active, next.startedAt, next.startedAt, { held: true, summary })
  }

  /** Records an episode that never started, with the reason. */
  recordSkipped(number: number, reason: string): void {
    const planned = this.episode(number)
    const { fault, plan } = planned
    this.options.recorder.recordFault(fault, 'info', {
      phase: 'skipped',
      episode: number,
      planned: plan,
      reason,
    })
    this.results.set(number, { episode: number, fault, planned, skipped: reason })
  }

  /** Names an episode for messages, as in `fault kill #2 (NAME)`. Episodes are numbered from 1. */
  formatName(number: number): string {
    const { fault, name } = this.episode(number)
    return `fault ${fault} #${number + 1}${name === undefined ? '' : ` (${name})`}`
  }

  /** Records the end of an episode. `begun` and `undone` are the start and end of its heal; ns on the clock. */
  private recordEnd(active: ActiveEpisode, begun: number, undone: number, evidence: Evidence): void {
    const { clock, recorder, faults } = this.options
    const { number, startedAt, installedAt, injection = NO_INJECTION, event } = active
    const { targets, done } = injection
    const planned = this.episode(number)
    const { fault } = planned
    this.company.leave(number)
    const healMs = toMs(undone - begun)
    const observeMs = toMs(Math.max(0, clock.now() - undone))
    recorder.recordFault(
      fault,
      evidence.held ? 'ok' : 'fail',
      { phase: 'healed', episode: number, healMs, observeMs, evidence },
      evidence.held ? undefined : 'did not heal',
    )
    // Round both times separately, so that the end of one episode is not after the start of the next.
    const at = roundSeconds((startedAt - this.start) / 1e9)
    this.results.set(number, {
      episode: number,
      fault,
      planned,
      at,
      for: roundSeconds(roundSeconds((begun - this.start) / 1e9) - at),
      plan: resolvePlan(this.plans.get(number)!, injection, faults.get(fault)!),
      ...omitUndefined({ event }),
      targets: [...targets],
      done,
      installMs: toMs(installedAt - startedAt),
      evidence: active.evidence,
      healMs,
      healEvidence: evidence,
    })
  }

  private findPatienceMs(number: number): number {
    if (!this.options.isImpatient) return EVIDENCE_MS
    const { for: length, lasts = length } = this.episode(number)
    return Math.min(EVIDENCE_MS, Math.max(MIN_EVIDENCE_MS, 1000 * lasts))
  }

  /** Polls until the evidence holds or time runs out. The timeout restarts as long as `isPrevented` returns true. */
  private async pollEvidence(ask: () => Promise<Evidence>, ms: number, isPrevented = () => false): Promise<Evidence> {
    const { clock } = this.options
    let deadline = clock.now() + milliseconds(ms)
    for (;;) {
      const evidence = await withFaultDeadline(clock, 'evidence', ask)
      if (isPrevented()) deadline = clock.now() + milliseconds(ms)
      if (evidence.held || clock.now() > deadline) return evidence
      await sleep(clock, milliseconds(POLL_MS))
    }
  }

  private episode(number: number): PlannedEpisode {
    return this.options.schedule.episodes[number]!
  }
}

const explainFailedHeal = (name: string, why: string, cause: unknown): EnvironmentError =>
  withMistake(new EnvironmentError(`${name} did not heal: ${why}`, 'fault-not-healed'), pickMistake(cause).mistake)

const toMs = (ns: number): number => Math.round(ns / 1e5) / 10

/** Heals every fault on a cluster, whether it was injected or not. @throws the first failure, after trying all */
export const healAll = async (faults: ReadonlyMap<string, Fault>, cluster: Cluster, clock: Clock): Promise<void> => {
  const results = await Promise.allSettled(
    [...faults].map(([name, fault]) =>
      withFaultDeadline(clock, 'heal', () => fault.heal(cluster), fault.deadlineMs?.(cluster)).catch(
        (error: unknown) => {
          throw explainFailedHeal(`fault ${name}`, messageOf(error), error)
        },
      ),
    ),
  )
  const failed = results.find((result) => result.status === 'rejected')
  if (failed) throw failed.reason
}
