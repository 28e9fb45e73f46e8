/** Small helpers for node programs. */
import type { World } from '../../../harness/index.ts'

/** All nodes but this one. */
export const peersOf = ({ nodes, self }: Pick<World, 'nodes' | 'self'>): readonly string[] =>
  nodes.filter((name) => name !== self)

/** A random first request ID, so that late replies to an earlier run of this node match no request of this run. */
export const randomRequestId = ({ random }: World): number => Math.floor(random() * 2 ** 40)

/** A unique name for this run or incarnation of the node. */
export const uniqueName = (world: World): string => `${world.self}.${randomRequestId(world).toString(36)}`

/**
 * Removes the matching items from a list, such as requests that can now be answered.
 * @returns the removed items, in order
 */
export const removeMatching = <T>(items: T[], fits: (item: T) => boolean): readonly T[] => {
  const found = items.filter(fits)
  if (found.length > 0) items.splice(0, items.length, ...items.filter((one) => !found.includes(one)))
  return found
}

/** The 32-bit FNV-1a hash of a text (Fowler, Noll, Vo 1991). */
export const fnv1a = (text: string): number => {
  let hash = 0x811c9dc5
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  return hash >>> 0
}
