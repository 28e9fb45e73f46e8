/**
 * Pairs each element's insertion with its removal, for a queue, stack or priority queue in which no element is inserted
 * twice. The result is stored in columns indexed by element.
 *
 * Times are ranks: the part's invocations and completions, numbered in order. Gap g lies between ranks g and g+1, and
 * an operation takes effect in a gap between its invocation and its completion. An insertion of unknown outcome counts
 * only if its element was removed.
 */
import { internKey } from '../../../core/maps.ts'
import type { Part, Primitive } from '../../../core/model.ts'
import type { CollectionOp } from '../../../models/shared/collection-op.ts'
import { NEVER } from '../../../shared/part.ts'

/** Marks an element that no operation removed, in `ElementLifetimes.remove`. */
export const NO_OPERATION = -1

/** When each element of a collection was inserted and removed. Times are ranks: events numbered in order. */
export interface ElementLifetimes {
  /** Number of elements. Elements are numbered in the order in which their insertions were invoked. */
  readonly size: number
  /** The number of events, which is also the number of gaps after events. */
  readonly span: number
  readonly element: readonly Primitive[]
  /** The operation numbers of each element's insertion and removal. */
  readonly insert: Int32Array
  readonly remove: Int32Array
  /** Ranks of the invocation and completion of the insertion; the latter is NEVER for an unknown outcome. */
  readonly insertFrom: Int32Array
  readonly insertTo: Int32Array
  /**
   * Ranks of the invocation and completion of the removal. They are `span` and NEVER if the element was not removed.
   */
  readonly removeFrom: Int32Array
  readonly removeTo: Int32Array
  /** The removals that found nothing, and the ranks of their events. */
  readonly empties: Int32Array
  readonly emptyFrom: Int32Array
  readonly emptyTo: Int32Array
  /** The invocation rank of each removal whose outcome is unknown, in ascending order. */
  readonly takes: Int32Array
}

/** A set of elements and empty removals that together violate the model. */
export interface ViolatingElements {
  /** Element numbers in `ElementLifetimes`. */
  readonly elements: readonly number[]
  /** Indices into `ElementLifetimes.empties`. */
  readonly empties: readonly number[]
}

/**
 * Operations that are a violation in any kind of collection: an element was removed twice, or before it was inserted.
 */
export interface ImpossibleRemoval {
  readonly impossible: readonly number[]
}

/** Pairs each element's insertion with its removal. Returns undefined if an element was inserted twice. O(n). */
export const computeLifetimes = (part: Part<CollectionOp>): ElementLifetimes | ImpossibleRemoval | undefined => {
  const pairs = pairOperations(part)
  if (pairs === undefined) return undefined
  const { insertOf, removeOf, twice } = pairs
  if (twice !== undefined) return { impossible: twice }
  for (let name = 0; name < insertOf.length; name++) {
    const insert = insertOf[name]!
    const remove = removeOf[name]!
    const early = insert === NO_OPERATION || part.start[insert]! > part.end[remove]!
    if (remove !== NO_OPERATION && early) return { impossible: [remove] }
  }
  return fillColumns(part, pairs)
}

/** The insertion and removal of each element. Elements are numbered by first appearance. */
interface Pairs {
  readonly insertOf: readonly number[]
  readonly removeOf: readonly number[]
  /** The element number of each operation, or NO_OPERATION if it has no element. */
  readonly elementOf: Int32Array
  /** Set if an element was removed twice: both removals and the element's insertion. */
  readonly twice: readonly number[] | undefined
}

const pairOperations = (part: Part<CollectionOp>): Pairs | undefined => {
  const names = new Map<Primitive, number>()
  const insertOf: number[] = []
  const removeOf: number[] = []
  const elementOf = new Int32Array(part.ops.length).fill(NO_OPERATION)
  let second = NO_OPERATION
  for (let number = 0; number < elementOf.length; number++) {
    const op = part.ops[number]!
    if (!('value' in op)) continue
    const name = internKey(names, op.value)
    if (name === insertOf.length) {
      insertOf.push(NO_OPERATION)
      removeOf.push(NO_OPERATION)
    }
    elementOf[number] = name
    if (op.f === 'insert') {
      if (insertOf[name] !== NO_OPERATION) return undefined
      insertOf[name] = number
    } else if (removeOf[name] === NO_OPERATION) removeOf[name] = number
    else if (second === NO_OPERATION) second = number
  }
  const name = second === NO_OPERATION ? NO_OPERATION : elementOf[second]!
  const all = [insertOf[name], removeOf[name], second].filter((op) => op !== undefined && op >= 0)
  const twice = name === NO_OPERATION ? undefined : (all as number[]).sort((a, b) => a - b)
  return { insertOf, removeOf, elementOf, twice }
}

const fillColumns = (part: Part<CollectionOp>, { removeOf, elementOf }: Pairs): ElementLifetimes => {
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
  for (let number = 0; number < elementOf.length; number++) {
    const op = part.ops[number]!
    if (op.f === 'empty') empties.push(number)
    if (op.f === 'take') takes.push(from[number]!)
    if (op.f !== 'insert') continue
    const remove = removeOf[elementOf[number]!]!
    if (to[number] === NEVER && remove === NO_OPERATION) continue
    const i = element.length
    element.push(op.value)
    all.insert[i] = number
    all.remove[i] = remove
    all.insertFrom[i] = from[number]!
    all.insertTo[i] = to[number]!
    all.removeFrom[i] = remove === NO_OPERATION ? span : from[remove]!
    all.removeTo[i] = remove === NO_OPERATION ? NEVER : to[remove]!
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

/** Ranks all events by merging the invocations and the completions, which are both already sorted. */
export const rankEvents = ({ start, end, returns }: Part<CollectionOp>) => {
  const from = new Int32Array(start.length)
  const to = new Int32Array(start.length).fill(NEVER)
  let span = 0
  let invoked = 0
  for (const number of returns) {
    for (; invoked < start.length && start[invoked]! < end[number]!; invoked++) from[invoked] = span++
    to[number] = span++
  }
  for (; invoked < start.length; invoked++) from[invoked] = span++
  return { from, to, span }
}

/**
 * Returns the rank from which element `i` is certainly in the collection: the first completion of its insertion or
 * removal.
 */
export const getPresenceStart = ({ insertTo, removeTo }: ElementLifetimes, i: number): number =>
  Math.min(insertTo[i]!, removeTo[i]!)

/**
 * Returns the rank until which element `i` is certainly in the collection: the last invocation of its insertion or
 * removal.
 */
export const getPresenceEnd = ({ insertFrom, removeFrom }: ElementLifetimes, i: number): number =>
  Math.max(insertFrom[i]!, removeFrom[i]!)
