/**
 * Generates test histories of a few transactions on one to three lists or registers, by simulating a database at a
 * random isolation level. Transactions overlap; some fail and some are indeterminate. A few read results are then
 * corrupted.
 */
import * as fc from 'fast-check'
import { type EventInput, History } from '../core/history/history.ts'
import type { DataType } from '../transactions/isolation/initial.ts'

type Step = readonly [f: string, key: string, value: unknown]

/**
 * Which committed transactions a read sees:
 * - `serial`: all of them, and each transaction runs atomically;
 * - `guarded`: a snapshot from the start of the transaction, and write-write conflicts abort;
 * - `snapshot`: the same snapshot, but lost updates are possible;
 * - `committed`: all that committed before the read;
 * - `old`: a snapshot that may be stale;
 * - `part`: a random subset, fixed for the transaction;
 * - `loose`: a random subset for each read.
 */
const isolations = ['serial', 'guarded', 'snapshot', 'committed', 'old', 'part', 'loose'] as const
type Isolation = (typeof isolations)[number]

interface PlannedTransaction {
  readonly thread: number
  readonly steps: readonly {
    readonly write: boolean
    readonly key: number
    readonly pick: number
  }[]
  /** The outcome: 0–13 ok, 14–15 fail, 16–17 indeterminate but committed, 18–19 indeterminate and not committed. */
  readonly fate: number
  readonly pick: number
}

/** Random histories of at most `maxTransactions` transactions, each with one to four micro-operations. */
export const transactionalHistories = (type: DataType, maxTransactions: number): fc.Arbitrary<History> =>
  fc
    .record({
      isolation: fc.constantFrom(...isolations, 'part' as const, 'loose' as const),
      plans: fc.array(
        fc.record({
          thread: fc.nat(2),
          steps: fc.array(fc.record({ write: fc.boolean(), key: fc.nat(5), pick: fc.nat(63) }), {
            minLength: 1,
            maxLength: 4,
          }),
          fate: fc.nat(19),
          pick: fc.nat(63),
        }),
        { minLength: Math.min(3, maxTransactions), maxLength: maxTransactions },
      ),
      turns: fc.array(fc.nat(2), { maxLength: maxTransactions * 5 }),
      wrong: fc.nat(9),
      isSeparated: fc.boolean(),
    })
    .map(({ isolation, plans, turns, wrong, isSeparated }) =>
      toPrintableHistory(
        new Database(type, isolation, wrong).run(isSeparated ? plans.map(separateReadsFromWrites) : plans, turns),
      ),
    )

/** Makes a transaction read-only or write-only, so that no write depends on a read. */
const separateReadsFromWrites = (plan: PlannedTransaction): PlannedTransaction => {
  const { write } = plan.steps[0]!
  return { ...plan, steps: plan.steps.map((step) => ({ ...step, write })) }
}

/** Builds a history that fast-check prints event by event when a property fails. */
const toPrintableHistory = (events: readonly EventInput[]): History =>
  Object.assign(History.from(events), {
    [fc.toStringMethod]: () =>
      events.map(({ process, type, value }) => `\n${process} ${type} ${JSON.stringify(value)}`).join(''),
  })

interface Running {
  readonly plan: PlannedTransaction
  readonly process: number
  /** How many transactions had committed when this transaction began. */
  readonly snapshot: number
  readonly done: Step[]
}

/** Keeps a log of the committed transactions, and computes each version of a key from a prefix of that log. */
class Database {
  private readonly log: (readonly Step[])[] = []
  private readonly events: EventInput[] = []
  private readonly running = new Map<number, Running>()
  private readonly processes = [0, 1, 2]
  private nextValue = 1

  constructor(
    private readonly type: DataType,
    private readonly isolation: Isolation,
    private readonly wrong: number,
  ) {}

  /**
   * Runs the transactions. Each entry of `turns` names a thread, which begins a transaction, runs its next step, or
   * commits.
   */
  run(plans: readonly PlannedTransaction[], turns: readonly number[]): EventInput[] {
    const left = [0, 1, 2].map((thread) => plans.filter((plan) => plan.thread === thread))
    const steps = plans.reduce((sum, plan) => sum + plan.steps.length + 2, 0)
    const all = [...turns, ...[0, 1, 2].flatMap((one) => new Array<number>(steps).fill(one))]
    for (const thread of all) {
      const running = this.running.get(thread)
      if (running !== undefined) this.advance(thread, running)
      else if (left[thread]!.length > 0) this.begin(thread, left[thread]!.shift()!)
    }
    return this.events
  }

  private begin(thread: number, plan: PlannedTransaction): void {
    const process = this.processes[thread]!
    const planned = {
      ...plan,
      steps: plan.steps.map((step) => (step.write ? { ...step, pick: this.nextValue++ } : step)),
    }
    const value = planned.steps.map(({ write, key, pick }): Step => {
      return write ? [this.written, pickKey(key), pick] : ['r', pickKey(key), null]
    })
    this.events.push({ process, type: 'invoke', f: 'txn', value })
    this.running.set(thread, { plan: planned, process, snapshot: this.log.length, done: [] })
  }

  private get written(): string {
    return this.type === 'list-append' ? 'append' : 'w'
  }

  private advance(thread: number, running: Running): void {
    const { plan, done } = running
    const next = plan.steps[done.length]
    if (next === undefined || this.isolation === 'serial') {
      while (done.length < plan.steps.length) this.step(running)
      this.end(thread, running)
    } else this.step(running)
  }

  private step({ plan, snapshot, done }: Running): void {
    const { write, key, pick } = plan.steps[done.length]!
    const name = pickKey(key)
    if (write) done.push([this.written, name, pick])
    else {
      const sees = (at: number): boolean => this.sees(at, snapshot, plan.pick, pick)
      done.push(['r', name, this.read(name, sees, done)])
    }
  }

  /** Whether a read sees the committed transaction at index `at` of the log, under the simulated isolation level. */
  private sees(at: number, snapshot: number, some: number, pick: number): boolean {
    switch (this.isolation) {
      case 'serial':
      case 'committed':
        return true
      case 'snapshot':
      case 'guarded':
        return at < snapshot
      case 'old':
        return at < some % (snapshot + 1)
      case 'part':
        return ((some >> at) & 1) === 1
      case 'loose':
        return ((pick >> at) & 1) === 1
    }
  }

  /** Returns the version that the last visible writer installed, with the transaction's own writes applied on top. */
  private read(key: string, sees: (at: number) => boolean, own: readonly Step[]): unknown {
    const wrote = ([f, other]: Step): boolean => f !== 'r' && other === key
    const last = this.log.findLastIndex((steps, at) => sees(at) && steps.some(wrote))
    const steps = [...this.log.slice(0, last + 1).flat(), ...own].filter(wrote)
    const values = steps.map(([, , value]) => value)
    return this.type === 'list-append' ? values : (values.at(-1) ?? null)
  }

  private end(thread: number, { plan, process, snapshot, done }: Running): void {
    this.running.delete(thread)
    const conflict = this.log
      .slice(snapshot)
      .flat()
      .some(([f, key]) => f !== 'r' && done.some((step) => step[0] !== 'r' && step[1] === key))
    const { fate } = plan
    const fails = fate === 14 || fate === 15 || (this.isolation === 'guarded' && conflict)
    if (!fails && fate < 18) this.log.push(done)
    const asked = done.map(([f, key, value]): Step => [f, key, f === 'r' ? null : value])
    if (!fails && fate >= 16) this.processes[thread]! += 3
    const type = fails ? 'fail' : fate >= 16 ? 'info' : 'ok'
    const value = type === 'ok' ? done.map((step, at) => this.maybeCorrupt(step, plan.pick + at)) : asked
    this.events.push({ process, type, f: 'txn', value })
  }

  /** Occasionally corrupts the result of a read. */
  private maybeCorrupt(step: Step, pick: number): Step {
    const [f, key, value] = step
    if (f !== 'r' || this.wrong > 2 || pick % 4 !== this.wrong) return step
    if (!Array.isArray(value)) return [f, key, pick % this.nextValue === 0 ? null : pick % this.nextValue]
    if (pick % 3 === 0) return [f, key, value.slice(0, -1)]
    return [f, key, pick % 3 === 1 ? value.toReversed() : [...value, 1 + (pick % this.nextValue)]]
  }
}

/** Maps a random number from 0 to 5 to a key. The choice is skewed towards x, so that transactions often conflict. */
const pickKey = (key: number): string => ['x', 'x', 'x', 'y', 'y', 'z'][key]!
