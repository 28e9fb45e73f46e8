/** For tests: databases backed by one log of commits. Each transaction sees a subset of the log. */
import { type Call, DefiniteError, type Random } from '../../harness/index.ts'
import { LAG_MS, LATENCY_MS, type StoresByPromise, toStore } from './store.ts'

interface Commit {
  readonly writes: readonly (readonly [key: unknown, value: unknown])[]
  readonly atMs: number
  /** The commits that this commit depends on. A transaction that sees this commit must see its dependencies too. */
  readonly after: readonly Commit[]
}

interface Behaviour {
  /** Which commits a transaction sees: a prefix of the log, a set that is closed under causality, or any set. */
  readonly sees: 'prefix' | 'causal' | 'any'
  /**
   * Which commits a transaction may miss: none, the commits not yet acknowledged when it began, or any recent commit.
   */
  readonly misses: 'nothing' | 'concurrent' | 'recent'
  /** A writing transaction either sees every commit (`serial`), or aborts on a write-write conflict (`first-wins`). */
  readonly writers?: 'serial' | 'first-wins'
  /** Whether a process keeps seeing every commit that it has seen or made before. */
  readonly hasSessions?: true
  /**
   * If set, each read of a transaction takes a new snapshot: a superset of the previous one (`grows`), or an unrelated
   * one (`changes`).
   */
  readonly eachRead?: 'grows' | 'changes'
  /** Some transactions abort and leave their writes behind. */
  readonly isDirty?: true
}

const snapshots = { sees: 'prefix', misses: 'recent', writers: 'first-wins' } as const
const weak = { sees: 'any', misses: 'recent' } as const

const behaviours: Readonly<Record<string, Behaviour>> = {
  'strict-serializable': { sees: 'prefix', misses: 'nothing' },
  'strong-session-serializable': { ...snapshots, writers: 'serial', hasSessions: true },
  serializable: { ...snapshots, writers: 'serial' },
  'strong-snapshot-isolation': { ...snapshots, misses: 'concurrent' },
  'strong-session-snapshot-isolation': { ...snapshots, hasSessions: true },
  'snapshot-isolation': snapshots,
  'parallel-snapshot-isolation': { ...snapshots, sees: 'causal' },
  causal: { sees: 'causal', misses: 'recent', hasSessions: true },
  'read-atomic': weak,
  'monotonic-atomic-view': { ...weak, eachRead: 'grows' },
  'read-committed': { ...weak, eachRead: 'changes' },
  'read-uncommitted': { ...weak, eachRead: 'changes', isDirty: true },
}

interface Transaction {
  /** All values of the key that the transaction sees, the oldest first. */
  read(key: unknown): readonly unknown[]
  write(key: unknown, value: unknown): void
}

interface Request {
  readonly process: number
  readonly nowMs: number
  readonly isWriter: boolean
  /** The keys whose writes must all be visible, such as lists that the transaction reads after appending to them. */
  readonly upToDateKeys?: readonly unknown[]
}

const writesTo = ({ writes }: Commit, keys: readonly unknown[]): boolean => writes.some(([key]) => keys.includes(key))

class Database {
  private readonly log: Commit[] = []
  private readonly sessions = new Map<number, readonly Commit[]>()

  constructor(
    private readonly behaviour: Behaviour,
    private readonly random: Random,
  ) {}

  /** @throws DefiniteError if the transaction aborts */
  transact<T>(request: Request, body: (transaction: Transaction) => T): T {
    const { sees, writers, hasSessions, eachRead, isDirty } = this.behaviour
    let view = this.pickVisibleCommits(request, this.sessions.get(request.process) ?? [])
    const writes: (readonly [unknown, unknown])[] = []
    const result = body({
      read: (key) => {
        if (eachRead !== undefined) view = this.pickVisibleCommits(request, eachRead === 'grows' ? view : [])
        const all = [...view.flatMap((commit) => commit.writes), ...writes]
        return all.flatMap(([written, value]) => (written === key ? [value] : []))
      },
      write: (key, value) => writes.push([key, value]),
    })
    const keys = writes.map(([key]) => key)
    const overwritten = this.log.filter((commit) => writesTo(commit, keys))
    if (writers === 'first-wins' && overwritten.some((commit) => !view.includes(commit)))
      throw new DefiniteError('conflict')
    const after = this.addDependencies([...overwritten, ...(sees === 'causal' ? view : [])])
    const commit = { writes, atMs: request.nowMs, after }
    if (writes.length > 0) this.log.push(commit)
    if (hasSessions) this.sessions.set(request.process, [...view, commit])
    if (isDirty && writes.length > 0 && this.random.int(0, 4) === 0) throw new DefiniteError('abort')
    return result
  }

  private pickVisibleCommits({ nowMs, isWriter, upToDateKeys = [] }: Request, known: readonly Commit[]) {
    const { sees, misses, writers } = this.behaviour
    if (misses === 'nothing' || (isWriter && writers === 'serial')) return [...this.log]
    const dueMs = nowMs - (misses === 'concurrent' ? LATENCY_MS : LAG_MS)
    const due = this.log.filter(
      (commit) =>
        commit.atMs <= dueMs || known.includes(commit) || writesTo(commit, upToDateKeys) || this.random.int(0, 5) === 0,
    )
    return sees === 'prefix' ? this.log.slice(0, this.log.indexOf(due.at(-1)!) + 1) : this.addDependencies(due)
  }

  private addDependencies(commits: readonly Commit[]): readonly Commit[] {
    const all = new Set(commits)
    for (const commit of this.log.toReversed())
      if (all.has(commit)) for (const earlier of commit.after) all.add(earlier)
    return this.log.filter((commit) => all.has(commit))
  }
}

type Perform = (database: Database, call: Call, process: number, nowMs: number) => unknown

const defineStores = (perform: Perform): StoresByPromise =>
  Object.fromEntries(
    Object.entries(behaviours).map(([promise, behaviour]) => [
      promise,
      (random: Random) => {
        const database = new Database(behaviour, random)
        return toStore((call, process, nowMs) => perform(database, call, process, nowMs))
      },
    ]),
  )

type MicroOperation = readonly [kind: string, key: number, value: unknown]

const performSteps =
  (type: 'lists' | 'registers'): Perform =>
  (database, call, process, nowMs) => {
    const steps = call.value as readonly MicroOperation[]
    const isWriter = steps.some(([kind]) => kind !== 'r')
    const upToDateKeys = steps.flatMap(([kind, key], at) =>
      kind === 'append' && steps.slice(at).some(([f, other]) => f === 'r' && other === key) ? [key] : [],
    )
    return database.transact({ process, nowMs, isWriter, upToDateKeys }, ({ read, write }) =>
      steps.map(([kind, key, value]) => {
        if (kind === 'r') return [kind, key, type === 'lists' ? read(key) : (read(key).at(-1) ?? null)]
        write(key, value)
        return [kind, key, value]
      }),
    )
  }

export const listStores = defineStores(performSteps('lists'))
export const rowStores = defineStores(performSteps('registers'))

const ACCOUNTS = Array.from({ length: 8 }, (_, nth) => `a${nth + 1}`)

const isolatedBanks = defineStores((database, { f, value }, process, nowMs) => {
  const upToDateKeys = f === 'open' ? ACCOUNTS : []
  return database.transact({ process, nowMs, isWriter: f !== 'read', upToDateKeys }, ({ read, write }) => {
    const balanceOf = (account: string) => read(account).at(-1) as number | undefined
    if (f === 'read') {
      const balances = ACCOUNTS.map((account) => [account, balanceOf(account)])
      return Object.fromEntries(balances.filter(([, balance]) => balance !== undefined))
    }
    if (f === 'open') {
      for (const [account, balance] of Object.entries(value as object))
        if (balanceOf(account) === undefined) write(account, balance)
      return value
    }
    const { from, to, amount } = value as { from: string; to: string; amount: number }
    const [source = 0, target] = [balanceOf(from), balanceOf(to)]
    if (source < amount || target === undefined) throw new DefiniteError('too little')
    write(from, source - amount)
    write(to, target + amount)
    return value
  })
})

export const bankStores: StoresByPromise = {
  ...isolatedBanks,
  nothing: () => toStore(({ f, value }) => (f === 'read' ? {} : value)),
}

export const predicateStores = defineStores((database, { f, key, value }, process, nowMs) =>
  database.transact({ process, nowMs, isWriter: f === 'insert' }, ({ read, write }) => {
    const scan = () => [...read(`a${key}`), ...read(`b${key}`)]
    if (f === 'scan') return [scan(), scan()]
    if (scan().length > 0) throw new DefiniteError('there is a row')
    const { table, row } = value as { table: string; row: number }
    write(`${table}${key}`, row)
    return value
  }),
)
