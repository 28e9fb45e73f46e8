/**
 * Maps keys to nodes (Dynamo, sections 4.2 and 4.3). The nodes form a ring, and a partition's preference list starts at
 * the node that its name hashes to. The first N nodes are its home replicas ("homes"), and the rest are fallbacks.
 */

import { fnv1a } from '../shared/world.ts'

/** The replication factor. */
const N = 3

export class Ring {
  private readonly preferenceLists = new Map<string, readonly string[]>()

  constructor(private readonly nodes: readonly string[]) {}

  homes(key: string): readonly string[] {
    return this.preferenceList(key).slice(0, N)
  }

  /** The nodes that stand in for unreachable home replicas, in order. */
  fallbacks(key: string): readonly string[] {
    return this.preferenceList(key).slice(N)
  }

  isHome(node: string, key: string): boolean {
    return this.homes(key).includes(node)
  }

  private preferenceList(key: string): readonly string[] {
    // The partition of `cells/0/17` is `cells/0`.
    const partition = key.split('/', 2).join('/')
    return this.preferenceLists.getOrInsertComputed(partition, () => {
      const first = fnv1a(partition) % this.nodes.length
      return [...this.nodes.slice(first), ...this.nodes.slice(0, first)]
    })
  }
}
