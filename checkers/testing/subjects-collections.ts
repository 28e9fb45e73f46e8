/**
 * Operation generators and correct implementations for testing queues, stacks, priority queues, sets, counters, locks
 * and multi-registers. Values come from a small range, so that they repeat.
 */
import * as fc from 'fast-check'
import type { Model } from '../core/model.ts'
import counter from '../models/counter.ts'
import lock from '../models/lock.ts'
import multiRegister from '../models/multi-register.ts'
import mutex from '../models/mutex.ts'
import priorityQueue from '../models/priority-queue.ts'
import queue from '../models/queue.ts'
import set from '../models/set.ts'
import stack from '../models/stack.ts'
import type { TestedDataType } from './histories.ts'

const value = fc.nat(2)
type Items = readonly number[]

export interface CollectionKind {
  readonly model: Model
  readonly insert: string
  readonly remove: string
  /** The index of the element to remove next. */
  readonly next: (items: Items) => number
}

export const collectionKinds: readonly CollectionKind[] = [
  { model: queue, insert: 'enqueue', remove: 'dequeue', next: () => 0 },
  { model: stack, insert: 'push', remove: 'pop', next: (items) => items.length - 1 },
  {
    model: priorityQueue,
    insert: 'insert',
    remove: 'extract-min',
    next: (items) => items.indexOf(Math.min(...items)),
  },
]

const collections: readonly TestedDataType<Items>[] = collectionKinds.map(({ model, insert, remove, next }) => ({
  model,
  initial: [],
  otherInitial: [
    [1, 0],
    [1, 0],
  ],
  call: fc.oneof(
    fc.record({ f: fc.constant(insert), value }),
    fc.record({ f: fc.constantFrom(remove, remove, 'peek'), value: fc.constant(null) }),
  ),
  perform: (items, { f, value: given }) => {
    if (f === insert) return { state: [...items, given as number], type: 'ok', value: given }
    const at = next(items)
    if (f === 'peek') return { state: items, type: 'ok', value: items[at] ?? null }
    return { state: items.filter((_, i) => i !== at), type: 'ok', value: items[at] ?? null }
  },
  wrong: ({ f, value: given }, pick) => (f === insert ? given : [0, 1, 2, null][pick % 4]),
}))

/**
 * A set. `add` and `remove` return whether they changed it; for element 0 they return null, to cover clients that do
 * not say.
 */
const setSubject: TestedDataType<Items> = {
  model: set,
  initial: [],
  otherInitial: [
    [1, 0],
    [1, 0],
  ],
  call: fc.oneof(
    fc.record({ f: fc.constantFrom('add', 'remove', 'contains'), value }),
    fc.record({ f: fc.constant('read'), value: fc.constant(null) }),
  ),
  perform: (items, { f, value: given }) => {
    const element = given as number
    const isPresent = items.includes(element)
    const toResult = (changed: boolean) => (element === 0 ? null : changed)
    if (f === 'read') return { state: items, type: 'ok', value: items }
    if (f === 'contains') return { state: items, type: 'ok', value: isPresent }
    if (f === 'add')
      return {
        state: isPresent ? items : [...items, element],
        type: 'ok',
        value: toResult(!isPresent),
      }
    return {
      state: items.filter((item) => item !== element),
      type: 'ok',
      value: toResult(isPresent),
    }
  },
  wrong: ({ f }, pick) => (f === 'read' ? [[], [0], [1], [0, 2]][pick % 4] : pick % 2 === 0),
}

const counterSubject: TestedDataType<number> = {
  model: counter,
  initial: 0,
  otherInitial: [2, 2],
  call: fc.oneof(
    fc.record({ f: fc.constantFrom('increment', 'decrement', 'read'), value: fc.constant(null) }),
    fc.record({ f: fc.constantFrom('add', 'add-and-get'), value }),
  ),
  perform: (sum, { f, value: given }) => {
    const by = f === 'increment' ? 1 : f === 'decrement' ? -1 : ((given as number | null) ?? 0)
    const after = sum + by
    const returnsSum = f === 'read' || f === 'add-and-get'
    return { state: after, type: 'ok', value: returnsSum ? after : given }
  },
  wrong: ({ f, value: given }, pick) => (f === 'read' || f === 'add-and-get' ? (pick % 4) - 1 : given),
}

/** A mutex that any process may release. A call with the value 5 always succeeds, which simulates a broken mutex. */
const mutexSubject: TestedDataType<boolean> = {
  model: mutex,
  initial: false,
  otherInitial: [true, true],
  call: fc.record({ f: fc.constantFrom('acquire', 'release'), value: fc.nat(5) }),
  perform: (held, { f, value: given }) => ({
    state: f === 'acquire',
    type: held === (f === 'release') || given === 5 ? 'ok' : 'fail',
    value: null,
  }),
  wrong: () => null,
}

/** A lock with fencing tokens. Any process may release it, because `perform` does not know the caller. */
const lockSubject: TestedDataType<{ readonly held: boolean; readonly token: number }> = {
  model: lock,
  initial: { held: false, token: 0 },
  otherInitial: [
    { held: true, token: 2 },
    { holder: 0, token: 2 },
  ],
  call: mutexSubject.call,
  perform: ({ held, token }, { f }) => {
    const type = held === (f === 'release') ? 'ok' : 'fail'
    const next = token + 1
    if (f === 'release') return { state: { held: false, token }, type, value: null }
    return { state: { held: true, token: held ? token : next }, type, value: held ? null : next }
  },
  wrong: (_call, pick) => (pick % 3 === 0 ? null : pick % 5),
}

type Registers = Readonly<Record<string, number>>
type Accesses = readonly (readonly ['r' | 'w', string, number | null])[]

const multiRegisterSubject: TestedDataType<Registers> = {
  model: multiRegister,
  initial: {},
  otherInitial: [{ a: 1 }, { a: 1 }],
  call: fc.record({
    f: fc.constant('txn'),
    value: fc.array(
      fc.oneof(
        fc.tuple(fc.constant('r'), fc.constantFrom('a', 'b', 'c'), fc.constant(null)),
        fc.tuple(fc.constant('w'), fc.constantFrom('a', 'b', 'c'), value),
      ),
      { minLength: 1, maxLength: 2 },
    ),
  }),
  perform: (before, { value: given }) => {
    let state = before
    const seen = (given as Accesses).map(([f, register, written]) => {
      if (f === 'w') state = { ...state, [register]: written! }
      return [f, register, state[register] ?? null]
    })
    return { state, type: 'ok', value: seen }
  },
  wrong: ({ value: given }, pick) =>
    (given as Accesses).map(([f, register, written]) => [f, register, f === 'w' ? written : [null, 0, 1, 2][pick % 4]]),
}

/** The generator and the correct implementation of each data type in this file. */
export const collectionDataTypes: readonly TestedDataType<unknown>[] = [
  ...collections,
  setSubject,
  counterSubject,
  mutexSubject,
  lockSubject,
  multiRegisterSubject,
] as readonly TestedDataType<unknown>[]
