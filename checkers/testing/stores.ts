/**
 * Simulates replicated stores, each with a known consistency level. Their histories are valid by construction, so they
 * can test a checker for false positives at sizes that a brute-force oracle cannot handle.
 */
import { type EventInput, History } from '../core/history/history.ts'

/**
 * The consistency levels that can be simulated:
 * - `atomic`: each operation takes effect between its invocation and its completion;
 * - `sequential`: one shared log; each process reads a prefix that never shrinks and includes its own writes;
 * - `prefix`: the same, but the prefix may lack the process's own writes;
 * - `causal-memory`: one replica per process; writes arrive in causal order, and the last to arrive wins (Ahamad et al.
 *   1995);
 * - `causal-convergence`: the same, but the write with the largest timestamp wins;
 * - `pram`: one replica per process; the writes of each process arrive in program order (Lipton and Sandberg 1988).
 */
export const storeKinds = ['atomic', 'sequential', 'prefix', 'causal-memory', 'causal-convergence', 'pram'] as const
export type StoreKind = (typeof storeKinds)[number]

export interface HistorySize {
  readonly operations: number
  readonly processes: number
  readonly keys: number
}

/** Generates a history of one store. The same seed gives the same history, and all written values are unique. */
export const generateStoreHistory = (kind: StoreKind, seed: number, size: HistorySize): History => {
  const randomBelow = seededRandom(seed)
  const store = createStore(kind, size, randomBelow)
  const events: EventInput[] = []
  const open = new Map<number, PendingOperation>()
  for (let invoked = 0; invoked < size.operations || open.size > 0;) {
    const process = randomBelow(size.processes)
    const pending = open.get(process)
    if (pending !== undefined) {
      const answer = pending.answer ?? store(process, pending.write, pending.key)
      const { key, f } = pending
      events.push({ process, type: 'ok', f, key, value: pending.write ?? answer.value })
      open.delete(process)
    } else if (invoked < size.operations) {
      invoked++
      const write = randomBelow(2) === 0 ? invoked : undefined
      const key = randomBelow(size.keys)
      const f = write === undefined ? 'read' : 'write'
      events.push({ process, type: 'invoke', f, key, value: write ?? null })
      const answer = randomBelow(2) === 0 ? store(process, write, key) : undefined
      open.set(process, { f, key, write, answer })
    }
  }
  return History.from(events)
}

/** A linearizable history of one register. */
export const generateLinearizableHistory = (seed: number, operations: number, processes = 5): History =>
  generateStoreHistory('atomic', seed, { operations, processes, keys: 1 })

interface PendingOperation {
  readonly f: string
  readonly key: number
  readonly write: number | undefined
  /** The result, if the operation took effect at its invocation. */
  readonly answer: Answer | undefined
}

interface Answer {
  readonly value: number | null
}

/** Performs a write, or a read if `write` is undefined. */
type Store = (process: number, write: number | undefined, key: number) => Answer
type RandomBelow = (below: number) => number

const createStore = (kind: StoreKind, size: HistorySize, randomBelow: RandomBelow): Store => {
  if (kind === 'atomic' || kind === 'sequential' || kind === 'prefix') return logStore(kind, size, randomBelow)
  return replicatedStore(kind, size, randomBelow)
}

const logStore = (
  kind: 'atomic' | 'sequential' | 'prefix',
  { processes }: HistorySize,
  randomBelow: RandomBelow,
): Store => {
  const log: { readonly key: number; readonly value: number }[] = []
  const applied = new Array<number>(processes).fill(0)
  const pickPrefix = (process: number): number => {
    const from = kind === 'atomic' ? log.length : applied[process]!
    return from + randomBelow(log.length - from + 1)
  }
  return (process, write, key) => {
    if (write !== undefined) log.push({ key, value: write })
    const until = write === undefined ? pickPrefix(process) : log.length
    if (write === undefined || kind === 'sequential') applied[process] = until
    return { value: log.findLast((entry, at) => at < until && entry.key === key)?.value ?? null }
  }
}

interface Write {
  readonly key: number
  readonly value: number
  readonly process: number
  readonly timestamp: number
  /** A vector clock: how many writes of each process the writer had applied. */
  readonly after: readonly number[]
}

const replicatedStore = (
  kind: 'causal-memory' | 'causal-convergence' | 'pram',
  { processes }: HistorySize,
  randomBelow: RandomBelow,
): Store => {
  const writes = Array.from({ length: processes }, (): Write[] => [])
  const replicas = writes.map(() => ({
    applied: new Array<number>(processes).fill(0),
    state: new Map<number, Write>(),
    clock: 0,
  }))
  const canDeliver = ({ after, process }: Write, applied: readonly number[]): boolean =>
    after.every((count, other) => (kind === 'pram' && other !== process) || applied[other]! >= count)
  const apply = (at: number, write: Write): void => {
    const replica = replicas[at]!
    const known = replica.state.get(write.key)
    const wins = kind !== 'causal-convergence' || known === undefined || isNewer(write, known)
    if (wins) replica.state.set(write.key, write)
    replica.applied[write.process]!++
    replica.clock = Math.max(replica.clock, write.timestamp)
  }
  const receive = (at: number): void => {
    for (let tries = randomBelow(2 * processes); tries > 0; tries--) {
      const from = randomBelow(processes)
      const next = writes[from]![replicas[at]!.applied[from]!]
      if (next !== undefined && canDeliver(next, replicas[at]!.applied)) apply(at, next)
    }
  }
  return (process, value, key) => {
    const replica = replicas[process]!
    receive(process)
    if (value === undefined) return { value: replica.state.get(key)?.value ?? null }
    const timestamp = replica.clock + 1
    const write = { key, value, process, timestamp, after: [...replica.applied] }
    writes[process]!.push(write)
    apply(process, write)
    return { value }
  }
}

const isNewer = (a: Write, b: Write): boolean =>
  a.timestamp > b.timestamp || (a.timestamp === b.timestamp && a.process > b.process)

export const seededRandom = (seed: number): RandomBelow => {
  let state = (seed ^ 0x9e3779b9) >>> 0
  return (below) => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * below)
  }
}
