/**
 * Finds out which control groups the engine gives its containers, by those of the agent. That the kernel has a controller
 * proves nothing: a rootless engine may not be allowed to use it, and Docker then accepts limits and ignores them.
 */
import type { Agent } from './agent.ts'

export type Controller = 'freezer' | 'cpu' | 'memory' | 'io'

/** A file that is never empty, in version 1 and in version 2. */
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

const signs: Readonly<Record<Controller, RegExp>> = {
  freezer: /^(freezer|unified cgroup\.freeze) /m,
  cpu: /^(cpu|unified cpu\.max) /m,
  memory: /^(memory|unified memory\.max) /m,
  io: /^(blkio |unified cgroup\.controllers .*\bio\b)/m,
}

/** @param readings lines `CONTROLLER FILE LINE` */
export const showsController = (readings: string, controller: Controller): boolean =>
  signs[controller].test(readings)

const known = new WeakMap<Agent, string>()

export const hasController = async (agent: Agent, controller: Controller): Promise<boolean> => {
  if (!known.has(agent)) known.set(agent, await agent.readGroups('self', files))
  return showsController(known.get(agent)!, controller)
}
