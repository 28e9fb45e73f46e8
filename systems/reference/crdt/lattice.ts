/**
 * The states of replicated objects, and how two of them are joined (Shapiro, Preguiça, Baquero, Zawirski: "A
 * comprehensive study of Convergent and Commutative Replicated Data Types", INRIA RR-7506, 2011). A join is
 * commutative, associative and idempotent, so states and parts of states (deltas) may arrive in any order and any
 * number of times. Each state lists the ids of the updates in it, for the checker.
 */
import type { Json } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'

/** Each actor's running total. Totals only grow, so a join keeps the larger one. */
export type ActorCounts = Readonly<Record<string, number>>
export type Stamp = readonly [time: number, actor?: string]

export interface CountsState {
  readonly kind: 'counts'
  readonly up: ActorCounts
  readonly down: ActorCounts
}

export interface DotsState {
  readonly kind: 'dots'
  /** Dot (the unique tag of one add) → the element that it added. */
  readonly adds: Readonly<Record<string, AddedElement>>
  readonly removed: Readonly<Record<string, true>>
  /**
   * Used only by seeded bug CD4. Maps the ID of a remove to a value whose adds it deletes, even adds that it has not
   * observed.
   */
  readonly purges: Readonly<Record<string, Json>>
}

export interface StampsState {
  readonly kind: 'stamps'
  /** Entry → its latest value, or null if it was removed. */
  readonly entries: Readonly<Record<string, { readonly stamp: Stamp; readonly value: Json }>>
}

export type CrdtState = CountsState | DotsState | StampsState

export interface AddedElement {
  readonly id: number
  readonly value: Json
}

/** The state of a CRDT object, or a delta to join into it. */
export interface CrdtObject {
  /** The sorted IDs of the updates that the state includes. */
  readonly updates: readonly number[]
  readonly state: CrdtState
}

export const joinObjects = (a: CrdtObject | undefined, b: CrdtObject, bug: Bug | 'none'): CrdtObject => {
  if (a === undefined) return b
  const updates = [...new Set([...a.updates, ...b.updates])].sort((x, y) => x - y)
  return { updates, state: joinStates(a.state, b.state, bug) }
}

export const includesUpdates = (a: CrdtObject | undefined, b: CrdtObject): boolean => {
  const known = new Set(a?.updates)
  return b.updates.every((id) => known.has(id))
}

const joinStates = (a: CrdtState, b: CrdtState, bug: Bug | 'none'): CrdtState => {
  if (a.kind === 'counts' && b.kind === 'counts') {
    const combine = bug === 'CD1' ? (x: number, y: number) => x + y : Math.max
    const [up, down] = [joinCounts(a.up, b.up, combine), joinCounts(a.down, b.down, combine)]
    return { kind: 'counts', up, down }
  }
  if (a.kind === 'dots' && b.kind === 'dots') return joinDots(a, b)
  if (a.kind === 'stamps' && b.kind === 'stamps') {
    const entries = { ...a.entries }
    for (const [entry, theirs] of Object.entries(b.entries)) {
      const mine = entries[entry]
      if (mine === undefined || isLater(theirs.stamp, mine.stamp)) entries[entry] = theirs
    }
    return { kind: 'stamps', entries }
  }
  throw new Error(`${a.kind} and ${b.kind} in one object`)
}

const joinCounts = (a: ActorCounts, b: ActorCounts, combine: (x: number, y: number) => number): ActorCounts => {
  const counts = { ...a }
  for (const [actor, n] of Object.entries(b)) counts[actor] = combine(counts[actor] ?? 0, n)
  return counts
}

const joinDots = (a: DotsState, b: DotsState): DotsState => {
  const adds = { ...b.adds, ...a.adds }
  const removed = { ...a.removed, ...b.removed }
  for (const [id, value] of Object.entries(b.purges))
    if (a.purges[id] === undefined)
      for (const [dot, added] of Object.entries(adds)) if (added.value === value) removed[dot] = true
  return { kind: 'dots', adds, removed, purges: { ...a.purges, ...b.purges } }
}

const isLater = (one: Stamp, other: Stamp): boolean =>
  one[0] !== other[0] ? one[0] > other[0] : (one[1] ?? '') > (other[1] ?? '')
