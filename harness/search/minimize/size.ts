/** Measures the size of a run: its operations, fault episodes, nodes and clients. */
import type { RunSize } from '../../../results/contracts/finding.ts'
import { pluralize } from '../../../results/report/text.ts'
import type { Violation } from './violation.ts'

export const measureRunSize = ({ run, calls }: Violation): RunSize => ({
  operations: calls.length,
  episodes: run.schedule.episodes.length,
  nodes: run.nodes,
  clients: new Set(calls.map(({ thread }) => thread)).size,
})

/** Formats a run's size as its counts of operations, fault episodes, nodes and clients. */
export const describeSize = ({ operations, episodes, nodes, clients }: RunSize): string =>
  [
    pluralize(operations, 'operation'),
    pluralize(episodes, 'fault episode'),
    pluralize(nodes, 'node'),
    pluralize(clients, 'client'),
  ].join(', ')

/** The minimizer's goal: a run of at most this size is easy to understand. */
export const TARGET_SIZE: Pick<RunSize, 'operations' | 'episodes'> = { operations: 10, episodes: 3 }

export const isSmallEnough = (violation: Violation): boolean => {
  const { operations, episodes } = measureRunSize(violation)
  return operations <= TARGET_SIZE.operations && episodes <= TARGET_SIZE.episodes
}

/**
 * Measures by how many operations a run exceeds `TARGET_SIZE`. An extra fault episode counts as about three operations.
 */
export const measureExcessSize = (violation: Violation): number => {
  const { operations, episodes } = measureRunSize(violation)
  const faults = (Math.max(0, episodes - TARGET_SIZE.episodes) * TARGET_SIZE.operations) / TARGET_SIZE.episodes
  return Math.max(0, operations - TARGET_SIZE.operations) + faults
}

/** A size for ranking runs. A fault episode counts as five operations, and earlier calls and faults break ties. */
export const sizeScore = ({ run: { schedule }, calls }: Violation): number => {
  const { episodes, calls: planned = calls } = schedule
  const times = [...planned.map(({ at }) => at), ...episodes.map(({ at = 0, for: length }) => at + length)]
  const total = times.reduce((sum, at) => sum + at, 0)
  return planned.length + 5 * episodes.length + total / (total + 1)
}
