/**
 * The data types. Each defines the delta that an update produces (Almeida, Shoker, Baquero: "Delta state replicated data
 * types", 2018), the details returned to the client, and the value of a read.
 */
import type { Json } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import type { Added, CountsState, DotsState, Replicated, Stamp, State } from './lattice.ts'

/** The replica that makes an update. */
export interface UpdateContext {
  readonly bug: Bug | 'none'
  /** Unique to this process: a restarted node gets a new name. */
  readonly actor: string
  /** Returns a new dot, the globally unique tag of one add. */
  nextDot(): string
  /** Returns a timestamp later than every one that the replica has issued or seen. */
  nextStamp(): Stamp
}

/** An update as a client asks for it. */
export interface Update {
  readonly f: string
  readonly id: number
  readonly value?: Json
  readonly entry?: string
}

interface Change {
  /** The delta. */
  readonly state: State
  /** Returned to the client: the updates that this one observed and removed, or its timestamp. */
  readonly details?: Readonly<Record<string, Json>>
}

interface DataType {
  change(state: State | undefined, update: Update, author: UpdateContext): Change
  read(state: State | undefined, bug: Bug | 'none'): Json
}

export const applyUpdate = (
  type: string,
  before: Replicated | undefined,
  update: Update,
  author: UpdateContext,
): { readonly delta: Replicated; readonly details: Json } => {
  const { state, details = {} } = types[type]!.change(before?.state, update, author)
  return { delta: { updates: [update.id], state }, details }
}

export const readObject = (
  type: string,
  object: Replicated | undefined,
  bug: Bug | 'none',
): Json => ({
  updates: object?.updates ?? [],
  state: types[type]!.read(object?.state, bug),
})

export const isType = (type: string): boolean => Object.hasOwn(types, type)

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

const countsOf = (state: State | undefined): CountsState =>
  state?.kind === 'counts' ? state : { kind: 'counts', up: {}, down: {} }

/** CD2: a counter built on a last-writer-wins register. */
const writeSum = (state: State | undefined, amount: number, actor: string): Change => {
  const { stamp, value } = (state?.kind === 'stamps' && state.entries['']) || {
    stamp: [0],
    value: 0,
  }
  const latest = { stamp: [stamp[0] + 1, actor] as const, value: (value as number) + amount }
  return { state: { kind: 'stamps', entries: { '': latest } } }
}

/**
 * Observed-remove set. An add creates a new dot, and a remove deletes only the dots that it has observed, so an add wins
 * over a concurrent remove (RR-7506, section 3.3.5).
 */
const orSet: DataType = {
  change(state, { f, id, value = null }, { bug, nextDot }) {
    if (f === 'add') return { state: dotsDelta({ [nextDot()]: { id, value } }) }
    const observed = presentIn(state).filter(([, added]) => added.value === value)
    const delta = dotsDelta({}, observed)
    const purges = bug === 'CD4' ? { [id]: value } : {}
    return { state: { ...delta, purges }, details: observedIds(observed) }
  },
  read: (state) => [...new Set(presentIn(state).map(([, { value }]) => value))],
}

/** Multi-value register. A write replaces the writes that it has observed; concurrent ones survive (RR-7506, section 3.2.2). */
const mvRegister: DataType = {
  change(state, { id, value = null }, { nextDot }) {
    const observed = presentIn(state)
    const delta = dotsDelta({ [nextDot()]: { id, value } }, observed)
    return { state: delta, details: observedIds(observed) }
  },
  read(state, bug) {
    const values = presentIn(state).map(([, { value }]) => value)
    return bug === 'CD7' ? values.slice(0, 1) : values
  },
}

type Dots = readonly (readonly [dot: string, Added])[]

/** The elements that were added and not removed. */
const presentIn = (state: State | undefined): Dots =>
  state?.kind === 'dots'
    ? Object.entries(state.adds).filter(([dot]) => state.removed[dot] === undefined)
    : []

const dotsDelta = (adds: DotsState['adds'], removed: Dots = []): DotsState => ({
  kind: 'dots',
  adds,
  removed: Object.fromEntries(removed.map(([dot]) => [dot, true as const])),
  purges: {},
})

const observedIds = (dots: Dots) => ({ observed: dots.map(([, { id }]) => id) })

/** The last update of an entry wins (RR-7506, section 3.2.1). */
const lwwMap: DataType = {
  change(_, { f, entry = '', value = null }, { nextStamp }) {
    const stamp = nextStamp()
    const latest = { stamp, value: f === 'remove' ? null : value }
    const details = { timestamp: stamp as readonly Json[] }
    return { state: { kind: 'stamps', entries: { [entry]: latest } }, details }
  },
  read: (state) => Object.fromEntries(entriesOf(state)),
}

/** A map with one entry. */
const lwwRegister: DataType = {
  change: lwwMap.change,
  read: (state) => entriesOf(state)[0]?.[1] ?? null,
}

const entriesOf = (state: State | undefined): readonly (readonly [string, Json])[] =>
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
