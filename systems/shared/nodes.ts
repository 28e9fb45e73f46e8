/** What the nodes of most systems have in common. */
import type { Member, Peer } from '../../harness/index.ts'

/** The mount point of a node's data. Most systems use a subfolder, because the mount point may contain lost+found. */
export const DATA_FOLDER = '/data'

/** Creates members that all serve clients: `n1`, `n2`, … for the prefix `n`. */
export const servers =
  (prefix: string) =>
  (nodes: number): readonly Member[] =>
    Array.from({ length: nodes }, (_, index) => ({
      name: `${prefix}${index + 1}`,
      role: 'server',
      serves: true,
    }))

/** Returns a node's position in the list of peers, counting from 1. */
export const getNodeNumber = (node: Peer, peers: readonly Peer[]): number =>
  peers.findIndex(({ name }) => name === node.name) + 1
