/**
 * Maelstrom's broadcast workload, checked as a grow-only set of messages. Each node is told its neighbours, and may
 * ignore them.
 */
import type { ProgramWorkload } from '../../harness/index.ts'
import set, { defineSetClient } from './g-set.ts'
import { createMaelstromClaim } from './shared.ts'

/** Whether the nodes with indexes `lower` and `higher` are neighbours in a cluster of `all` nodes. */
type Topology = (lower: number, higher: number, all: number) => boolean

const tree =
  (children: number): Topology =>
  (lower, higher) =>
    lower === Math.floor((higher - 1) / children)

const topologies: Readonly<Record<string, Topology>> = {
  grid: (lower, higher, all) => {
    const side = Math.ceil(Math.sqrt(all))
    return higher === lower + side || (higher === lower + 1 && higher % side !== 0)
  },
  total: () => true,
  line: tree(1),
  tree: tree(2),
  tree2: tree(2),
  tree3: tree(3),
  tree4: tree(4),
}

export default {
  ...set,
  summary: 'does every acknowledged message reach every node?',
  claim: createMaelstromClaim('eventual', 'every acknowledged message reaches every node'),
  options: {
    ...set.options,
    topology: {
      type: 'choice',
      summary: 'neighbours that nodes are told',
      choices: Object.keys(topologies),
      default: 'grid',
    },
  },
  setUp: (nodes, options) => {
    const areNeighbours = topologies[String(options.topology)]!
    const neighboursOf = (a: number) =>
      nodes.filter((_, b) => a !== b && areNeighbours(Math.min(a, b), Math.max(a, b), nodes.length))
    return [
      {
        type: 'topology',
        topology: Object.fromEntries(nodes.map((name, nth) => [name, neighboursOf(nth)])),
      },
    ]
  },
  open: defineSetClient('broadcast', 'message', 'messages'),
} satisfies ProgramWorkload
