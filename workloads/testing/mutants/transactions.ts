/**
 * For tests: databases with a mutant for each rule of isolation. Most mutants are races between overlapping
 * transactions.
 */
import { type BankCall, DefiniteError, type MultiRegisterCall, type PredicateCall } from '../../../harness/index.ts'
import type { TransactionCall } from '../../../harness/run/generators/index.ts'
import { every, lazyMap, NEVER_WRITTEN_VALUE, type Store, type World, withFailures } from './store.ts'

type Step = readonly [kind: string, key: unknown, value: unknown]

interface Transaction {
  /** Its position in the order in which transactions began. */
  readonly number: number
  readonly steps: readonly Step[]
  readonly by: number
}

interface Version {
  readonly value: unknown
  readonly writer: Transaction
}

/** How many transactions a replica lags behind. */
const LAG = 20
/** How long the mutants with a race stay between two steps. */
const RACE_MS = 10

const listWrites = (steps: readonly Step[]): readonly Step[] => steps.filter(([kind]) => kind !== 'r')

class Database {
  private readonly versionsOf = lazyMap<Version[]>(() => [])
  /** The last transaction of each client that wrote. */
  private readonly lastWrites = new Map<number, number>()
  private readonly log: Transaction[] = []
  /** For a pair of keys: the later of two independent writers. A reader has seen it without the earlier one. */
  private readonly forks = new Map<string, Transaction>()
  private hidden: readonly Transaction[] = []
  private count = 0

  constructor(
    private readonly world: World,
    private readonly bug: string | undefined,
    private readonly hasLists: boolean,
  ) {}

  async run(steps: readonly Step[], by: number): Promise<readonly Step[]> {
    const { bug, world } = this
    const transaction = { number: ++this.count, steps, by }
    const writes = listWrites(steps)
    const commit = (some: readonly Step[]): void => {
      for (const [, key, value] of some) this.versionsOf(key).push({ value, writer: transaction })
    }
    // These two mutants publish their writes first, and let others run before they read.
    const isEager = bug === 'circular-flow' || bug === 'write-order'
    for (const write of isEager ? writes : []) {
      commit([write])
      await world.sleep(RACE_MS)
    }
    this.hidden = bug === 'long-fork' && writes.length === 0 ? this.fork(steps) : []
    const results = steps.map(
      (step, nth): Step => (step[0] === 'r' ? ['r', step[1], this.read(transaction, nth)] : step),
    )
    if (writes.length === 0 || isEager) return results
    if (bug === 'lost-update' || bug === 'write-skew') await world.sleep(RACE_MS)
    commit(writes)
    this.lastWrites.set(by, transaction.number)
    this.log.push(transaction)
    return results
  }

  private read(reader: Transaction, nth: number): unknown {
    const key = reader.steps[nth]![1]
    const others = this.versionsOf(key).filter(({ writer }) => writer !== reader)
    const seen = listWrites(reader.steps).length > 0 ? others : this.distort(others, reader, key)
    const own = this.bug === 'internal' ? [] : listWrites(reader.steps.slice(0, nth)).filter((step) => step[1] === key)
    const values = [...seen.map(({ value }) => value), ...own.map(([, , value]) => value)]
    if (this.bug === 'phantom' && values.length > 0) values[0] = NEVER_WRITTEN_VALUE
    return this.hasLists ? values : (values.at(-1) ?? null)
  }

  /** The versions that a mutant shows to a transaction that only reads. */
  private distort(versions: readonly Version[], reader: Transaction, key: unknown): readonly Version[] {
    const upTo = (last: number) => versions.filter(({ writer }) => writer.number <= last)
    const isFirstKey = key === reader.steps[0]![1]
    switch (this.bug) {
      case 'lost-write':
        return []
      case 'real-time':
        return upTo(this.lastWrites.get(reader.by) ?? 0)
      case 'session-order':
        return reader.number % 2 === 0 ? upTo(reader.number - LAG) : versions
      case 'intermediate-read':
        return versions.slice(
          0,
          versions.findLastIndex(({ writer }, at) => writer === versions[at + 1]?.writer) + 1 || undefined,
        )
      case 'vanishing-transaction':
        return isFirstKey ? versions : upTo(reader.number - LAG)
      case 'read-skew':
        return isFirstKey ? upTo(reader.number - LAG) : versions
      case 'long-fork':
        return versions.filter(({ writer }) => !this.hidden.includes(writer))
      default:
        return versions
    }
  }

  /**
   * Chooses the transactions to hide from a reader: the earlier of two independent writers, and from the next reader
   * the later.
   */
  private fork(reads: readonly Step[]): readonly Transaction[] {
    const keys = [...new Set(reads.map(([, key]) => key))].slice(0, 2).sort()
    const known = this.forks.get(keys.join())
    this.forks.delete(keys.join())
    if (known !== undefined) return this.listDependents(known)
    const writers = keys.flatMap((key) => this.versionsOf(key).at(-1)?.writer ?? [])
    const [earlier, later] = writers.toSorted((a, b) => a.number - b.number)
    const hidden = later === undefined ? [] : this.listDependents(earlier!)
    if (later === undefined || hidden.includes(later)) return []
    this.forks.set(keys.join(), later)
    return hidden
  }

  /** A transaction, and the later ones that read or overwrote its writes, directly or not. */
  private listDependents(first: Transaction): readonly Transaction[] {
    const keys = new Set<unknown>()
    return this.log.slice(this.log.indexOf(first)).filter((one) => {
      if (one !== first && !one.steps.some(([, key]) => keys.has(key))) return false
      for (const [, key] of listWrites(one.steps)) keys.add(key)
      return true
    })
  }
}

const defineDatabase =
  (hasLists: boolean): Store<TransactionCall<Step>> =>
  (world, bug) => {
    const database = new Database(world, bug, hasLists)
    const isUpdate = ({ value }: TransactionCall<Step>) => value.some(([kind]) => kind !== 'r')
    return withFailures(isUpdate, bug === 'aborted-read', ({ value }, { id }) => database.run(value, id))
  }

export const lists = defineDatabase(true)
export const rows = defineDatabase(false)

export const registerGroups: Store<MultiRegisterCall> = (world, bug) => {
  const groupOf = lazyMap(() => new Map<string, number | null>())
  return async ({ key, value }) => {
    const group = groupOf(key)
    const results: Step[] = []
    for (const [kind, name, written] of value) {
      if (kind === 'w') group.set(name, written)
      results.push([
        kind,
        name,
        kind === 'w' ? written : (group.get(name) ?? (bug === 'wrong-result' ? NEVER_WRITTEN_VALUE : null)),
      ])
      if (kind === 'w' && bug === 'linearizable') await world.sleep()
    }
    return results
  }
}

export const banks: Store<BankCall> = (world, bug) => {
  const balances: Record<string, number> = {}
  const isTurn = every(2)
  return async ({ f, value }) => {
    if (f === 'read') {
      const { a1: _, ...others } = balances
      if (bug === 'missing-account') return others
      return { ...balances, ...(bug === 'unexpected-key' && { stranger: 0 }) }
    }
    if (f === 'open') return void Object.assign(balances, { ...value, ...balances })
    const { from, to, amount } = value
    if (!(balances[from]! >= amount) && bug !== 'negative-value') throw new DefiniteError('too little')
    if (bug === 'wrong-balance' && isTurn()) return value
    balances[from]! -= amount
    if (bug === 'wrong-total') await world.sleep()
    balances[to]! += amount
    return value
  }
}

export const predicates: Store<PredicateCall> = (world, bug) => {
  const rowsOf = lazyMap<number[]>(() => [])
  const isTurn = every(7)
  return async ({ f, key, value }) => {
    const before = [...rowsOf(key)]
    if (bug === (f === 'scan' ? 'phantom' : 'write-skew')) await world.sleep()
    if (f === 'scan') return [before, [...rowsOf(key)]]
    if (before.length > 0) throw new DefiniteError('there is a row')
    const isAborted = isTurn()
    if (!isAborted || bug === 'aborted-read') rowsOf(key).push(value.row)
    if (isAborted) throw new DefiniteError('busy')
    return value
  }
}
