/** Compares `classifyCycles` with a brute-force enumeration of all cycles in small graphs. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { findCyclicComponents } from '../../shared/components.ts'
import { buildDigraph, EdgeList } from '../../shared/graph.ts'
import { PROCESS, REALTIME, RW, WR, WW } from '../../shared/relations.ts'
import { classifyCycles } from './classes.ts'

interface Edge {
  readonly from: number
  readonly to: number
  readonly relation: number
}

const NODES = 6

const edges = fc
  .uniqueArray(
    fc.record({
      from: fc.nat(NODES - 1),
      to: fc.nat(NODES - 1),
      relation: fc.constantFrom(WW, WR, RW, RW, PROCESS, REALTIME),
    }),
    { maxLength: 12, selector: ({ from, to, relation }) => `${from} ${to} ${relation}` },
  )
  // Process and real-time edges always point forwards.
  .map((all) => all.filter(({ from, to, relation }) => (relation >= PROCESS ? from < to : from !== to)))

const listSimpleCycles = (all: readonly Edge[]): readonly (readonly Edge[])[] => {
  const found: (readonly Edge[])[] = []
  const follow = (path: readonly Edge[]): void => {
    const { to } = path.at(-1)!
    if (to === path[0]!.from) {
      found.push(path)
      return
    }
    for (const edge of all)
      if (edge.from === to && edge.to >= path[0]!.from && !path.some(({ from }) => from === to)) follow([...path, edge])
  }
  for (const edge of all) if (edge.to > edge.from) follow([edge])
  return found
}

const classifyCycle = (cycle: readonly Edge[]): string => {
  const relations = cycle.map(({ relation }) => relation)
  const has = (relation: number): boolean => relations.includes(relation)
  const suffix = has(REALTIME) ? '-realtime' : has(PROCESS) ? '-process' : ''
  const anti = relations.filter((relation) => relation === RW).length
  const adjacent = relations.some((one, at) => one === RW && relations.at(at - 1) === RW)
  if (anti === 0) return `${has(WR) ? 'G1c' : 'G0'}${suffix}`
  return `${anti === 1 ? 'G-single-item' : adjacent ? 'G2-item' : 'G-nonadjacent-item'}${suffix}`
}

const orders = ['', '-process', '-realtime']
/**
 * For each cycle class: the worse classes that suppress it. For example, G1c is not reported if there is a G0. A class
 * is also suppressed by its own variant with fewer orders: G0 suppresses G0-realtime.
 */
const suppressedBy: Readonly<Record<string, readonly string[]>> = {
  G0: [],
  G1c: ['G0'],
  'G-single-item': [],
  'G-nonadjacent-item': ['G-single-item'],
  'G2-item': ['G-single-item', 'G-nonadjacent-item'],
}

/** Maps each cycle class that should be reported to the length of its shortest cycle. */
const expectedClasses = (all: readonly Edge[]): ReadonlyMap<string, number> => {
  const lengths = new Map<string, number>()
  for (const cycle of listSimpleCycles(all)) {
    const type = classifyCycle(cycle)
    lengths.set(type, Math.min(cycle.length, lengths.get(type) ?? NODES))
  }
  const kept = [...lengths].filter(([type]) => {
    const order = orders.findLastIndex((suffix) => type.endsWith(suffix))
    const base = type.slice(0, type.length - orders[order]!.length)
    const fewer = orders.slice(0, order).map((suffix) => base + suffix)
    const others = suppressedBy[base]!.flatMap((one) => orders.slice(0, order + 1).map((o) => one + o))
    return ![...fewer, ...others].some((one) => lengths.has(one))
  })
  return new Map(kept)
}

test('the cycle classes of a random graph and their shortest cycles match brute force', async () => {
  await fc.assert(
    fc.property(edges, (all) => {
      const list = new EdgeList(NODES)
      for (const { from, to, relation } of all) list.add(from, to, relation)
      const graph = buildDigraph(list)
      for (const { nodes: members, graph: component } of findCyclicComponents(graph)) {
        const inside = all.filter(({ from, to }) => members.includes(from) && members.includes(to))
        const found = classifyCycles(component(), () => true)
        const wanted = expectedClasses(inside)
        for (const { type, steps } of found) {
          expect(steps.map(({ to }) => to)).toEqual([...steps.slice(1), steps[0]!].map(({ from }) => from))
          expect(classifyCycle(steps)).toBe(type)
          expect(steps).toHaveLength(wanted.get(type)!)
        }
        expect(found.map(({ type }) => type).sort()).toEqual([...wanted.keys()].sort())
      }
    }),
    { numRuns: 3000 },
  )
})
