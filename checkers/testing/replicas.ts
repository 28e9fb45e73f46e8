/**
 * Simple implementations of replicated data types (CRDTs) for tests, which apply updates in delivery order. Generates
 * random histories of three replicas, in which some reads return a wrong state.
 */
import * as fc from 'fast-check'
import { type EventInput, History } from '../core/history/history.ts'

interface Update {
  readonly id: number
  readonly f: string
  readonly value: number
  readonly timestamp: readonly [number, number]
  readonly observed: readonly number[]
}

/** How one data type applies updates to a replica's state. Updates are delivered in causal order. */
interface Crdt {
  readonly fs: readonly string[]
  readonly fresh: () => unknown
  readonly deliver: (state: never, update: Update) => unknown
  readonly show: (state: never) => unknown
  /** Returns the IDs of the earlier updates that a new update of `value` supersedes, as in an observed-remove set. */
  readonly observes: (state: never, value: number) => readonly number[]
  readonly wrong: readonly unknown[]
}

const defineCrdt = <S>(crdt: {
  readonly fs: readonly string[]
  readonly fresh: () => S
  readonly deliver: (state: S, update: Update) => S
  readonly show: (state: S) => unknown
  readonly observes?: (state: S, value: number) => readonly number[]
  readonly wrong: readonly unknown[]
}): Crdt => ({ observes: () => [], ...crdt }) as unknown as Crdt

const isLater = (a: readonly number[], b: readonly number[]): boolean =>
  a[0]! > b[0]! || (a[0] === b[0] && a[1]! > b[1]!)
const sets = [[], [0], [1], [0, 1], [0, 1, 2]]
type Dots = readonly (readonly [id: number, value: number])[]
type Stamped = { readonly at: readonly number[]; readonly value: number | undefined }

const crdts: Readonly<Record<string, Crdt>> = {
  'lww-register': defineCrdt<Stamped>({
    fs: ['write'],
    fresh: () => ({ at: [-1, -1], value: undefined }),
    deliver: (state, { timestamp, value }) => (isLater(timestamp, state.at) ? { at: timestamp, value } : state),
    show: ({ value }) => value ?? null,
    wrong: [null, 0, 1, 2],
  }),
  'mv-register': defineCrdt<Dots>({
    fs: ['write'],
    fresh: () => [],
    deliver: (state, { id, value, observed }) => [...state.filter(([other]) => !observed.includes(other)), [id, value]],
    show: (state) => state.map(([, value]) => value),
    observes: (state) => state.map(([id]) => id),
    wrong: sets,
  }),
  'g-counter': defineCrdt<number>({
    fs: ['increment'],
    fresh: () => 0,
    deliver: (state, { value }) => state + value,
    show: (state) => state,
    wrong: [0, 1, 2, 3],
  }),
  'pn-counter': defineCrdt<number>({
    fs: ['increment', 'decrement', 'add'],
    fresh: () => 0,
    deliver: (state, { f, value }) => (f === 'decrement' ? state - value : state + value),
    show: (state) => state,
    wrong: [-1, 0, 1, 2],
  }),
  'or-set': defineCrdt<Dots>({
    fs: ['add', 'remove'],
    fresh: () => [],
    deliver: (state, { id, f, value, observed }) =>
      f === 'add' ? [...state, [id, value]] : state.filter(([other]) => !observed.includes(other)),
    show: (state) => state.map(([, value]) => value),
    observes: (state, value) => state.filter(([, other]) => other === value).map(([id]) => id),
    wrong: sets,
  }),
  'lww-map': defineCrdt<ReadonlyMap<number, Stamped>>({
    fs: ['put', 'remove'],
    fresh: () => new Map(),
    deliver: (state, { id, f, value, timestamp }) =>
      isLater(timestamp, state.get(value)?.at ?? [-1, -1])
        ? new Map(state).set(value, { at: timestamp, value: f === 'put' ? id : undefined })
        : state,
    show: (state) =>
      Object.fromEntries(
        [...state].flatMap(([entry, { value }]) => (value === undefined ? [] : [[`e${entry}`, value]])),
      ),
    wrong: [{}, { e0: 0 }, { e0: 0, e1: 1 }],
  }),
}

/** A history, and the invocation indexes of its reads that return a wrong state. */
interface Replicated {
  readonly history: History
  readonly wrong: ReadonlySet<number>
}

/**
 * Random histories of three replicas that accept updates, serve reads, and sometimes receive all updates of another
 * replica.
 */
export const crdtHistories = (name: string): fc.Arbitrary<Replicated> =>
  fc
    .array(
      fc.record({
        replica: fc.nat(2),
        kind: fc.nat(5),
        from: fc.nat(2),
        value: fc.nat(2),
        clock: fc.nat(3),
        fate: fc.nat(15),
      }),
      { minLength: 1, maxLength: 16 },
    )
    .map((steps) => simulate(crdts[name]!, steps))

interface Step {
  readonly replica: number
  readonly kind: number
  readonly from: number
  readonly value: number
  readonly clock: number
  readonly fate: number
}

const simulate = (crdt: Crdt, steps: readonly Step[]): Replicated => {
  const replicas = [0, 1, 2].map(() => ({ known: [] as Update[], state: crdt.fresh() }))
  const events: EventInput[] = []
  const wrong = new Set<number>()
  /** The current process of each replica. After an indeterminate update, a new process takes over. */
  const clients = [0, 1, 2]
  const deliver = (replica: number, updates: readonly Update[]): void => {
    const local = replicas[replica]!
    for (const update of updates) {
      if (local.known.includes(update)) continue
      local.known.push(update)
      local.state = crdt.deliver(local.state as never, update)
    }
  }
  steps.forEach(({ replica, kind, from, value, clock, fate }, id) => {
    const local = replicas[replica]!
    const at = { process: clients[replica]!, node: `n${replica}` }
    if (kind === 5) deliver(replica, replicas[from]!.known)
    else if (kind > 2) {
      const right = crdt.show(local.state as never)
      const state = fate < 4 ? crdt.wrong[fate % crdt.wrong.length] : right
      if (toCanonicalState(state) !== toCanonicalState(right)) wrong.add(events.length)
      const updates = local.known.map((one) => one.id).toReversed()
      events.push({ ...at, type: 'invoke', f: 'read', value: null })
      events.push({ ...at, type: 'ok', f: 'read', value: { updates, state } })
    } else {
      const f = crdt.fs[kind % crdt.fs.length]!
      const created: Update = {
        id,
        f,
        value,
        timestamp: [clock, id],
        observed: crdt.observes(local.state as never, value),
      }
      deliver(replica, [created])
      const { timestamp, observed } = created
      const given = { id, entry: `e${value}`, value: crdt.fs.includes('put') ? id : value }
      events.push({ ...at, type: 'invoke', f, value: given })
      const type = fate === 15 ? 'info' : 'ok'
      if (type === 'info') clients[replica]! += 3
      events.push({ ...at, type, f, value: type === 'ok' ? { timestamp, observed } : given })
    }
  })
  return { history: History.from(events), wrong }
}

/** A canonical string for comparing states. Lists are treated as sets. */
export const toCanonicalState = (state: unknown): string => {
  if (Array.isArray(state)) return JSON.stringify([...new Set(state as number[])].toSorted())
  if (typeof state !== 'object' || state === null) return String(state)
  return JSON.stringify(Object.entries(state).toSorted())
}
