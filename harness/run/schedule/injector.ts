/**
 * Executes a fault schedule: waits for the time or trigger of each episode, injects its fault, and heals it at the end.
 * Episodes of different faults run in parallel, so that a slow injection does not delay another episode's heal.
 * Episodes of the same fault run one after another, because healing a fault undoes all its effects. Episodes that do
 * not overlap in the plan never overlap in the run either: a late episode delays the next one. A fault without effect
 * is an infrastructure failure and ends the run, because a run without faults proves nothing.
 */

import { setMaxListeners } from 'node:events'
import { type Mistake, withMistake } from '../../../checkers/core/mistakes.ts'
import { pluralize } from '../../../checkers/shared/format.ts'
import type { ExecutedEpisode, FiredTrigger, Schedule, Trigger } from '../../../results/contracts/schedule.ts'
import { seconds, sleep } from '../../base/clock.ts'
import { EnvironmentError, FaultWithoutEffect, messageOf } from '../../base/errors.ts'
import { containsPlaceholder, EVENT_PEER } from './aim.ts'
import { explainShortEpisode, findDueEnd } from './lengths.ts'
import { isCommand } from './overlap.ts'
import { type ActiveEpisode, EpisodeRunner, type EpisodeRunnerOptions } from './performer.ts'
import { groupReplacements } from './replacements.ts'
import { findAwaitedEpisode, isBefore } from './times.ts'
import { describeTrigger, type Triggers } from './triggers.ts'

export interface InjectorOptions extends EpisodeRunnerOptions {
  readonly triggers: Triggers
  /** Whether a fault without effect is only a warning instead of ending the run. */
  readonly lenientFaults: boolean
  /** Whether the run is nondeterministic, so that its history need not repeat exactly. */
  readonly isInexact?: boolean
  /** For a system with `needsOperator`: the time that it gets between two faults to become ready, ms. */
  readonly repairMs?: number | undefined
}

/** An abort reason: the remaining episodes are skipped on purpose, so they need no warning. */
export const STOPPED_AT_VIOLATION = 'the run was stopped at a violation'

export class Injector {
  /**
   * One queue per fault, so that its episodes run one at a time. Each promise resolves when the last queued episode
   * ends.
   */
  private readonly queues = new Map<string, Promise<void>>()
  private readonly performer: EpisodeRunner
  /** Resolved when an episode ends: healed, replaced or skipped. */
  private readonly ends: readonly PromiseWithResolvers<void>[]
  /** Episodes whose trigger has fired. */
  private readonly triggered = new Set<number>()
  /** The events that aimed episodes have hit. */
  private readonly events = new Map<number, FiredTrigger>()
  /** Resolved when the plan goes on after a checkpoint. */
  private readonly passages: ReadonlyMap<number, PromiseWithResolvers<void>>
  private start: number
  /** Is called before a fault that may have torn data is healed. */
  onTornData: ((healed: Promise<void>) => void) | undefined
  /** Node → the time until which its clients make no new calls; ns on the clock. */
  readonly idleUntil = new Map<string, number>()
  /** Gets the time at which a fault will begin or end, as soon as a trigger has decided it; ns on the clock. */
  onTriggered: ((time: number) => void) | undefined

  /** All times in the schedule count from the moment when the injector is created. */
  constructor(private readonly options: InjectorOptions) {
    this.start = options.clock.now()
    this.performer = new EpisodeRunner(options)
    this.ends = options.schedule.episodes.map(() => Promise.withResolvers<void>())
    this.passages = new Map(options.schedule.checkpoints?.map((at) => [at, Promise.withResolvers<void>()]))
  }

  /** Waits for the episodes that are planned to end before a time, s. */
  awaitEpisodesBefore(at: number): Promise<unknown> {
    return Promise.all(this.plannedBefore(at).map((number) => this.ends[number]!.promise))
  }

  /** Whether a fault between this checkpoint and the next one does more than delay. */
  mayDropWorkAfter(checkpoint: number): boolean {
    const { episodes, checkpoints = [] } = this.options.schedule
    const nextS = checkpoints.find((at) => at > checkpoint) ?? Infinity
    const following = episodes.filter(({ at = 0 }) => at >= checkpoint && at < nextS)
    return following.some(({ fault }) => !this.options.faults.get(fault)!.onlyDelays)
  }

  /** Lets the plan go on from one of its checkpoints. */
  resume(checkpoint: number): void {
    this.start = this.options.clock.now() - Math.round(seconds(checkpoint))
    this.options.recorder.recordObservation({ kind: 'checkpoint' })
    this.passages.get(checkpoint)!.resolve()
  }

  /**
   * Runs the schedule until its end or until the signal aborts, then heals all active faults. @throws EnvironmentError
   * if a fault had no effect or did not heal
   */
  async run(signal: AbortSignal): Promise<void> {
    const failing = new AbortController()
    const either = AbortSignal.any([signal, failing.signal])
    // Every waiting episode adds a listener to this signal, so Node's listener limit is lifted.
    setMaxListeners(0, either)
    const releasePassages = (): void => {
      for (const { resolve } of this.passages.values()) resolve()
    }
    either.addEventListener('abort', releasePassages)
    const results = await Promise.allSettled(
      groupReplacements(this.options.schedule, this.options.faults).map((chain) =>
        this.runGroup(chain, either).catch((error: unknown) => {
          failing.abort()
          throw error
        }),
      ),
    )
    either.removeEventListener('abort', releasePassages)
    const failed = results.find((result) => result.status === 'rejected')
    // After an infrastructure failure, skipped episodes get no warnings. The warnings would bury the real error.
    const isBroken = signal.reason instanceof EnvironmentError || (failed && this.options.isInexact)
    for (const number of this.options.schedule.episodes.keys()) {
      if (this.performer.isOver(number)) continue
      if (signal.reason === STOPPED_AT_VIOLATION) this.performer.recordSkipped(number, STOPPED_AT_VIOLATION)
      else if (isBroken) this.performer.recordSkipped(number, 'the run failed first')
      else this.recordSkipped(number, 'the main phase ended first')
    }
    if (failed) throw failed.reason
  }

  /**
   * Slow injections and heals delay later episodes, especially on a busy host. The main phase is extended for these
   * episodes, because a run that misses a planned fault gets no verdict.
   * @returns a signal that aborts when they have ended or when `signal` aborts; undefined if no episode is late
   */
  findLateEpisodes(signal: AbortSignal): AbortSignal | undefined {
    const { schedule, lenientFaults, recorder } = this.options
    if (lenientFaults || signal.aborted) return undefined
    const late = [...schedule.episodes.keys()].filter(
      (number) => this.performer.isWaiting(number) || (!this.performer.hasBegun(number) && this.willBegin(number)),
    )
    if (late.length === 0) return undefined
    if (schedule.calls === undefined) {
      const message = `the run went on after its time limit for ${pluralize(late.length, 'late fault')}`
      recorder.recordObservation({ kind: 'warning', message })
    }
    const ended = new AbortController()
    void Promise.all(late.map((number) => this.ends[number]!.promise)).then(() => ended.abort())
    return AbortSignal.any([signal, ended.signal])
  }

  /**
   * Whether an episode has begun or is certain to begin. An episode that waits for an event in the tested system is not
   * certain.
   */
  private willBegin(number: number): boolean {
    if (this.performer.hasBegun(number)) return true
    if (this.performer.isOver(number)) return false
    const { when, aim } = this.episode(number)
    if (aim !== undefined) return this.events.has(number)
    if (when === undefined || this.triggered.has(number)) return true
    const awaited = findAwaitedEpisode(when, this.options.schedule.episodes)
    return awaited !== undefined && this.willBegin(awaited)
  }

  /** The results of all finished episodes, in the order of the schedule. */
  executedEpisodes(): readonly ExecutedEpisode[] {
    return this.performer.executedEpisodes()
  }

  private async runGroup(chain: readonly number[], signal: AbortSignal): Promise<void> {
    const [first = 0] = chain
    try {
      if (!(await this.waitForStart(first, signal))) return
      const endTurn = await this.waitForTurn(this.episode(first).fault)
      try {
        await this.injectGroup(chain, signal)
        await this.repair(signal)
      } finally {
        endTurn()
      }
    } finally {
      for (const number of chain) this.ends[number]!.resolve()
    }
  }

  /** Runs a group of episodes from the first injection to the heal. */
  private async injectGroup(chain: readonly number[], signal: AbortSignal): Promise<void> {
    const { performer } = this
    let active: ActiveEpisode | undefined
    let failure: string | undefined
    for (const number of chain) {
      if (signal.aborted) break
      const isWanted = (): boolean => !signal.aborted && this.mayBeLate(number)
      const next = await performer.inject(number, this.events.get(number), isWanted)
      if (active !== undefined) {
        performer.recordReplacement(active, next)
        this.ends[active.number]!.resolve()
      }
      active = next
      if (!next.evidence.held) {
        failure = `${performer.formatName(number)} had no effect: ${next.evidence.summary}`
        break
      }
      this.idleClients(active)
      const shortfall = await this.waitForEnd(active, signal)
      if (shortfall !== undefined) performer.recordUnnoticed(number, shortfall, { hasNotFired: true })
      // The systematic search reads from its recording whether the fault of a script has hit its place.
      else if (this.options.schedule.calls === undefined) await performer.recordRemark(active)
    }
    if (active && this.options.faults.get(this.episode(active.number).fault)!.harm === 'tears-data')
      this.onTornData?.(this.ends[active.number]!.promise)
    try {
      // A failed injection may have partial effects, so it is healed too.
      if (active !== undefined) await performer.heal(active)
    } finally {
      if (failure !== undefined) this.reportFailure(failure, active?.mistake)
    }
  }

  /**
   * Whether a fault that has missed may act later. A hunt deals it in another run instead, and a fault that is tied to
   * an event or to calls would be worthless.
   */
  private mayBeLate(number: number): boolean {
    const { lenientFaults, schedule } = this.options
    return !lenientFaults && (schedule.calls ?? this.episode(number).when ?? this.episode(number).aim) === undefined
  }

  /** Lets the system's readiness check repair it, if no fault is active and another one follows. */
  private async repair(signal: AbortSignal): Promise<void> {
    const { performer } = this
    const { repairMs, schedule, cluster, recorder } = this.options
    const open = [...schedule.episodes.keys()].filter((number) => !performer.isOver(number))
    if (repairMs === undefined || open.length === 0) return
    if (open.some((number) => performer.hasBegun(number))) return
    await cluster.awaitReady?.(repairMs, signal).catch((error: unknown) => {
      // The end of the run judges whether the system recovers.
      if (!signal.aborted) recorder.recordObservation({ kind: 'warning', message: messageOf(error) })
    })
  }

  private idleClients({ number, startedAt, injection }: ActiveEpisode): void {
    const { idleClients } = this.episode(number)
    if (idleClients === undefined) return
    for (const node of injection?.targets ?? []) this.idleUntil.set(node, startedAt + seconds(idleClients))
  }

  private reportFailure(message: string, mistake: Mistake | undefined): void {
    if (!this.options.lenientFaults) throw withMistake(new FaultWithoutEffect(message), mistake)
    this.options.recorder.recordObservation({ kind: 'warning', message })
  }

  /** Waits for the start of an episode. @returns whether it should start */
  private async waitForStart(number: number, signal: AbortSignal): Promise<boolean> {
    const { at, when, aim } = this.episode(number)
    if (at !== undefined) {
      for (const [checkpoint, { promise }] of this.passages) if (checkpoint <= at && !signal.aborted) await promise
      await this.sleepUntil(this.start + seconds(at), signal)
      await this.awaitEpisodesBefore(at)
    }
    if (aim !== undefined && !signal.aborted) return this.waitForAim(number, aim, signal)
    if (when === undefined) return !signal.aborted
    if (!(await this.waitForTrigger(number, when, signal))) return false
    const due = this.options.clock.now() + seconds(when.plus ?? 0)
    this.onTriggered?.(due)
    await this.sleepUntil(due, signal)
    await this.sleepUntil(this.endOfQuiet(), signal)
    return !signal.aborted
  }

  /**
   * Waits for the event of an aimed episode, at most until the episode's planned end.
   * @returns whether it should start
   */
  private async waitForAim(number: number, aim: Trigger, signal: AbortSignal): Promise<boolean> {
    const { clock, triggers, cluster } = this.options
    const { at = 0, for: length, plan } = this.episode(number)
    const withinS = Math.min(length - (aim.plus ?? 0), aim.within ?? length)
    const late = new AbortController()
    const leftNs = this.start + seconds(at + withinS) - clock.now()
    if (leftNs <= 0) late.abort()
    const cancel = clock.after(Math.max(0, leftNs), () => late.abort())
    const event = await triggers.waitFor(aim, cluster.nodes, AbortSignal.any([signal, late.signal]))
    cancel()
    if (event === undefined) {
      if (!signal.aborted) this.recordMissed(number, aim, 'in time')
      return false
    }
    if (containsPlaceholder(plan, EVENT_PEER) && !(await this.isRunningNode(event.peer))) {
      this.recordSkipped(number, `the other end of the message, ${event.peer}, is no running node`)
      return false
    }
    this.events.set(number, event)
    await this.sleepUntil(clock.now() + seconds(aim.plus ?? 0), signal)
    return !signal.aborted
  }

  private async isRunningNode(name = ''): Promise<boolean> {
    const { nodes, processes } = this.options.cluster
    if (!nodes.some((node) => node.name === name)) return false
    return (await processes?.state(name))?.state !== 'gone'
  }

  /** Episodes that are planned to end before a time, s. No fault waits for a slow command. */
  private plannedBefore(time: number): readonly number[] {
    const { schedule, faults } = this.options
    return schedule.episodes.flatMap(({ at, for: length, fault }, number) =>
      at !== undefined && !isBefore(time, at + length) && !isCommand(faults.get(fault)!) ? [number] : [],
    )
  }

  private async waitForTrigger(number: number, trigger: Trigger, signal: AbortSignal): Promise<boolean> {
    const { clock, triggers, cluster } = this.options
    const late = new AbortController()
    const cancel = trigger.within === undefined ? () => {} : clock.after(seconds(trigger.within), () => late.abort())
    const either = AbortSignal.any([signal, late.signal])
    const came = await triggers.waitFor(trigger, cluster.nodes, either)
    cancel()
    if (came) {
      this.triggered.add(number)
      return true
    }
    const patience = late.signal.aborted ? `within ${trigger.within} s` : 'during the main phase'
    this.recordMissed(number, trigger, patience)
    return false
  }

  private recordMissed(number: number, trigger: Trigger, when: string): void {
    const why = this.options.triggers.explainUnseenType(trigger)
    const missed = `${describeTrigger(trigger)} did not happen ${when}`
    this.recordSkipped(number, why === undefined ? missed : `${missed}; ${why}`)
  }

  private recordSkipped(number: number, reason: string): void {
    this.performer.recordSkipped(number, reason)
    const message = `${this.performer.formatName(number)} was not injected: ${reason}`
    this.options.recorder.recordObservation({ kind: 'warning', message })
  }

  /** Waits until an active episode ends or a quiet window starts. @returns why it was too short to count, if so */
  private async waitForEnd(active: ActiveEpisode, signal: AbortSignal): Promise<string | undefined> {
    const { clock, triggers, cluster, schedule, faults } = this.options
    const { number, requestedAt } = active
    const { at = 0, for: length, when, until, aim, lasts = length, fault } = this.episode(number)
    const latest = aim === undefined ? Number.POSITIVE_INFINITY : this.start + seconds(at + length)
    const over = new AbortController()
    const either = AbortSignal.any([signal, over.signal])
    const early = async (trigger: Trigger): Promise<void> => {
      if (!(await triggers.waitFor(trigger, cluster.nodes, either))) return
      await this.sleepUntil(clock.now() + seconds(trigger.plus ?? 0), either)
      over.abort()
    }
    const ending = until === undefined ? undefined : early(until)
    const due = findDueEnd(schedule, number, faults.get(fault)!, active)
    await this.sleepUntil(Math.min(due, latest, this.nextQuiet(requestedAt)), either)
    const isWhole = over.signal.aborted || isCommand(faults.get(fault)!)
    over.abort()
    await ending
    if (when ?? until) this.onTriggered?.(clock.now())
    const why = until && triggers.explainUnseenType(until)
    const message = why && `${this.performer.formatName(number)} did not end early: ${why}`
    if (message) this.options.recorder.recordObservation({ kind: 'warning', message })
    return isWhole ? undefined : explainShortEpisode(active, lasts, clock.now())
  }

  /** Waits until no other episode of the fault is active. @returns a function that lets the next one start */
  private async waitForTurn(fault: string): Promise<() => void> {
    const before = this.queues.get(fault)
    const turn = Promise.withResolvers<void>()
    this.queues.set(fault, turn.promise)
    await before
    return turn.resolve
  }

  /** Sleeps until a time, ns on the clock. Returns at once when the signal aborts. */
  private async sleepUntil(due: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.options
    while (!signal.aborted && clock.now() < due) await sleep(clock, due - clock.now(), signal)
  }

  /** The end of the current quiet window, or now if there is none; ns on the clock. */
  private endOfQuiet(): number {
    const now = this.options.clock.now()
    const at = (now - this.start) / 1e9
    const window = this.options.schedule.quiet?.find((one) => at >= one.at && at < one.at + one.for)
    return window === undefined ? now : this.start + seconds(window.at + window.for)
  }

  /** The start of the next quiet window after a time; ns on the clock. */
  private nextQuiet(time: number): number {
    const starts = (this.options.schedule.quiet ?? []).map(({ at }) => this.start + seconds(at))
    return Math.min(Number.POSITIVE_INFINITY, ...starts.filter((at) => at > time))
  }

  private episode(number: number): Schedule['episodes'][number] {
    return this.options.schedule.episodes[number]!
  }
}
