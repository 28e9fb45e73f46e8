/**
 * Builds the graph of which transactions each transaction saw. Each list element is a node that follows its writer and the
 * previous element, so a read needs one edge however long the list is.
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import {
  causalGraph,
  INITIAL,
  type Precedence,
} from '../../../weak-consistency/causality/session-history.ts'
import type { Dependencies } from './dependencies.ts'
import type { Lists } from './lists.ts'

/** O(reads + elements) */
export const precedenceOf = (dependencies: Dependencies, lists: Lists | undefined): Precedence => {
  if (lists === undefined) return causalGraph(dependencies)
  const { previous, firstRead, source } = dependencies
  const { size } = dependencies.transactions
  const { writer, begin, end } = lists
  const sight = {
    previous: new Int32Array(size + writer.length),
    first: new Int32Array(size + writer.length + 1),
    seen: new Int32Array(source.length + writer.length),
  }
  sight.previous.set(previous)
  sight.first.set(firstRead)
  for (let read = 0; read < source.length; read++) {
    const last = lists.last(read)
    sight.seen[read] = last === NONE ? source[read]! : size + last
  }
  for (let element = 0; element < writer.length; element++) {
    sight.previous[size + element] = size + element - 1
    sight.first[size + element + 1] = source.length + element + 1
    sight.seen[source.length + element] = writer[element] === NONE ? INITIAL : writer[element]!
  }
  for (let key = 0; key < begin.length; key++)
    if (begin[key] !== end[key]) sight.previous[size + begin[key]!] = NONE
  return sight
}
