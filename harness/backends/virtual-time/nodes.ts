/** What the fault capabilities know about the nodes of a cluster under the supervisor. */
import type { Clock } from '../../base/clock.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { RunControls } from '../controls.ts'
import type { Capture } from './capture/capture.ts'
import type { Supervisor } from './supervisor.ts'

/** What a sync promises, in the order of `supervisor/faults/faults.h`. */
export const DISK_RULES = ['ext4', 'posix'] as const
export type DiskRules = (typeof DISK_RULES)[number]

export interface SupervisedNodes {
  readonly supervisor: Supervisor
  readonly clock: Clock
  readonly diskRules: DiskRules
  /** Undefined unless the run is recorded. */
  readonly record?: RunControls['record']
  /** Undefined unless the run is captured. */
  readonly capture?: Capture | undefined
  /** The process trees of a node must start with the index of its name as their `node`. */
  readonly names: readonly string[]
  readonly processes: Pick<Processes, 'state'>
  /** Whether the crash states of one moment share their run up to the crash. No other fault may restart the node. */
  readonly sharesCrashes?: boolean
}

/** @throws EnvironmentError if there is no such node */
export const findNodeIndex = ({ names }: SupervisedNodes, name: string): number => {
  if (!names.includes(name)) throw new EnvironmentError(`no node is called ${name}`)
  return names.indexOf(name)
}
