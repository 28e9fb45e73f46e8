/**
 * The protocol between the host and the controller in the guest. They share the mailbox, a host file that the guest sees as
 * persistent memory. Unlike a socket, it never makes the guest wait for the host, so it cannot change a run's timing.
 */

import type { HistoryEvent } from '../../../checkers/core/history/history.ts'
import type { Disturbance } from '../../../results/machine.ts'
import type { Reason } from '../../../results/outcome.ts'
import type { RunRecord } from '../../../results/run.ts'
import type { ExecutedSchedule } from '../../../results/schedule.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import type { NetworkPlan, NodeSpec } from '../../plugin/container.ts'
import type { Member } from '../../plugin/members.ts'
import type { OptionValues } from '../../plugin/options.ts'

const MB = 2 ** 20

/** Offsets in the mailbox, bytes. They are far apart, so that reading one part never caches another one. */
export const mailboxLayout = {
  /** A tar archive with schism and `setup.json`. */
  files: 0,
  /** Four 64-bit integers: the event and the time (ns) at which to stop, the time at which to branch, and the branch's seed. */
  requests: 512 * MB,
  /** The shell script to run after a stop. */
  script: 528 * MB,
  /** The length of the job in four bytes, and the job as JSON. */
  job: 544 * MB,
  /** Where the guest writes its JSON lines: `bootMessages` before the snapshot, and `runMessages` after it. */
  bootMessages: 640 * MB,
  runMessages: 704 * MB,
  size: 2048 * MB,
} as const

/** Containers in the machine are named `schism-vm-n1`, … */
export const GUEST_RUN_ID = 'vm'

/** The cluster that a snapshot contains. */
export interface GuestSetup {
  readonly systemName: string
  readonly nodes: number
  readonly options: OptionValues
  readonly version: string
  readonly abilities: readonly Ability[]
  /** The settings of each image, in the order of the disks. The first is the agent's. */
  readonly images: readonly object[]
  /** These two map a member's name, or a version, to the index of its image in `images`. */
  readonly imageOfMember: Readonly<Record<string, number>>
  readonly imageOfVersion: Readonly<Record<string, number>>
  /** Each member's node spec, with generated files as strings and host paths rewritten to guest paths. */
  readonly specs: Readonly<Record<string, NodeSpec>>
  /** The layout of a system from a compose file. The host computes it, because the guest cannot read that file. */
  readonly members: readonly Member[]
  readonly helpers: readonly Member[]
  readonly network: NetworkPlan | undefined
}

/** The run that the guest executes. It omits all fields that differ between two executions of the same plan. */
export interface GuestJob {
  readonly run: RunRecord
  readonly disturbance: Disturbance
}

export type GuestMessage =
  | { readonly line: string }
  | { readonly problem: Reason }
  | { readonly ready: Pick<RunRecord, 'clockOrigin' | 'environment'> }
  | { readonly event: HistoryEvent }
  /** A log file, as Latin-1. */
  | { readonly log: string; readonly text: string }
  /** The last message of a run. `busyS` is the virtual time in which the processor was not idle. */
  | { readonly executed: ExecutedSchedule['executed']; readonly busyS: number }
