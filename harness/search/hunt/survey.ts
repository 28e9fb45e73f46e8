/**
 * The runs of a hunt that try each fault once. Many bugs need only one fault on the right nodes, and random
 * runs can miss a fault for a long time. The first plan of a fault is its most severe one: it hits the leader, or all
 * nodes.
 */
import type { PlannedEpisode } from '../../../results/schedule.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { isEpisodePossible, type ScenarioRequest } from './scenarios.ts'

/** The time without faults before each episode, s. Clients write in it, so that the fault has something to lose. */
const GAP_S = 1.5

export class FaultSurvey {
  readonly tried = new Set<string>()

  /** Plans as many untried faults as fit into one run, one after the other, and the most productive ones first. */
  planNext(request: ScenarioRequest): readonly PlannedEpisode[] {
    const { faults, topology, timeLimitS, failoverS, random } = request
    const untried = [...faults]
      .filter(([name]) => !this.tried.has(name))
      .toSorted(([, a], [, b]) => (b.weight ?? 1) - (a.weight ?? 1))
      .map(([fault, { plan }]) => ({ fault, plan: plan(topology, random.fork(fault), 0) }))
      .filter((episode) => isEpisodePossible(episode, request))
    // The very first fault measures the failover time, so it gets a whole run, and lasts until the leader changes.
    const isFirst = this.tried.size === 0
    const fitting = Math.max(1, Math.floor(timeLimitS / (GAP_S + 1.5 * failoverS)))
    const chosen = this.takeFaults(untried, isFirst ? 1 : fitting, request)
    for (const { fault } of chosen) this.tried.add(fault)
    const slotS = timeLimitS / (isFirst ? 1 : fitting)
    const gapS = Math.min(GAP_S, slotS / 3)
    return chosen.map((episode, place) => ({
      at: roundSeconds(place * slotS + gapS),
      for: roundSeconds(slotS - gapS - 0.01),
      ...(isFirst && topology.hasPrimaries && { until: { on: 'leader-change', plus: gapS } }),
      ...episode,
    }))
  }

  /**
   * A run gets at most one fault that destroys data. Together, two of them could destroy more than the system
   * tolerates.
   */
  private takeFaults<T extends { readonly fault: string }>(
    untried: readonly T[],
    count: number,
    { faults }: ScenarioRequest,
  ): readonly T[] {
    const destroys = ({ fault }: T): boolean => ['damages-data', 'deletes-data'].includes(faults.get(fault)!.harm ?? '')
    const first = untried.find(destroys)
    return untried.filter((one) => one === first || !destroys(one)).slice(0, count)
  }
}
