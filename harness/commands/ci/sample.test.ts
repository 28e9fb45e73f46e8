import { expect, test } from 'vitest'
import type { FindingPlan } from '../../../results/finding.ts'
import type { Case } from './case.ts'
import { sampleCases } from './sample.ts'
import { makeCase } from './testing/cases.ts'

const FAULTS = ['none', 'kill', 'pause', 'partition']
/** 2 workloads × 4 faults × 10 seeds. */
const matrix: readonly Case[] = ['register', 'set'].flatMap((workload) =>
  FAULTS.flatMap((faults) =>
    Array.from({ length: 10 }, (_, seed) => makeCase(`${workload} ${faults} ${seed}`, { workload, seed }, { faults })),
  ),
)
const budget = {
  seed: 1,
  budgetMs: 400_000,
  concurrency: (backend: string) => (backend === 'sim' ? 2 : 1),
}
const valuesOf = (cases: readonly Case[], name: 'workload' | 'faults') =>
  new Set(cases.map((one) => (name === 'faults' ? one.faults : one.run.workload))).size

test('the first cases cover every workload and fault, then every combination, then other seeds', () => {
  const order = sampleCases(matrix, budget)
  expect(new Set(order)).toEqual(new Set(matrix))
  expect([valuesOf(order.slice(0, 2), 'workload'), valuesOf(order.slice(0, 4), 'faults')]).toEqual([2, 4])
  const combinations = order.slice(0, 8).map(({ run, faults }) => `${run.workload} ${faults}`)
  expect(new Set(combinations).size).toBe(8)
})

test('the same seed gives the same sample, and another seed a different one', () => {
  const first = (seed: number) =>
    sampleCases(matrix, { ...budget, seed })
      .slice(0, 4)
      .map(({ name }) => name)
  expect(first(1)).toEqual(first(1))
  expect(first(1)).not.toEqual(first(2))
})

test('findings come first, then simulations, then containers that fit into the budget', () => {
  const finding = makeCase('finding', {}, { finding: {} as FindingPlan })
  const simulated = matrix.map(
    (one, nth): Case => ({ ...one, run: { ...one.run, backend: nth % 2 ? 'sim' : 'docker' } }),
  )
  const [first, ...rest] = sampleCases([...simulated, finding], budget)
  expect(first).toBe(finding)
  const changes = rest.filter(({ run }, nth) => nth > 0 && run.backend !== rest[nth - 1]!.run.backend)
  expect(changes.length).toBe(3)
  expect(rest.findIndex(({ run }) => run.backend === 'docker')).toBeLessThan(10)
})
