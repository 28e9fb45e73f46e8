/**
 * Simulates transactional histories with a workload like Elle's: twenty clients, one to four micro-operations per
 * transaction, ten active keys with skewed access, and 256 writes per key. 2 % of transactions fail, and 0.5 % are
 * indeterminate.
 *
 * The databases:
 * - `serializable`: each transaction runs atomically on the latest state;
 * - `snapshot`: snapshot isolation;
 * - `none`: no concurrency control;
 * - `lagging`: reads go to lagging replicas;
 * - `stale`: serializable in session order, but read-only transactions may see an old snapshot. Nearly all transactions
 *   then form one strongly connected component, as in Elle's `huge-scc.edn`.
 */
import type { EventInput } from '../checkers/core/history/history.ts'
import { createRandom } from './histories.ts'

export type DatabaseKind = 'serializable' | 'snapshot' | 'none' | 'lagging' | 'stale'
export type TransactionModel = 'list-append' | 'rw-register'

const CLIENTS = 20
const KEYS = 10
const WRITES_PER_KEY = 256
const MAX_STEPS = 4
const FAILED_PER_MILLE = 20
const UNKNOWN_PER_MILLE = 5
/** How far a read may lag: in list elements for the database `lagging`, and in commits for `stale`. */
const LAG = 16

type Step = readonly [f: string, key: number, value: unknown]

interface ActiveTransaction {
  readonly process: number
  readonly steps: readonly Step[]
  readonly done: Step[]
  /** The logical time at which the transaction began, which is its snapshot under snapshot isolation. */
  readonly begun: number
  /** The lists that the transaction has read. Without concurrency control, an append may build on such a stale copy. */
  readonly copies: Map<number, readonly number[]>
  outcome: 'ok' | 'fail' | 'info' | undefined
}

/** Simulates the given number of transactions, and passes each event to `emit`. */
export const simulateTransactions = (
  database: DatabaseKind,
  model: TransactionModel,
  transactions: number,
  emit: (event: EventInput) => void,
): void => {
  const simulation = new Simulation(database, model, emit)
  for (let begun = 0; begun < transactions;) if (simulation.step(true)) begun++
  while (simulation.busy) simulation.step(false)
}

class Simulation {
  private readonly random = createRandom(7)
  private readonly clients: (ActiveTransaction | undefined)[] = Array.from({ length: CLIENTS })
  private readonly processes = Array.from({ length: CLIENTS }, (_, client) => client)
  private readonly activeKeys = Array.from({ length: KEYS }, (_, key) => ({ key, written: 0 }))
  private nextKey = KEYS
  /** The elements of each key, with their logical commit times. */
  private readonly elements = new Map<number, { readonly values: number[]; readonly at: number[] }>()
  private moment = 0
  /** The latest logical time that each client has seen. */
  private readonly seen = new Int32Array(CLIENTS)
  private time = 0

  constructor(
    private readonly database: DatabaseKind,
    private readonly model: TransactionModel,
    private readonly emit: (event: EventInput) => void,
  ) {}

  get busy(): boolean {
    return this.clients.some((client) => client !== undefined)
  }

  /** Advances a random client by one step. Returns whether it began a transaction. */
  step(mayBegin: boolean): boolean {
    const client = this.random(CLIENTS)
    this.time += 1000 + this.random(100_000)
    const running = this.clients[client]
    if (running === undefined) {
      if (mayBegin) this.begin(client)
      return mayBegin
    }
    if (running.outcome === undefined) this.advance(client, running)
    else this.end(client, running)
    return false
  }

  private begin(client: number): void {
    const process = this.processes[client]!
    const steps = Array.from({ length: 1 + this.random(MAX_STEPS) }, () => this.nextStep())
    this.emitEvent('invoke', process, steps)
    const copies = new Map<number, readonly number[]>()
    this.clients[client] = {
      process,
      steps,
      done: [],
      begun: this.moment,
      copies,
      outcome: undefined,
    }
  }

  private advance(client: number, running: ActiveTransaction): void {
    if (this.random(1000) < FAILED_PER_MILLE) {
      running.outcome = 'fail'
      return
    }
    if (this.database === 'none') {
      const step = running.steps[running.done.length]!
      running.done.push(this.runWithoutIsolation(running, step))
      if (running.done.length < running.steps.length) return
    } else if (!this.commit(client, running)) {
      running.outcome = 'fail'
      return
    }
    running.outcome = this.random(1000) < UNKNOWN_PER_MILLE ? 'info' : 'ok'
  }

  private end(client: number, { outcome, process, done, steps }: ActiveTransaction): void {
    this.clients[client] = undefined
    if (outcome === 'info') this.processes[client]! += CLIENTS
    this.emitEvent(outcome!, process, outcome === 'ok' ? done : steps)
  }

  private emitEvent(type: EventInput['type'], process: number, value: readonly Step[]): void {
    this.emit({ type, process, time: this.time, f: 'txn', value })
  }

  /** Runs all micro-operations atomically. Returns false on a write-write conflict under snapshot isolation. */
  private commit(client: number, running: ActiveTransaction): boolean {
    const isWrite = ([f]: Step): boolean => f !== 'r'
    const written = running.steps.filter(isWrite).map(([, key]) => key)
    const read = this.readMoment(client, running, written.length > 0)
    if (this.database === 'snapshot' && written.some((key) => this.lastWrite(key) > read)) return false
    this.moment++
    this.seen[client] = written.length > 0 ? this.moment : read
    for (const [f, key, value] of running.steps) {
      if (f !== 'r') this.list(key).push(value as number, this.moment)
      running.done.push(f === 'r' ? [f, key, this.read(key, read)] : [f, key, value])
    }
    return true
  }

  private readMoment(client: number, { begun }: ActiveTransaction, writes: boolean): number {
    if (this.database === 'snapshot') return begun
    if (this.database !== 'stale' || writes) return this.moment
    return Math.max(this.seen[client]!, this.moment - this.random(LAG))
  }

  private lastWrite(key: number): number {
    return this.elements.get(key)?.at.at(-1) ?? 0
  }

  private list(key: number): { push(value: number, at: number): void } {
    const known = this.elements.getOrInsertComputed(key, () => ({ values: [], at: [] }))
    return {
      push: (value, at) => {
        known.values.push(value)
        known.at.push(at)
      },
    }
  }

  /** Reads a key as of `moment`, including the transaction's own writes. */
  private read(key: number, moment: number): unknown {
    const known = this.elements.get(key)
    if (known === undefined) return null
    const { values, at } = known
    let length = values.length
    while (length > 0 && at[length - 1]! > moment && at[length - 1] !== this.moment) length--
    if (this.database === 'lagging' && at[length - 1] !== this.moment) length = Math.max(0, length - this.random(LAG))
    if (this.model === 'list-append') return values.slice(0, length)
    return length === 0 ? null : values[length - 1]
  }

  /** Runs one micro-operation without concurrency control. An append may build on a stale copy, which loses updates. */
  private runWithoutIsolation({ copies }: ActiveTransaction, [f, key, value]: Step): Step {
    const known = this.elements.get(key)?.values ?? []
    if (f === 'r') {
      copies.set(key, known)
      const last = known.at(-1) ?? null
      return [f, key, this.model === 'list-append' ? known : last]
    }
    const base = this.random(4) === 0 ? (copies.get(key) ?? known) : known
    this.elements.set(key, { values: [...base, value as number], at: [] })
    return [f, key, value]
  }

  private nextStep(): Step {
    // Keys follow an exponential distribution: each key is picked twice as often as the previous key.
    const slot = KEYS - 1 - Math.min(KEYS - 1, Math.clz32(this.random(2 ** 31)) - 1)
    const { key } = this.activeKeys[slot]!
    if (this.random(2) === 0) return ['r', key, null]
    const value = ++this.activeKeys[slot]!.written
    if (value === WRITES_PER_KEY) this.activeKeys[slot] = { key: this.nextKey++, written: 0 }
    return [this.model === 'list-append' ? 'append' : 'w', key, value]
  }
}
