/** The capabilities that the supervisor gives to any cluster: clocks, pauses of threads, disks and breakpoints. */

import { random } from '../../base/random.ts'
import type { Breakpoints } from '../../plugin/capabilities/breakpoints.ts'
import type { Clocks } from '../../plugin/capabilities/clocks.ts'
import type { Preemption } from '../../plugin/capabilities/preemption.ts'
import type { ClusterRequest } from '../cluster.ts'
import { createSupervisedBreakpoints } from './breakpoints.ts'
import { createSupervisedClocks } from './clocks.ts'
import { SupervisedDisks } from './disks.ts'
import type { SupervisedNodes } from './nodes.ts'
import { createSupervisedPreemption } from './preemption.ts'
import { DISK_ABILITIES } from './support.ts'

export interface SupervisedFaultOptions extends Pick<ClusterRequest, 'needs'> {
  readonly seed: number
  /** Asks for disks even if no fault needs them. A spare process does. */
  readonly hasDisks?: boolean
  /**
   * Returns a node's data folder as its processes see it, without symbolic links.
   * @throws EnvironmentError if it has none
   */
  locateData(node: string): string
  /** Asks the tested system for its time; omit it if the system cannot report it. */
  readonly askTime?: Clocks['ask']
}

export interface SupervisedFaults {
  readonly clocks: Clocks
  readonly preemption: Preemption
  readonly disks?: SupervisedDisks
  readonly breakpoints?: Breakpoints
}

/**
 * Call it before any process tree has run. The cluster must call `disks.writeBack` when it wipes a node, and must not
 * report the exit that follows `TreeListener.onCrash`. Disks and breakpoints are absent unless a fault needs them or
 * the run is recorded or captured, because they slow writes down.
 */
export const createSupervisedFaults = (
  nodes: SupervisedNodes,
  { needs = {}, seed, hasDisks, locateData, askTime }: SupervisedFaultOptions,
): SupervisedFaults => {
  const clocks = createSupervisedClocks(nodes, askTime)
  const preemption = createSupervisedPreemption(nodes, random(seed).fork('preemption'))
  const onDisks = Object.values(needs).filter((abilities) =>
    abilities.some((ability) => DISK_ABILITIES.includes(ability)),
  )
  if (onDisks.length === 0 && !hasDisks && !nodes.record && !nodes.capture) return { clocks, preemption }
  const chance = random(seed).fork('power')
  const disks = new SupervisedDisks(nodes, locateData, chance)
  // Each fault checks its own targets. If no node has a disk, the run need not start.
  if (onDisks.some((needed) => !needed.includes('breakpoint') && !needed.includes('disk-rate'))) disks.requireAnyDisk()
  return {
    clocks,
    preemption,
    disks,
    breakpoints: createSupervisedBreakpoints(nodes, disks, chance),
  }
}
