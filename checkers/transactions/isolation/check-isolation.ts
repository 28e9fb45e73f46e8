/**
 * Checks transactions at an isolation level, and says where the history stands among all levels. Three searches share
 * the work:
 *
 * 1. `decide/` searches for an order of commits. If it finds a strictly serializable one, nothing else is needed.
 * 2. The data type's own search finds wrong reads and cycles of certain dependencies, as Elle does.
 * 3. `weak/` decides the levels up to causal consistency in polynomial time.
 *
 * The level that was asked for is decided first. A level is valid only if it is proven, or implied by one that is.
 */
import type { Checker, CheckerPlugin, IsolationChoice, Verdict } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { type Doubt, defineChecker, makeVerdict } from '../../shared/define-checker.ts'
import {
  anomalyTypes,
  impossible,
  isolationLevels,
  levelNamed,
  standing,
  unsearched,
  weakerThan,
} from '../../shared/isolation-lattice.ts'
import { type Meter, OutOfLimits } from '../../shared/limits.ts'
import { unread } from './accesses.ts'
import { Tally } from './anomaly-tally.ts'
import { bytesOf, type Transactions, transactionsOf } from './columns.ts'
import { Decider } from './decide/decider.ts'
import { levels, NO_ORDER, REAL_TIME } from './decide/levels.ts'
import { readProblem } from './decide/read-footprints.ts'
import { describeDuplicateWrites } from './describe.ts'
import { checked, type DataType } from './initial.ts'
import { readRows, type Scan } from './scans.ts'
import { findWeak, weakLevels } from './weak/find.ts'
import { Writers } from './writers.ts'

/** The search for the wrong reads and the cycles of a data type. */
export interface Search {
  /** Puts them into the tally. @throws OutOfLimits */
  readonly find: (transactions: Transactions, tally: Tally, meter: Meter) => void
  /** Whether it knows the order of versions, and so is worth running where the level is proven already. */
  readonly knowsVersions: boolean
}

/** The levels that the search for wrong reads and cycles decides, if values are unique. */
const CYCLE_LEVELS = ['strong-read-committed', 'cursor-stability']

/** A search ignores the reads that show these anomalies. So where the user tolerates them, it still proves the level. */
const WRONG_READS = ['G1a', 'G1b', 'garbage-read', 'future-read', 'internal']

/** The steps that the levels share which nobody asked for: for each micro-operation, and at least. About a second. */
const SPARE_STEPS = 2000
const LEAST_SPARE_STEPS = 60_000_000

/** The checker of a data type at a level of the lattice. */
export const isolation = (
  type: DataType,
  search: Search,
  level: string,
  choice: IsolationChoice,
): Checker =>
  defineChecker(type, (history, meter) =>
    new Check(history, type, level, choice, meter).run(search),
  )

/** How a plug-in offers its levels. @param sources from what it may infer the order of versions */
export const isolationAt = <S extends string>(
  type: DataType,
  sources: readonly S[],
  make: (level: string, chosen: readonly S[], choice: IsolationChoice) => Checker,
): NonNullable<CheckerPlugin['isolation']> => ({
  levels: isolationLevels,
  sources,
  anomalies: anomalyTypes,
  at: (name, chosen, choice = {}) => {
    const level = levelNamed(name)
    const known = sources.filter((source) => chosen.includes(source))
    return level === undefined ? undefined : make(level, known, checked(type, choice))
  },
})

class Check {
  private readonly transactions: Transactions
  private readonly scans: readonly Scan[]
  /** What the three searches have found, the most precise first. */
  private readonly cycles = new Tally()
  private readonly weak = new Tally()
  private readonly orders = new Tally()
  /** The levels whose anomalies the searches 2 and 3 have looked for to the end. */
  private readonly searched = new Set<string>()
  private decider: Decider | undefined
  /** Why the searches 2 and 3 may miss anomalies. */
  private blindSpot: Doubt | undefined
  /** Why the limits ended the check. */
  private ended: string | undefined
  private hasJudgedReads = false
  private spareSteps: number

  constructor(
    history: History,
    private readonly type: DataType,
    private readonly asked: string,
    private readonly choice: IsolationChoice,
    private readonly meter: Meter,
  ) {
    const rows = type === 'rw-register' ? readRows(history) : undefined
    const initials =
      rows?.initials === undefined
        ? choice
        : { ...choice, initials: { ...choice.initials, ...rows.initials } }
    this.transactions = transactionsOf(rows?.history ?? history, type, initials, { deletes: true })
    this.scans = rows?.scans ?? []
    for (const { index, summary } of rows?.strays ?? [])
      this.cycles.add('garbage-read', () => ({ summary, ops: [index] }))
    this.spareSteps = Math.max(LEAST_SPARE_STEPS, this.transactions.owner.length * SPARE_STEPS)
    meter.hold(bytesOf(this.transactions))
  }

  run(search: Search): Verdict {
    try {
      this.prepare()
      const { hasRealTime } = this.transactions.history
      const strongest = hasRealTime ? 'strict-serializable' : 'strong-session-serializable'
      if (this.provesQuickly(strongest)) this.hasJudgedReads = true
      else this.searchAll(search)
    } catch (error) {
      if (!(error instanceof OutOfLimits)) throw error
      this.ended = error.message
    }
    this.report()
    return this.conclude()
  }

  private prepare(): void {
    const { transactions, type, scans, meter } = this
    const writers = new Writers(transactions)
    const reason = describeDuplicateWrites(
      transactions,
      writers,
      type === 'list-append' ? 'append' : 'write',
    )
    if (reason !== undefined) this.blindSpot = { code: 'duplicate-writes', reason }
    else if (scans.length > 0)
      this.blindSpot = 'the history has predicate reads: expected only reads of single keys'
    if (type === 'list-append' && reason !== undefined) return
    this.decider = new Decider(readProblem(transactions, type, scans, writers, meter), meter)
  }

  /** Whether a search of linear time finds an order that explains every read. */
  private provesQuickly(level: string): boolean {
    const { decider } = this
    decider?.decide(level, 0)
    return decider?.proven.has(level) === true && decider.problem.ignored.size === 0
  }

  private searchAll(search: Search): void {
    const { transactions, meter, asked } = this
    const held = meter.bytes
    const isReplayed = weakerThan(asked).has('snapshot-isolation')
    if (search.knowsVersions || !isReplayed || !this.provesQuickly(asked)) {
      search.find(transactions, this.cycles, meter)
      meter.bytes = held
      this.addSearched(CYCLE_LEVELS)
    }
    this.hasJudgedReads = true
    const isWeak = weakLevels.has(asked)
    if (isWeak) this.searchWeak()
    this.decide(asked)
    // For registers, the search without a given order decides the levels with one as well.
    const first = [...levels].filter(
      ([, { given }]) => given === NO_ORDER && this.type === 'rw-register',
    )
    for (const [name, { given }] of [...first, ...levels])
      if (given !== REAL_TIME || transactions.history.hasRealTime) this.decide(name)
    if (!isWeak) this.searchWeak()
  }

  private searchWeak(): void {
    if (this.decider?.proven.has('causal')) return
    this.addSearched(findWeak(this.transactions, this.type, this.asked, this.weak, this.meter))
  }

  private addSearched(names: readonly string[]): void {
    if (this.blindSpot !== undefined) return
    for (const name of names) for (const weaker of weakerThan(name)) this.searched.add(weaker)
  }

  private decide(name: string): void {
    const { decider, asked, choice } = this
    if (decider === undefined || this.searched.has(name) || this.broken().has(name)) return
    // The name of an anomaly tells whether it is tolerated.
    if (choice.tolerate !== undefined) this.report()
    const isViolated =
      impossible(this.types().filter((type) => !this.isTolerated(type))).has(asked) ||
      (choice.tolerate === undefined && decider.isRefuted(asked))
    const isNeeded = !isViolated && this.required().includes(name)
    const before = decider.steps
    decider.decide(name, isNeeded ? Number.POSITIVE_INFINITY : this.spareSteps)
    if (!isNeeded) this.spareSteps = Math.max(0, this.spareSteps - (decider.steps - before))
  }

  private report(): void {
    const known = this.types().filter((type) => !this.isIgnored(type))
    this.decider?.report(known, this.orders)
  }

  private types(): readonly string[] {
    return [this.cycles, this.weak, this.orders].flatMap(({ found }) => [...found.keys()])
  }

  /** A name also covers the variants that need the order of processes or real time. */
  private isTolerated(type: string): boolean {
    const general = [
      type,
      type.replace('-realtime', '-process'),
      type.replace(/-(process|realtime)$/, ''),
    ]
    return this.choice.tolerate?.some((name) => general.includes(name)) ?? false
  }

  private isIgnored(type: string): boolean {
    return WRONG_READS.includes(type) && this.isTolerated(type)
  }

  private broken(): ReadonlySet<string> {
    return impossible(this.types().filter((type) => !this.isIgnored(type)))
  }

  /** What must be proven: the level, or, if a tolerated anomaly breaks it, every weaker level that still can hold. */
  private required(): readonly string[] {
    const broken = this.broken()
    if (!broken.has(this.asked)) return [this.asked]
    return [...weakerThan(this.asked)].filter((name) => !broken.has(name) && !unsearched.has(name))
  }

  private isProven(name: string): boolean {
    return (
      this.hasJudgedReads && (this.searched.has(name) || this.decider?.proven.has(name) === true)
    )
  }

  private conclude(): Verdict {
    const { transactions, asked } = this
    const tallies = [this.cycles, this.weak, this.orders]
    const found = new Map(tallies.toReversed().flatMap((tally) => [...tally.found]))
    const { not, alsoNot, strongest, undecided } = standing(found.keys(), (name) =>
      this.isProven(name),
    )
    const words = (names: readonly string[]): string => names.join(', ') || 'none'
    const stats = {
      transactions: transactions.size,
      ...Object.fromEntries(found),
      not: words(not),
      alsoNot: words(alsoNot),
      strongest: words(strongest),
      ...(undecided.length === 0 ? {} : { undecided: words(undecided) }),
    }
    const against = tallies
      .map(({ anomalies }) =>
        anomalies.filter(({ type }) => impossible([type]).has(asked) && !this.isTolerated(type)),
      )
      .find((anomalies) => anomalies.length > 0)
    const open = this.required().find((name) => !this.isProven(name))
    const doubt = open === undefined ? undefined : this.describeDoubt(open)
    const vacuous = this.scans.length === 0 ? unread(transactions) : undefined
    const notes = [...found]
      .filter(([type]) => this.isTolerated(type))
      .map(
        ([type, count]) =>
          `${type} is tolerated, and was found ${count === 1 ? 'once' : `${count} times`}`,
      )
    const verdict = makeVerdict(against ?? [], [doubt], stats, vacuous)
    return notes.length === 0 ? verdict : { ...verdict, notes }
  }

  private describeDoubt(level: string): Doubt {
    const { ended, blindSpot, decider } = this
    if (ended !== undefined) return ended
    if (unsearched.has(level))
      return `${unsearched.get(level)}, which breaks ${level}, is not searched for, and every stronger level is broken`
    if (blindSpot === undefined) return `no order that proves ${level} explains all reads`
    if (decider === undefined) return blindSpot
    const more = `without that, ${level} is proven only where a stronger level holds`
    return typeof blindSpot === 'string'
      ? `${blindSpot}; ${more}`
      : { ...blindSpot, reason: `${blindSpot.reason}; ${more}` }
  }
}
