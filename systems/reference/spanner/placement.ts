/** The groups, the servers that replicate each, and the keys that each stores. */
import { partitionOf } from '../shared/transactions/messages.ts'

export const groups: readonly string[] = ['g1', 'g2']
const REPLICAS = 3

/** Returns the servers that replicate a group: three consecutive ones, or all if there are at most three. */
export const listGroupReplicas = (group: string, servers: readonly string[]): readonly string[] => {
  const first = servers.length > REPLICAS ? groups.indexOf(group) : 0
  const count = Math.min(REPLICAS, servers.length)
  return Array.from({ length: count }, (_, n) => servers[(first + n) % servers.length]!)
}

/** Returns the group that stores a key. Only the partition name is hashed, so all rows of a partition share a group. */
export const findGroup = (key: string): string => {
  let hash = 0
  for (const letter of partitionOf(key)) hash = (hash * 31 + letter.charCodeAt(0)) % 65_521
  return groups[hash % groups.length]!
}
