/**
 * Decides from their declarations which faults can act together. Generated schedules and the rounds of hunts both ask
 * here. Two faults must not undo each other, and together they must not exceed what a correct system survives.
 */
import { isDeepStrictEqual } from 'node:util'
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { Fault } from '../../plugin/fault.ts'
import { builtIn, faultNames } from './built-in.ts'
import { retarget, type Targets } from './targets.ts'

/** Where a fault may act, relative to the targets of another one. */
export type Placement = 'anywhere' | 'same-nodes' | 'other-nodes' | 'nowhere'

export const isCommand = ({ effects }: Pick<Fault, 'effects'>): boolean => effects?.isCommand === true

export const destroysData = ({ harm }: Fault): boolean => harm === 'damages-data' || harm === 'deletes-data'

export const changesMembers = ({ needs }: Fault): boolean => needs.includes('membership')

/**
 * What a heal of the fault resets. Healing a kill starts all nodes, but resumes none and adds no member. A fault that
 * does not say what it affects may stop its nodes.
 */
const findPart = (fault: Fault) => {
  const { acts = 'node', effects } = fault
  if (changesMembers(fault)) return 'members'
  return acts === 'node' && effects?.freezes !== undefined ? 'freezer' : acts
}

/** Where `later` may act soon after `first` has been healed. */
export const placeAfter = (first: Fault, later: Fault): Placement => {
  const both = [first, later]
  if (!both.some(destroysData) || both.some((one) => isCommand(one) || one.acts === 'clock')) return 'anywhere'
  // A system survives the loss of one copy only while the other copies are complete and within reach.
  return both.every(destroysData) || both.some(changesMembers) ? 'nowhere' : 'same-nodes'
}

/** Where `later` may act while `first` is in place. */
export const placeDuring = (first: Fault, later: Fault): Placement => {
  if (isCommand(first) || isCommand(later)) return 'anywhere'
  const [one, other] = [findPart(first), findPart(later)]
  if (one === other) return 'nowhere'
  // A change of versions and a change of members both stop and start nodes, in an order of their own.
  if ([one, other].includes('members') && [first, later].some(({ needs }) => needs.includes('versions')))
    return 'nowhere'
  const tolerated = placeAfter(first, later)
  // Of a node that is down, only the links are left to break.
  if (!['node', 'freezer', 'members'].includes(one) || other === 'links') return tolerated
  return tolerated === 'anywhere' ? 'other-nodes' : 'nowhere'
}

/** A plan of the fault that affects only these nodes or their links; undefined if its plans name no nodes. */
export const aimPlan = (fault: string, plan: Json, targets: Json): Json | undefined => {
  if (fault === faultNames.partition) return builtIn.isolate(targets as Targets).plan
  const aimed = retarget(plan, targets)
  return aimed === plan ? undefined : aimed
}

/** The nodes that a plan names. Undefined for a role such as `leader`, which may turn out to be any node. */
export const readNamedTargets = (plan: Json): readonly string[] | undefined => {
  const { targets, links } = fieldsOf(plan)
  const named = targets ?? fieldsOf(links).of
  return Array.isArray(named) ? named.map(String) : undefined
}

/** Whether the nodes of two plans are certain to lie as the placement demands. */
export const fitsPlacement = (placement: Placement, first: Json, later: Json): boolean => {
  if (placement === 'anywhere' || placement === 'nowhere') return placement === 'anywhere'
  const [some, others] = [readNamedTargets(first), readNamedTargets(later)]
  if (some === undefined || others === undefined) return false
  return placement === 'same-nodes' ? isDeepStrictEqual(some, others) : !some.some((name) => others.includes(name))
}
