/**
 * The data types. Each defines the delta that an update produces (Almeida, Shoker, Baquero: "Delta state replicated
 * data types", 2018), the details returned to the client, and the value of a read.
 */
import type { Json } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import type { AddedElement, CountsState, CrdtObject, CrdtState, DotsState, Stamp } from './lattice.ts'

/** What an update needs from the replica that executes it. */
export interface UpdateContext {
  readonly bug: Bug | 'none'
  /** The replica's ID in counters and dots. A node gets a new ID at every restart. */
  readonly actor: string
  /** Returns a new dot, the globally unique tag of one add. */
  nextDot(): string
  /** Returns a timestamp later than every one that the replica has issued or seen. */
  nextStamp(): Stamp
}

/** A client's update request. */
export interface Update {
  readonly f: string
  readonly id: number
  readonly value?: Json
  readonly entry?: string
}

interface Change {
  /** The delta that the update joins into the object's state. */
  readonly state: CrdtState
  /**
   * Extra fields for the client's reply: the IDs of the updates that were observed and removed, or the update's
   * timestamp.
   */
  readonly details?: Readonly<Record<string, Json>>
}

interface DataType {
  change(state: CrdtState | undefined, update: Update, author: UpdateContext): Change
  read(state: CrdtState | undefined, bug: Bug | 'none'): Json
}

export const applyUpdate = (
  type: string,
  before: CrdtObject | undefined,
  update: Update,
  author: UpdateContext,
): { readonly delta: CrdtObject; readonly details: Json } => {
  const { state, details = {} } = types[type]!.change(before?.state, update, author)
  return { delta: { updates: [update.id], state }, details }
}

export const readObject = (type: string, object: CrdtObject | undefined, bug: Bug | 'none'): Json => ({
  updates: object?.updates ?? [],
  state: types[type]!.read(object?.state, bug),
})

export const isDataType = (type: string): boolean => Object.hasOwn(types, type)

const counter: DataType = {
  change(state, { f, value }, { actor, bug }) {
    const amount = value as number
    if (bug === 'CD2') return writeSum(state, f === 'increment' ? amount : -amount, actor)
    const direction = f === 'increment' ? 'up' : 'down'
    const counts = { [actor]: (countsOf(state)[direction][actor] ?? 0) + amount }
    return { state: { ...countsOf(undefined), [direction]: counts } }
  },
  read(state) {
    if (state?.kind === 'stamps') return state.entries['']?.value ?? 0
    const { up, down } = countsOf(state)
    const sum = (counts: readonly number[]) => counts.reduce((total, n) => total + n, 0)
    return sum(Object.values(up)) - sum(Object.values(down))
  },
}

const countsOf = (state: CrdtState | undefined): CountsState =>
  state?.kind === 'counts' ? state : { kind: 'counts', up: {}, down: {} }

/** CD2: a counter built on a last-writer-wins register. */
const writeSum = (state: CrdtState | undefined, amount: number, actor: string): Change => {
  const { stamp, value } = (state?.kind === 'stamps' && state.entries['']) || {
    stamp: [0],
    value: 0,
  }
  const latest = { stamp: [stamp[0] + 1, actor] as const, value: (value as number) + amount }
  return { state: { kind: 'stamps', entries: { '': latest } } }
}

/**
 * Observed-remove set. An add creates a new dot, and a remove deletes only the dots that it has observed, so an add
 * wins over a concurrent remove (RR-7506, section 3.3.5).
 */
const orSet: DataType = {
  change(state, { f, id, value = null }, { bug, nextDot }) {
    if (f === 'add') return { state: dotsDelta({ [nextDot()]: { id, value } }) }
    const observed = listLiveDots(state).filter(([, added]) => added.value === value)
    const delta = dotsDelta({}, observed)
    const purges = bug === 'CD4' ? { [id]: value } : {}
    return { state: { ...delta, purges }, details: observedIds(observed) }
  },
  read: (state) => [...new Set(listLiveDots(state).map(([, { value }]) => value))],
}

/**
 * Multi-value register. A write replaces the writes that it has observed; concurrent ones survive (RR-7506, section
 * 3.2.2).
 */
const mvRegister: DataType = {
  change(state, { id, value = null }, { nextDot }) {
    const observed = listLiveDots(state)
    const delta = dotsDelta({ [nextDot()]: { id, value } }, observed)
    return { state: delta, details: observedIds(observed) }
  },
  read(state, bug) {
    const values = listLiveDots(state).map(([, { value }]) => value)
    return bug === 'CD7' ? values.slice(0, 1) : values
  },
}

type Dots = readonly (readonly [dot: string, AddedElement])[]

/** The elements that were added and not removed. */
const listLiveDots = (state: CrdtState | undefined): Dots =>
  state?.kind === 'dots' ? Object.entries(state.adds).filter(([dot]) => state.removed[dot] === undefined) : []

const dotsDelta = (adds: DotsState['adds'], removed: Dots = []): DotsState => ({
  kind: 'dots',
  adds,
  removed: Object.fromEntries(removed.map(([dot]) => [dot, true as const])),
  purges: {},
})

const observedIds = (dots: Dots) => ({ observed: dots.map(([, { id }]) => id) })

/** Last-writer-wins map: each entry keeps the update with the latest timestamp (RR-7506, section 3.2.1). */
const lwwMap: DataType = {
  change(_, { f, entry = '', value = null }, { nextStamp }) {
    const stamp = nextStamp()
    const latest = { stamp, value: f === 'remove' ? null : value }
    const details = { timestamp: stamp as readonly Json[] }
    return { state: { kind: 'stamps', entries: { [entry]: latest } }, details }
  },
  read: (state) => Object.fromEntries(entriesOf(state)),
}

/** Last-writer-wins register, implemented as a last-writer-wins map with a single entry. */
const lwwRegister: DataType = {
  change: lwwMap.change,
  read: (state) => entriesOf(state)[0]?.[1] ?? null,
}

const entriesOf = (state: CrdtState | undefined): readonly (readonly [string, Json])[] =>
  Object.entries(state?.kind === 'stamps' ? state.entries : {}).flatMap(([entry, { value }]) =>
    value === null ? [] : [[entry, value] as const],
  )

const types: Readonly<Record<string, DataType>> = {
  'g-counter': counter,
  'pn-counter': counter,
  'or-set': orSet,
  'mv-register': mvRegister,
  'lww-register': lwwRegister,
  'lww-map': lwwMap,
}
