/** Edges through helper nodes must reach the same targets as direct edges. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { buildDigraph, EdgeList } from '../../shared/graph.ts'
import { PASS, RW } from '../../shared/relations.ts'
import { addAllPairEdges, Ranges } from './ranges.ts'

/** The transactions that `from` reaches by one rw edge, followed by any number of helper nodes. */
const reachableTargets = (edges: EdgeList, from: number, transactions: number): readonly number[] => {
  const { offset, to, relation } = buildDigraph(edges)
  const found = new Set<number>()
  const follow = (node: number, wanted: number): void => {
    for (let edge = offset[node]!; edge < offset[node + 1]!; edge++) {
      if (relation[edge] !== wanted) continue
      if (to[edge]! < transactions) found.add(to[edge]!)
      else follow(to[edge]!, PASS)
    }
  }
  follow(from, RW)
  return [...found].sort((a, b) => a - b)
}

const MAX_NODES = 60

test('linkWithout reaches exactly the targets in the range that are not excluded', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: MAX_NODES }),
      fc.nat(MAX_NODES),
      fc.uniqueArray(fc.nat(MAX_NODES - 1), { maxLength: 3 }),
      (count, low, without) => {
        const edges = new EdgeList(count + 1)
        const targets = Array.from({ length: count }, (_, at) => count - 1 - at)
        const left = without.filter((index) => index < count).sort((a, b) => a - b)
        new Ranges(edges, targets).linkWithout(count, RW, low, left)
        const expected = targets.filter((_, index) => index >= low && !left.includes(index))
        expect(reachableTargets(edges, count, count + 1)).toEqual(expected.sort((a, b) => a - b))
      },
    ),
  )
})

test('linkAll links each source to every other target with O(n log n) edges', async () => {
  const some = fc.uniqueArray(fc.nat(MAX_NODES - 1), { maxLength: MAX_NODES })
  await fc.assert(
    fc.property(some, some, (sources, targets) => {
      const edges = new EdgeList(MAX_NODES)
      addAllPairEdges(edges, sources, targets, RW)
      for (const from of sources)
        expect(reachableTargets(edges, from, MAX_NODES)).toEqual(
          targets.filter((to) => to !== from).sort((a, b) => a - b),
        )
      const size = sources.length + targets.length
      expect(edges.length).toBeLessThanOrEqual(size * 2 * Math.ceil(Math.log2(size + 2)))
    }),
  )
})
