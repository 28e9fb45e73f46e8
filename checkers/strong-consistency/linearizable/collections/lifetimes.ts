/**
 * The operations of a queue, stack or priority queue in which every element is inserted once, in columns by
 * element. Ranks number the events of the part. Gap g lies between the events of rank g and g+1; an operation
 * takes effect in a gap between its events. An insertion of unknown outcome counts only if its element was
 * removed.
 */
import { numberFor } from '../../../core/maps.ts'
import type { Part, Primitive } from '../../../core/model.ts'
import type { CollectionOp } from '../../../models/shared/collection-op.ts'
import { NEVER } from '../../../shared/part.ts'

/** In `remove`: no operation returned the element. */
export const NOBODY = -1

export interface Lifetimes {
  /** Number of elements, in the order of the invocations of their insertions. */
  readonly size: number
  /** Number of events, and of gaps. */
  readonly span: number
  readonly element: readonly Primitive[]
  /** Numbers of the operations in the part. */
  readonly insert: Int32Array
  readonly remove: Int32Array
  /** Ranks of the invocation and completion of the insertion; the latter is NEVER for an unknown outcome. */
  readonly insertFrom: Int32Array
  readonly insertTo: Int32Array
  /** The same for the removal; `span` and NEVER if there is none. */
  readonly removeFrom: Int32Array
  readonly removeTo: Int32Array
  /** The removals that found nothing, and the ranks of their events. */
  readonly empties: Int32Array
  readonly emptyFrom: Int32Array
  readonly emptyTo: Int32Array
  /** Ranks of the invocations of removals of unknown outcome, ascending. */
  readonly takes: Int32Array
}

/** Elements and removals that found nothing which together are not linearizable. */
export interface Suspects {
  /** Numbers in `Lifetimes`. */
  readonly elements: readonly number[]
  /** Places in `Lifetimes.empties`. */
  readonly empties: readonly number[]
}

/** Operations that contradict each other in any order of the elements. */
export interface Impossible {
  readonly impossible: readonly number[]
}

/** Undefined if an element was inserted twice. O(n). */
export const readLifetimes = (part: Part<CollectionOp>): Lifetimes | Impossible | undefined => {
  const pairs = pairOperations(part)
  if (pairs === undefined) return undefined
  const { insertOf, removeOf, twice } = pairs
  if (twice !== undefined) return { impossible: twice }
  for (let name = 0; name < insertOf.length; name++) {
    const insert = insertOf[name]!
    const remove = removeOf[name]!
    const early = insert === NOBODY || part.start[insert]! > part.end[remove]!
    if (remove !== NOBODY && early) return { impossible: [remove] }
  }
  return fillColumns(part, pairs)
}

/** Operations by element, in the order of their first appearance. */
interface Pairs {
  readonly insertOf: readonly number[]
  readonly removeOf: readonly number[]
  /** By operation: its element, or NOBODY. */
  readonly nameOf: Int32Array
  /** Two removals of one element with its insertion, if there are any. */
  readonly twice: readonly number[] | undefined
}

const pairOperations = (part: Part<CollectionOp>): Pairs | undefined => {
  const names = new Map<Primitive, number>()
  const insertOf: number[] = []
  const removeOf: number[] = []
  const nameOf = new Int32Array(part.ops.length).fill(NOBODY)
  let second = NOBODY
  for (let number = 0; number < nameOf.length; number++) {
    const op = part.ops[number]!
    if (!('value' in op)) continue
    const name = numberFor(names, op.value)
    if (name === insertOf.length) {
      insertOf.push(NOBODY)
      removeOf.push(NOBODY)
    }
    nameOf[number] = name
    if (op.f === 'insert') {
      if (insertOf[name] !== NOBODY) return undefined
      insertOf[name] = number
    } else if (removeOf[name] === NOBODY) removeOf[name] = number
    else if (second === NOBODY) second = number
  }
  const name = second === NOBODY ? NOBODY : nameOf[second]!
  const all = [insertOf[name], removeOf[name], second].filter((op) => op !== undefined && op >= 0)
  const twice = name === NOBODY ? undefined : (all as number[]).sort((a, b) => a - b)
  return { insertOf, removeOf, nameOf, twice }
}

const fillColumns = (part: Part<CollectionOp>, { removeOf, nameOf }: Pairs): Lifetimes => {
  const { from, to, span } = rankEvents(part)
  const element: Primitive[] = []
  const empties: number[] = []
  const takes: number[] = []
  const column = (): Int32Array => new Int32Array(removeOf.length)
  const all = {
    insert: column(),
    remove: column(),
    insertFrom: column(),
    insertTo: column(),
    removeFrom: column(),
    removeTo: column(),
  }
  for (let number = 0; number < nameOf.length; number++) {
    const op = part.ops[number]!
    if (op.f === 'empty') empties.push(number)
    if (op.f === 'take') takes.push(from[number]!)
    if (op.f !== 'insert') continue
    const remove = removeOf[nameOf[number]!]!
    if (to[number] === NEVER && remove === NOBODY) continue
    const i = element.length
    element.push(op.value)
    all.insert[i] = number
    all.remove[i] = remove
    all.insertFrom[i] = from[number]!
    all.insertTo[i] = to[number]!
    all.removeFrom[i] = remove === NOBODY ? span : from[remove]!
    all.removeTo[i] = remove === NOBODY ? NEVER : to[remove]!
  }
  return {
    size: element.length,
    span,
    element,
    ...all,
    empties: Int32Array.from(empties),
    emptyFrom: Int32Array.from(empties, (number) => from[number]!),
    emptyTo: Int32Array.from(empties, (number) => to[number]!),
    takes: Int32Array.from(takes),
  }
}

/** Merges the invocations and completions, which are sorted already. */
export const rankEvents = ({ start, end, returns }: Part<CollectionOp>) => {
  const from = new Int32Array(start.length)
  const to = new Int32Array(start.length).fill(NEVER)
  let span = 0
  let invoked = 0
  for (const number of returns) {
    for (; invoked < start.length && start[invoked]! < end[number]!; invoked++)
      from[invoked] = span++
    to[number] = span++
  }
  for (; invoked < start.length; invoked++) from[invoked] = span++
  return { from, to, span }
}

/**
 * The gaps in which an element was certainly there: from the end of its insertion, which is at the latest that
 * of its removal, to the beginning of its removal. Empty unless `certainFrom` < `certainTo`.
 */
export const certainFrom = ({ insertTo, removeTo }: Lifetimes, i: number): number =>
  Math.min(insertTo[i]!, removeTo[i]!)

export const certainTo = ({ insertFrom, removeFrom }: Lifetimes, i: number): number =>
  Math.max(insertFrom[i]!, removeFrom[i]!)
