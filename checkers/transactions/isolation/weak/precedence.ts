/**
 * Builds the graph of "transaction A saw transaction B". For lists, each element gets a node with edges from its writer
 * and from the previous element. A read then needs only one edge, from its last element.
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import { causalGraph, INITIAL, type PrecedenceGraph } from '../../../weak-consistency/causality/session-history.ts'
import type { ReadDependencies } from './dependencies.ts'
import type { ListObservations } from './lists.ts'

/** Builds the graph of session and wr edges, with extra nodes for list elements. O(reads + elements) */
export const buildPrecedenceGraph = (
  dependencies: ReadDependencies,
  lists: ListObservations | undefined,
): PrecedenceGraph => {
  if (lists === undefined) return causalGraph(dependencies)
  const { previous, firstRead, source } = dependencies
  const { size } = dependencies.transactions
  const { writer, begin, end } = lists
  const graph = {
    previous: new Int32Array(size + writer.length),
    first: new Int32Array(size + writer.length + 1),
    seen: new Int32Array(source.length + writer.length),
  }
  graph.previous.set(previous)
  graph.first.set(firstRead)
  for (let read = 0; read < source.length; read++) {
    const last = lists.last(read)
    graph.seen[read] = last === NONE ? source[read]! : size + last
  }
  for (let element = 0; element < writer.length; element++) {
    graph.previous[size + element] = size + element - 1
    graph.first[size + element + 1] = source.length + element + 1
    graph.seen[source.length + element] = writer[element] === NONE ? INITIAL : writer[element]!
  }
  for (let key = 0; key < begin.length; key++) if (begin[key] !== end[key]) graph.previous[size + begin[key]!] = NONE
  return graph
}
