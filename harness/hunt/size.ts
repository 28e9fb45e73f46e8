/** Measures the size of a run: everything that a reader must understand. */
import type { RunSize } from '../../results/finding.ts'
import type { Violation } from './violation.ts'

export const measureRun = ({ run, calls }: Violation): RunSize => ({
  operations: calls.length,
  episodes: run.schedule.episodes.length,
  nodes: run.nodes,
  clients: new Set(calls.map(({ thread }) => thread)).size,
})

/** Formats a size. */
export const describeSize = ({ operations, episodes, nodes, clients }: RunSize): string =>
  [
    counted(operations, 'operation'),
    counted(episodes, 'fault episode'),
    counted(nodes, 'node'),
    counted(clients, 'client'),
  ].join(', ')

const counted = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`

/** A run of this size is easy to understand. */
export const SMALL: Pick<RunSize, 'operations' | 'episodes'> = { operations: 10, episodes: 3 }

export const isSmall = (violation: Violation): boolean => {
  const { operations, episodes } = measureRun(violation)
  return operations <= SMALL.operations && episodes <= SMALL.episodes
}

/** How far a run is from being small, for comparisons. A fault episode counts as much as a few operations. */
export const measureExcess = (violation: Violation): number => {
  const { operations, episodes } = measureRun(violation)
  const faults = (Math.max(0, episodes - SMALL.episodes) * SMALL.operations) / SMALL.episodes
  return Math.max(0, operations - SMALL.operations) + faults
}
