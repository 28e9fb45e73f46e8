/**
 * Orders cases for a budget that may not cover all of them. Any prefix of this order is a sample of the whole matrix,
 * and each seed gives another sample.
 */
import type { BackendName } from '../../../results/backends.ts'
import { backends } from '../../backends/index.ts'
import { random } from '../../base/random.ts'
import { type Case, estimateCaseMs } from './case.ts'

export interface SampleOptions {
  readonly seed: number
  readonly budgetMs: number
  /** Number of parallel cases. */
  readonly concurrency: (backend: BackendName) => number
}

/**
 * Orders cases for a time budget: findings first, then a varied sample of the matrix. Among the cases that probably
 * fit, simulations run before containers. The two never run in parallel, so frequent switches would leave cores idle.
 */
export const sampleCases = (
  cases: readonly Case[],
  { seed, budgetMs, concurrency }: SampleOptions,
): readonly Case[] => {
  const findings = cases.filter(({ finding }) => finding !== undefined)
  const others = spreadTraits(
    random(seed)
      .fork('sample')
      .shuffle(cases.filter(({ finding }) => finding === undefined)),
  )
  const costMs = (one: Case): number => estimateCaseMs(one) / (one.hunt ? 1 : concurrency(one.run.backend))
  let leftMs = budgetMs - findings.reduce((sum, one) => sum + costMs(one), 0)
  const end = others.findIndex((one) => {
    leftMs -= costMs(one)
    return leftMs < 0
  })
  const fitting = end < 0 ? others.length : end
  return [
    ...findings,
    ...cheapestBackendFirst(others.slice(0, fitting)),
    ...cheapestBackendFirst(others.slice(fitting)),
  ]
}

const cheapestBackendFirst = (cases: readonly Case[]): readonly Case[] =>
  cases.toSorted((a, b) => backends[a.run.backend].cost.overheadMs - backends[b.run.backend].cost.overheadMs)

/**
 * Orders cases so that a short prefix covers many different traits: entry, system, workload, faults, size and backend.
 *
 * Cases with equal traits, such as the seeds of one test, form a combination. Each round takes one case from every
 * combination. Within a round the choice is greedy: the next case is the one whose traits have been chosen least often.
 *
 * Example: with the workloads register and set and the faults kill and pause, register/kill is followed by set/pause,
 * so two cases cover all four values. The other two combinations follow, and only then a second seed.
 *
 * The greedy choice costs O(cases × combinations).
 */
const spreadTraits = (cases: readonly Case[]): readonly Case[] => {
  const combinations = new Map<string, Case[]>()
  for (const one of cases) {
    const name = traitsOf(one).join()
    combinations.set(name, [...(combinations.get(name) ?? []), one])
  }
  const taken = new Map<string, number>()
  const timesOf = (traits: readonly string[]): number => traits.reduce((sum, trait) => sum + (taken.get(trait) ?? 0), 0)
  const order: Case[] = []
  for (let round = 0; order.length < cases.length; round++) {
    const left = [...combinations.values()].flatMap((some) => some[round] ?? [])
    while (left.length > 0) {
      const times = left.map((one) => timesOf(traitsOf(one)))
      const [next] = left.splice(times.indexOf(Math.min(...times)), 1)
      order.push(next!)
      for (const trait of traitsOf(next!)) taken.set(trait, (taken.get(trait) ?? 0) + 1)
    }
  }
  return order
}

const traitsOf = ({ place, faults, run }: Case): readonly string[] => [
  `place ${place}`,
  `system ${run.system}`,
  `workload ${run.workload}`,
  `faults ${faults}`,
  `nodes ${run.nodes}`,
  `backend ${run.backend}`,
]
