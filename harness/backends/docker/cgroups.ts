/**
 * Finds out which cgroup controllers containers get, by looking at the agent's own cgroups. Kernel support is not
 * enough: a rootless engine may not be allowed to use a controller, and Docker then silently ignores the limits.
 */
import type { Agent } from './agent.ts'

export type CgroupController = 'freezer' | 'cpu' | 'memory' | 'io'

/** The files whose content shows that a controller is available: first for cgroup v1, then for v2. */
const files = [
  'freezer/freezer.state',
  'cpu/cpu.cfs_quota_us',
  'memory/memory.limit_in_bytes',
  'blkio/blkio.throttle.io_serviced',
  'unified/cgroup.freeze',
  'unified/cpu.max',
  'unified/memory.max',
  'unified/cgroup.controllers',
]

const controllerPatterns: Readonly<Record<CgroupController, RegExp>> = {
  freezer: /^(freezer|unified cgroup\.freeze) /m,
  cpu: /^(cpu|unified cpu\.max) /m,
  memory: /^(memory|unified memory\.max) /m,
  io: /^(blkio |unified cgroup\.controllers .*\bio\b)/m,
}

/** Whether the cgroup files show that a controller is available. @param readings lines `CONTROLLER FILE LINE` */
export const showsController = (readings: string, controller: CgroupController): boolean =>
  controllerPatterns[controller].test(readings)

const known = new WeakMap<Agent, string>()

export const hasController = async (agent: Agent, controller: CgroupController): Promise<boolean> => {
  if (!known.has(agent)) known.set(agent, await agent.readGroups('self', files))
  return showsController(known.get(agent)!, controller)
}
