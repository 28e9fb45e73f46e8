/**
 * Simulates a transactional register database for tests and benchmarks: histories of any length, with optional
 * anomalies.
 */
import type { EventInput } from '../core/history/history.ts'
import { seededRandom } from './stores.ts'

export type TransactionStep = readonly [f: string, key: unknown, value: unknown]

export interface DatabaseOptions {
  readonly seed: number
  readonly transactions: number
  readonly keys: number
  readonly clients?: number
  /** If true, the database provides snapshot isolation instead of serializability. */
  readonly snapshots?: boolean
  /**
   * If set, written values are random numbers below this bound, so they repeat; 0 means a delete. By default they are
   * unique.
   */
  readonly values?: number
  /** If true, a third of the reads are predicate reads. */
  readonly scans?: boolean
  /**
   * How many commits the snapshot of a read-only transaction may lag behind. It never goes back behind the same
   * process's earlier transactions.
   */
  readonly lag?: number
  /**
   * The number of reads that return the previous version instead of the correct one. This often causes no violation.
   */
  readonly staleReads?: number
  /** The percentage of transactions that fail. The same percentage is indeterminate. */
  readonly faults?: number
  /** Extra transactions that run concurrently in the middle of the history. */
  readonly planted?: readonly (readonly TransactionStep[])[]
}

/**
 * Eight transactions that are not serializable: each of the four combinations of version orders for x and y creates a
 * cycle.
 */
export const CYCLE_IN_EVERY_VERSION_ORDER: readonly (readonly TransactionStep[])[] = [
  [
    ['w', 'x', 1],
    ['w', 'a', 1],
  ],
  [
    ['w', 'x', 2],
    ['w', 'b', 1],
  ],
  [
    ['w', 'y', 1],
    ['w', 'c', 1],
  ],
  [
    ['w', 'y', 2],
    ['w', 'd', 1],
  ],
  [
    ['r', 'x', 1],
    ['r', 'c', 1],
    ['r', 'd', 1],
  ],
  [
    ['r', 'x', 2],
    ['r', 'c', 1],
    ['r', 'd', 1],
  ],
  [
    ['r', 'y', 1],
    ['r', 'a', 1],
    ['r', 'b', 1],
  ],
  [
    ['r', 'y', 2],
    ['r', 'a', 1],
    ['r', 'b', 1],
  ],
]

/** Simulates the database and passes each event to `emit`. The same seed gives the same history. */
export const runDatabase = (database: DatabaseOptions, emit: (event: EventInput) => void): void =>
  new Simulation(database, emit).run()

export const generateDatabaseEvents = (database: DatabaseOptions): readonly EventInput[] => {
  const events: EventInput[] = []
  runDatabase(database, (event) => events.push(event))
  return events
}

interface Client {
  process: number
  /** The number of commits that the client has seen. */
  seen: number
  running?: { readonly steps: readonly TransactionStep[]; readonly snapshot: number } | undefined
  result?: Pick<EventInput, 'type' | 'value'> | undefined
}

class Simulation {
  private readonly randomBelow: (below: number) => number
  /** The versions of each key, with their commit numbers. */
  private readonly versions: { readonly value: number | null; readonly commit: number }[][]
  /**
   * When to inject stale reads: one read returns an old value after each of these commit numbers. Sorted in descending
   * order.
   */
  private readonly staleAfter: number[]
  private commits = 0
  private written = 0

  constructor(
    private readonly database: DatabaseOptions,
    private readonly emit: (event: EventInput) => void,
  ) {
    const { seed, keys, staleReads = 0, transactions } = database
    this.randomBelow = seededRandom(seed)
    this.versions = Array.from({ length: keys }, () => [{ value: null, commit: 0 }])
    this.staleAfter = Array.from({ length: staleReads }, () => this.randomBelow(transactions * 0.7))
    this.staleAfter.sort((a, b) => b - a)
  }

  run(): void {
    const { transactions, clients: count = 10 } = this.database
    const clients = Array.from({ length: count }, (_, process): Client => ({ process, seen: 0 }))
    for (let begun = 0, open = 0; begun < transactions || open > 0;) {
      const client = clients[this.randomBelow(count)]!
      if (client.result !== undefined) {
        this.emit({ process: client.process, f: 'txn', ...client.result })
        if (client.result.type === 'info') client.process += count
        client.running = undefined
        client.result = undefined
        open--
      } else if (client.running !== undefined) client.result = this.finish(client)
      else if (begun < transactions) {
        if (++begun === transactions >> 1) this.plant()
        const steps = Array.from({ length: 1 + this.randomBelow(4) }, () => this.generateStep())
        client.running = { steps, snapshot: this.commits }
        this.emit({ type: 'invoke', process: client.process, f: 'txn', value: steps })
        open++
      }
    }
  }

  private plant(): void {
    for (const type of ['invoke', 'ok'] as const)
      for (const [at, value] of (this.database.planted ?? []).entries())
        this.emit({ type, process: 1e8 + at, f: 'txn', value })
  }

  private generateStep(): TransactionStep {
    const { keys, values, scans } = this.database
    if (this.randomBelow(2) === 0)
      return ['w', this.randomBelow(keys), values === undefined ? ++this.written : this.randomBelow(values) || null]
    if (scans && this.randomBelow(3) === 0) return ['rp', ['mod', 2, this.randomBelow(2)], null]
    return ['r', this.randomBelow(keys), null]
  }

  private finish(client: Client): NonNullable<Client['result']> {
    const { snapshots, lag = 0, faults = 1 } = this.database
    const { steps, snapshot } = client.running!
    const written = steps.filter(([f]) => f === 'w').map(([, key]) => key as number)
    let seen = snapshots ? snapshot : this.commits
    if (written.length === 0) seen = Math.max(client.seen, seen - this.randomBelow(lag + 1))
    const hasConflict = written.some((key) => this.versions[key]!.at(-1)!.commit > seen)
    const isUnknown = this.randomBelow(100) < faults
    if (hasConflict || this.randomBelow(100) < (isUnknown ? 50 : faults))
      return { type: isUnknown ? 'info' : 'fail', value: steps }
    const own = new Map<number, number | null>()
    const get = (key: number) => (own.has(key) ? own.get(key)! : this.read(key, seen))
    const value = steps.map(([f, key, given]): TransactionStep => {
      if (f === 'r') return [f, key, get(key as number)]
      if (f === 'w') own.set(key as number, given as number | null)
      if (f === 'w') return [f, key, given]
      const rows = this.versions.map((_, row) => [row, get(row)] as const)
      const matching = rows.filter(([, one]) => one !== null && one % 2 === (key as number[])[2])
      return [f, key, Object.fromEntries(matching)]
    })
    this.commits++
    client.seen = written.length === 0 ? seen : this.commits
    for (const [key, one] of own) this.versions[key]!.push({ value: one, commit: this.commits })
    return isUnknown ? { type: 'info', value: steps } : { type: 'ok', value }
  }

  private read(key: number, seen: number): number | null {
    const versions = this.versions[key]!
    let at = versions.findLastIndex(({ commit }) => commit <= seen)
    if (at > 0 && this.staleAfter.at(-1)! <= this.commits) {
      this.staleAfter.pop()
      at--
    }
    return versions[at]!.value
  }
}
