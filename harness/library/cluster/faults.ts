/**
 * Injects and heals faults on request from the user's code, with the same `EpisodeRunner` that runs scheduled faults.
 */

import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { PlannedFault } from '../../backends/docker/attached-limits.ts'
import { realClock } from '../../base/clock.ts'
import { EnvironmentError, FaultWithoutEffect, messageOf, UsageError } from '../../base/errors.ts'
import { succeeds } from '../../base/promises.ts'
import { random } from '../../base/random.ts'
import { Recorder } from '../../base/recorder.ts'
import type { Fault } from '../../plugin/fault.ts'
import { checkPlan } from '../../run/schedule/check.ts'
import { type ActiveEpisode, EpisodeRunner, healAll } from '../../run/schedule/performer.ts'
import { applyShortForm, parseFaults } from '../../run/schedule/short-form.ts'
import type { InjectionResult } from './messages.ts'
import type { OpenCluster } from './open.ts'
import type { HealEvidence } from './types.ts'

const ignore = (): void => {}

export class ManualFaults {
  private readonly clock = realClock('without polling')
  /** One planned episode for each injection so far. */
  private readonly episodes: PlannedEpisode[] = []
  private readonly injected = new Map<number, ActiveEpisode>()
  /** The active faults by name. A fault is active from the start of its injection to the end of its heal. */
  private readonly active = new Map<string, PlannedFault>()
  /** Faults that still need a heal, including those whose heal failed. */
  private readonly unhealed = new Map<string, Fault>()
  private readonly performer: EpisodeRunner

  constructor(private readonly cluster: OpenCluster) {
    const { clock, episodes } = this
    const log = { append: ignore, flush: ignore, close: ignore }
    this.performer = new EpisodeRunner({
      schedule: { episodes },
      faults: cluster.faults,
      cluster: cluster.running,
      clock,
      // Discard the events. No history is kept, because each result is returned to the user's code.
      recorder: new Recorder({ clock, log, onEvent: ignore, onWriteError: ignore }),
      random: random(cluster.seed).fork('nemesis'),
    })
  }

  async inject(asked: string, given: Json): Promise<InjectionResult> {
    const { cluster, active } = this
    const choices = parseFaults([asked], cluster.faults)
    const kinds = choices.map(({ name }) => name).join(', ')
    if (choices.length > 1) throw new UsageError(`${asked}: expected one kind: ${kinds}`)
    const { name, parts } = choices[0]!
    const fault = applyShortForm({ name, parts }, cluster.faults, cluster.topology)
    if (parts.length > 0 && given != null)
      throw new UsageError(`${asked}: expected either a short form or a plan, found both`)
    const chance = random(cluster.seed).fork(`plan ${this.episodes.length}`)
    const wanted = parts.length > 0 ? fault.plan(cluster.topology, chance, 0) : given
    const plan = checkPlan(name, { fault: name, plan: wanted }, cluster)
    const needs = [...fault.needs, ...(fault.needsFor?.(plan) ?? [])]
    const planned = { ...fault, name, needs }
    await cluster.refresh()
    // Reject a second injection of an active fault, because healing either injection would undo both.
    const obstacle = active.has(name)
      ? 'it is already active; heal it first, or name all targets in one plan'
      : cluster.findObstacle(planned, [...active.values()])
    if (obstacle !== undefined) throw new UsageError(`cannot inject ${name}: ${obstacle}`)
    active.set(name, planned)
    try {
      await cluster.running.access!.requireAbilities(name, needs)
    } catch (error) {
      active.delete(name)
      throw error
    }
    this.unhealed.set(name, fault)
    return this.perform(name, plan)
  }

  private async perform(fault: string, plan: Json): Promise<InjectionResult> {
    const number = this.episodes.push({ fault, plan, for: 0 }) - 1
    const episode = await this.performer.inject(number)
    this.injected.set(number, episode)
    const { evidence, injection } = episode
    if (evidence.held && !evidence.changesNothing)
      return { episode: number, fault, targets: injection!.targets, evidence }
    // Heal the fault, because a failed injection may have had partial effects.
    const rest = await this.heal(number).then(
      () => '',
      (error: unknown) => `; ${messageOf(error)}`,
    )
    throw new FaultWithoutEffect(`fault ${fault} had no effect: ${evidence.summary}${rest}`)
  }

  async heal(number: number): Promise<HealEvidence> {
    const { performer, active } = this
    const episode = this.injected.get(number)!
    const { fault } = this.episodes[number]!
    try {
      await this.cluster.refresh()
      const warning = await performer.findRemark(episode)
      // The user's code waits for this heal, so no other fault may end before it.
      const evidence = await performer.heal(episode, false)
      this.unhealed.delete(fault)
      return { ...evidence, ...(warning && { warning }) }
    } catch (error) {
      const others = [...active.keys()].filter((name) => name !== fault)
      if (others.length === 0 || !(error instanceof EnvironmentError)) throw error
      const hint = `other faults may prevent that: ${others.join(', ')}`
      throw new EnvironmentError(`${error.message}; ${hint}`, error.kind)
    } finally {
      active.delete(fault)
    }
  }

  /**
   * Heals the remaining faults without verifying the result, because the containers' owner may have stopped some of
   * them.
   */
  async healRest(): Promise<void> {
    if (this.unhealed.size === 0) return
    const heal = async (): Promise<void> => {
      await this.cluster.refresh()
      await healAll(this.unhealed, this.cluster.running, this.clock)
    }
    // Retry once: a container may be removed during the heal, as Testcontainers does when the test process dies.
    if (!(await succeeds(heal()))) await heal()
  }
}
