/** The options of a store node. */
import type { ElectionOptions } from '../shared/system.ts'
import type { Bug } from './bugs.ts'

export const controls = ['two-phase-locking', 'optimistic', 'multiversion'] as const
export type Control = (typeof controls)[number]

export const replications = ['none', 'raft'] as const

/** The options of a store node. The election options matter only with Raft replication. */
export interface StoreOptions extends ElectionOptions<Bug> {
  readonly control: Control
  /** Whether each shard is on the disk of one node or in a Raft group. */
  readonly replication: (typeof replications)[number]
}

/** Bugs that are possible with only one kind of concurrency control. */
const controlOfBug: Readonly<Partial<Record<Bug | 'none', Control>>> = {
  TX4: 'two-phase-locking',
  TX5: 'two-phase-locking',
  TX6: 'two-phase-locking',
  TX7: 'optimistic',
  TX8: 'optimistic',
  TX9: 'multiversion',
  TX10: 'multiversion',
  TX11: 'multiversion',
}

/** The concurrency control to use. A seeded bug that needs a particular one overrides the option. */
export const chooseControl = ({ bug, control }: Pick<StoreOptions, 'bug' | 'control'>): Control =>
  controlOfBug[bug] ?? control
