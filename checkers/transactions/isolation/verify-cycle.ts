/**
 * Verifies a cycle against the transactions before it is reported. This code is independent of the search, so a bug in
 * the search causes an error instead of a false violation.
 */
import { FAIL, OK } from '../../core/history/history.ts'
import { PROCESS, REALTIME, RW, WR, WW } from '../../shared/relations.ts'
import type { TransactionColumns } from './columns.ts'
import type { DependencyEdge } from './paths.ts'

/**
 * @param proves whether a dependency of the cycle holds
 * @throws Error if the steps are not a cycle of class `type`, which means that the checker has a bug
 */
export const verifyCycle = (
  transactions: TransactionColumns,
  type: string,
  steps: readonly DependencyEdge[],
  proves: (step: DependencyEdge) => boolean,
): void => {
  const wrong = steps.find((step) => !isEdgeProven(transactions, step, proves))
  if (wrong !== undefined)
    throw new Error(`${type}: no proof of relation ${wrong.relation} from ${wrong.from} to ${wrong.to}`)
  if (!isCycle(steps)) throw new Error(`${type}: no cycle: ${JSON.stringify(steps)}`)
  const found = classifyCycle(steps.map(({ relation }) => relation))
  if (found !== type) throw new Error(`${type}: the cycle is one of ${found}`)
}

const isEdgeProven = (
  { outcome, process, invoked, completed }: TransactionColumns,
  step: DependencyEdge,
  proves: (step: DependencyEdge) => boolean,
): boolean => {
  const { from, to, relation } = step
  if (outcome[from] === FAIL || outcome[to] === FAIL) return false
  const before = outcome[from] === OK && completed[from]! < invoked[to]!
  if (relation === REALTIME) return before
  return relation === PROCESS ? before && process[from] === process[to] : proves(step)
}

/**
 * Whether the steps form a simple cycle: each step ends where the next one starts, and no transaction appears twice.
 */
const isCycle = (steps: readonly DependencyEdge[]): boolean =>
  steps.length > 1 &&
  steps.every(({ to }, index) => to === steps[(index + 1) % steps.length]!.from) &&
  new Set(steps.map(({ from }) => from)).size === steps.length

/** Classifies a cycle by its sequence of relations. */
const classifyCycle = (relations: readonly number[]): string => {
  const has = (relation: number): boolean => relations.includes(relation)
  const order = has(REALTIME) ? '-realtime' : has(PROCESS) ? '-process' : ''
  const anti = relations.filter((relation) => relation === RW).length
  const adjacent = relations.some(
    (relation, index) => relation === RW && relations[(index + 1) % relations.length] === RW,
  )
  if (anti === 1) return `G-single-item${order}`
  if (anti > 1) return `${adjacent ? 'G2-item' : 'G-nonadjacent-item'}${order}`
  if (has(WR)) return `G1c${order}`
  return has(WW) ? `G0${order}` : 'none'
}
