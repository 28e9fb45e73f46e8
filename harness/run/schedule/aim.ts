/**
 * Plans that target the nodes of an event: `$node` is the node at which it happened, and `$peer` the other end of its
 * message.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { FiredTrigger } from '../../../results/contracts/schedule.ts'

export const EVENT_NODE = '$node'
export const EVENT_PEER = '$peer'

/** The targets of the fault that was injected last. */
export const LAST_TARGETS = '$last'

export const containsPlaceholder = (plan: Json, placeholder: string): boolean =>
  JSON.stringify(plan).includes(JSON.stringify(placeholder))

/** Replaces the placeholders in a plan. Those for which the event has no node stay. */
export const fillEventNodes = (plan: Json, event: Pick<FiredTrigger, 'node' | 'peer'>): Json => {
  if (plan === EVENT_NODE) return event.node ?? plan
  if (plan === EVENT_PEER) return event.peer ?? plan
  if (typeof plan !== 'object' || plan === null) return plan
  if (Array.isArray(plan)) return plan.map((one) => fillEventNodes(one, event))
  // As `targets`, a single name would mean a role.
  const fill = (field: string, value: Json): Json =>
    fillEventNodes(field === 'targets' && isPlaceholder(value) ? [value] : value, event)
  return Object.fromEntries(Object.entries(plan).map(([field, value]) => [field, fill(field, value)]))
}

export const fillLastTargets = (plan: Json, targets: readonly string[]): Json =>
  JSON.parse(JSON.stringify(plan), (_, value) => (value === LAST_TARGETS ? targets : value))

const isPlaceholder = (value: Json): boolean => value === EVENT_NODE || value === EVENT_PEER
