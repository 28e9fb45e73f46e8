/** For tests: queues, outboxes, files and watches that deliver late, twice or not at all. */
import type { FileMutation } from '../../checkers/data-types/file-contents.ts'
import { DefiniteError } from '../../harness/index.ts'
import { type InMemoryStore, LAG_MS, type StoresByPromise, toStore } from './store.ts'
import { type WatchBug, WatchServer } from './watch-server.ts'

interface Behaviour {
  /** The delivery delay of a message, in ms. */
  readonly lagMs: number
  /** How many times every fifth message is delivered. */
  readonly copies: number
}

const behaviours: Readonly<Record<string, Behaviour>> = {
  linearizable: { lagMs: 0, copies: 1 },
  'exactly-once': { lagMs: LAG_MS, copies: 1 },
  'at-least-once': { lagMs: LAG_MS, copies: 2 },
  nothing: { lagMs: 0, copies: 0 },
}

const defineStores = (create: (behaviour: Behaviour) => InMemoryStore): StoresByPromise =>
  Object.fromEntries(Object.entries(behaviours).map(([promise, behaviour]) => [promise, () => create(behaviour)]))

const copy = <T>(message: T, id: number, { copies }: Behaviour): T[] => Array(id % 5 === 0 ? copies : 1).fill(message)

export const queueStores = defineStores((behaviour) => {
  const queue: { readonly value: unknown; readonly dueMs: number }[] = []
  return toStore(({ f, value }, _, nowMs) => {
    if (f === 'dequeue') return queue[0] && queue[0].dueMs <= nowMs ? queue.shift()!.value : null
    queue.push(...copy({ value, dueMs: nowMs + behaviour.lagMs }, value as number, behaviour))
    return value
  })
})

export const outboxStores = defineStores((behaviour) => {
  const changes: { readonly key: unknown; readonly id: number; readonly dueMs: number }[] = []
  return toStore(({ f, key, value }, _, nowMs) => {
    if (f === 'read') {
      const keyChanges = changes.filter((one) => one.key === key)
      const due = keyChanges.filter(({ dueMs }) => dueMs <= nowMs)
      return {
        committed: keyChanges.map(({ id }) => id),
        delivered: due.flatMap(({ id }) => copy(id, id, behaviour)),
      }
    }
    const { id, rollsBack } = value as { id: number; rollsBack?: true }
    if (rollsBack) throw new DefiniteError('rolled back')
    changes.push({ key, id, dueMs: nowMs + behaviour.lagMs })
    return value
  })
})

export const fileStores = defineStores((behaviour) => {
  const mutations: (Required<FileMutation> & { readonly key: unknown; readonly dueMs: number })[] = []
  const read = (key: unknown, nowMs: number): readonly (number | null)[] => {
    const cells: number[] = []
    for (const { record, size, offset, ...one } of mutations)
      if (one.key === key && one.dueMs <= nowMs)
        for (let cell = offset; cell < offset + size; cell++) cells[cell] = record
    return Array.from(cells, (cell) => cell ?? null)
  }
  return toStore(({ f, key, value }, _, nowMs) => {
    if (f === 'read') return read(key, nowMs)
    const mutation = value as FileMutation
    const findOffset = () => mutation.offset ?? read(key, Number.POSITIVE_INFINITY).length
    const offset = findOffset()
    for (const one of copy(mutation, mutation.record, behaviour))
      mutations.push({ ...one, offset: findOffset(), key, dueMs: nowMs + behaviour.lagMs })
    return { ...mutation, offset }
  })
})

const serveWatches = (bug?: WatchBug) => () => new WatchServer(bug).invoke as InMemoryStore

export const watchStores: StoresByPromise = {
  linearizable: serveWatches(),
  eventual: serveWatches('stale-reads'),
  'best-effort': serveWatches('drops'),
  nothing: serveWatches('rewinds'),
}
