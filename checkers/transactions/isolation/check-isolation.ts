/**
 * Checks a history at one isolation level, and reports which other levels it satisfies. Three searches share the work:
 *
 * 1. `decide/` searches for a commit order. If it finds a strictly serializable one, nothing else is needed.
 * 2. The data type's own search finds invalid reads and cycles of known dependencies, as Elle does.
 * 3. `weak/` decides the levels up to causal consistency in polynomial time.
 *
 * The requested level is decided first. A level is valid only if it is proven, or implied by a proven level.
 */

import type { Checker, CheckerPlugin, IsolationOptions, Verdict } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { withRules } from '../../core/rule.ts'
import { listIsolationRules } from '../../rules/transactions.ts'
import { defineChecker, makeVerdict, type UnknownReason } from '../../shared/define-checker.ts'
import {
  classifyLevels,
  findViolatedLevels,
  isForbiddenAtLevel,
  isolationLevels,
  listImpliedLevels,
  resolveIsolationLevel,
  unsearchedLevels,
} from '../../shared/isolation-lattice.ts'
import { LimitExceededError, type ResourceMeter } from '../../shared/limits.ts'
import { vacuousReason } from './accesses.ts'
import { AnomalyTally } from './anomaly-tally.ts'
import { buildTransactionColumns, countColumnBytes, type TransactionColumns } from './columns.ts'
import { IsolationDecider } from './decide/decider.ts'
import { levelDefinitions, NO_ORDER, REAL_TIME } from './decide/levels.ts'
import { buildCommitOrderProblem } from './decide/read-footprints.ts'
import { describeDuplicateWrites } from './describe.ts'
import { type DataType, validateInitialValues } from './initial.ts'
import { type PredicateScan, readRows } from './scans.ts'
import { checkWithToleratedAnomalies, tolerableAnomalies } from './tolerate.ts'
import { findWeakLevelViolations, weakLevels } from './weak/find.ts'
import { WriterIndex } from './writers.ts'

/** A data type's search for invalid reads and dependency cycles. */
export interface AnomalySearch {
  /** Adds the anomalies to the tally. @throws LimitExceededError */
  readonly find: (transactions: TransactionColumns, tally: AnomalyTally, meter: ResourceMeter) => void
  /**
   * Whether the search infers a version order. Such a search always runs, even if the commit-order search has already
   * proven the requested level.
   */
  readonly knowsVersions: boolean
}

/**
 * The levels that hold if the search for invalid reads and cycles finds nothing, provided that written values are
 * unique.
 */
const CYCLE_LEVELS = ['strong-read-committed', 'cursor-stability']

/**
 * The step budget, about a second's worth, for deciding the levels that the user did not request. Linear-time work is
 * not counted.
 */
const SPARE_STEPS = 60_000_000

/** Creates the checker for one data type (list-append or rw-register) at one isolation level. */
export const createIsolationChecker = (
  type: DataType,
  search: AnomalySearch,
  level: string,
  choice: IsolationOptions,
): Checker =>
  withRules(
    listIsolationRules(level, type === 'list-append'),
    defineChecker(type, (fullHistory, meter) => {
      const check = (history: History, decidesAllLevels: boolean): Verdict => {
        meter.bytes = 0
        return new IsolationCheck(history, type, level, choice, meter).run(search, decidesAllLevels)
      }
      const { tolerate } = choice
      return tolerate === undefined
        ? check(fullHistory, true)
        : checkWithToleratedAnomalies(fullHistory, level, tolerate, check)
    }),
  )

/** Builds the `isolation` field of a plug-in. @param sources the supported sources of version order */
export const definePlugInIsolationLevels = <S extends string>(
  type: DataType,
  sources: readonly S[],
  make: (level: string, chosen: readonly S[], choice: IsolationOptions) => Checker,
): NonNullable<CheckerPlugin['isolation']> => ({
  levels: isolationLevels,
  sources,
  anomalies: tolerableAnomalies,
  at: (name, chosen, choice = {}) => {
    const level = resolveIsolationLevel(name)
    const known = sources.filter((source) => chosen.includes(source))
    return level === undefined ? undefined : make(level, known, validateInitialValues(type, choice))
  },
})

class IsolationCheck {
  private readonly transactions: TransactionColumns
  private readonly scans: readonly PredicateScan[]
  /**
   * One tally for each search, the most precise search first. The verdict shows the first tally that has a violation of
   * the requested level.
   */
  private readonly cycles: AnomalyTally
  private readonly weak = new AnomalyTally()
  private readonly orders = new AnomalyTally()
  /** The levels for which the cycle search or the weak-level search ran to completion. */
  private readonly searched = new Set<string>()
  private decider: IsolationDecider | undefined
  /** Why the cycle search and the weak-level search may miss anomalies, e.g. because a value was written twice. */
  private blindSpot: UnknownReason | undefined
  /** Set if a time or memory limit ended the check. */
  private limitMessage: string | undefined
  private hasCheckedReads = false
  /**
   * Set if the user chose sources of version order, but duplicate writes or predicate reads keep us from applying them.
   */
  private lacksVersions = false
  private spareSteps = SPARE_STEPS

  constructor(
    history: History,
    private readonly type: DataType,
    private readonly requested: string,
    choice: IsolationOptions,
    private readonly meter: ResourceMeter,
  ) {
    // With `tolerate`, describe every anomaly. Each round removes only the described anomalies, so a cap would add
    // rounds.
    this.cycles = new AnomalyTally(choice.tolerate && Number.POSITIVE_INFINITY)
    const rows = type === 'rw-register' ? readRows(history, Object.keys(choice.initials ?? {})) : undefined
    const initials =
      rows?.initials === undefined ? choice : { ...choice, initials: { ...choice.initials, ...rows.initials } }
    this.transactions = buildTransactionColumns(rows?.history ?? history, type, initials, {
      deletes: true,
    })
    this.scans = rows?.scans ?? []
    for (const { index, summary } of rows?.strays ?? [])
      this.cycles.add('garbage-read', () => ({ summary, ops: [index] }))
    meter.bytes += countColumnBytes(this.transactions)
  }

  /** @param decidesAllLevels whether to decide the other isolation levels as well as the requested one */
  run(search: AnomalySearch, decidesAllLevels: boolean): Verdict {
    try {
      // Preparing predicate reads for the commit-order search is expensive, so look for invalid reads and cycles first.
      if (this.scans.length > 0) this.findCycles(search)
      this.prepare()
      const { hasRealTime } = this.transactions.history
      const strongest = hasRealTime ? 'strict-serializable' : 'strong-session-serializable'
      if (this.provesQuickly(strongest)) this.hasCheckedReads = true
      else {
        this.decideRequested(search)
        if (decidesAllLevels) this.decideOthers()
      }
    } catch (error) {
      if (!(error instanceof LimitExceededError)) throw error
      this.limitMessage = error.message
    }
    this.decider?.report(this.types(), this.orders)
    return this.conclude()
  }

  private prepare(): void {
    const { transactions, type, scans, meter } = this
    const writers = new WriterIndex(transactions)
    const reason = describeDuplicateWrites(transactions, writers, type === 'list-append' ? 'append' : 'write')
    if (reason !== undefined) this.blindSpot = { code: 'duplicate-writes', reason }
    else if (scans.length > 0) this.blindSpot = 'the history has predicate reads: expected only reads of single keys'
    if (type === 'list-append' && reason !== undefined) return
    this.decider = new IsolationDecider(buildCommitOrderProblem(transactions, type, scans, writers, meter), meter)
  }

  /** Whether the commit-order search proves the level within its linear-time budget. */
  private provesQuickly(level: string): boolean {
    const { decider } = this
    decider?.decide(level, 'linear')
    return decider?.proven.has(level) === true
  }

  private findCycles(search: AnomalySearch): void {
    const held = this.meter.bytes
    search.find(this.transactions, this.cycles, this.meter)
    this.meter.bytes = held
  }

  private decideRequested(search: AnomalySearch): void {
    const { requested } = this
    const isReplayed = listImpliedLevels(requested).has('snapshot-isolation')
    if (search.knowsVersions || !isReplayed || !this.provesQuickly(requested)) {
      if (this.scans.length === 0) this.findCycles(search)
      this.addSearched(CYCLE_LEVELS)
      this.lacksVersions = search.knowsVersions && this.blindSpot !== undefined
    }
    this.hasCheckedReads = true
    if (weakLevels.has(requested)) this.searchWeak()
    this.decide(requested)
  }

  private decideOthers(): void {
    // For registers, decide the plain levels (e.g. serializable) first. That search also decides their strong-session
    // and strict variants.
    const first = [...levelDefinitions].filter(([, { given }]) => given === NO_ORDER && this.type === 'rw-register')
    for (const [name, { given }] of [...first, ...levelDefinitions])
      if (given !== REAL_TIME || this.transactions.history.hasRealTime) this.decide(name)
    if (!weakLevels.has(this.requested)) this.searchWeak()
  }

  private searchWeak(): void {
    if (this.decider?.proven.has('causal')) return
    this.addSearched(findWeakLevelViolations(this.transactions, this.type, this.requested, this.weak, this.meter))
  }

  private addSearched(names: readonly string[]): void {
    if (this.blindSpot !== undefined) return
    for (const name of names) for (const weaker of listImpliedLevels(name)) this.searched.add(weaker)
  }

  private decide(name: string): void {
    const { decider, requested } = this
    const violated = findViolatedLevels(this.types())
    if (decider === undefined || this.searched.has(name) || violated.has(name)) return
    const before = decider.steps
    decider.decide(name, name === requested ? Number.POSITIVE_INFINITY : this.spareSteps)
    if (name !== requested) this.spareSteps = Math.max(0, this.spareSteps - (decider.steps - before))
  }

  private types(): readonly string[] {
    return [this.cycles, this.weak, this.orders].flatMap(({ found }) => [...found.keys()])
  }

  private isProven(name: string): boolean {
    return this.hasCheckedReads && (this.searched.has(name) || this.decider?.proven.has(name) === true)
  }

  private conclude(): Verdict {
    const { transactions, requested } = this
    const tallies = [this.cycles, this.weak, this.orders]
    const found = new Map(tallies.toReversed().flatMap((tally) => [...tally.found]))
    const { not, alsoNot, strongest, undecided } = classifyLevels(found.keys(), (name) => this.isProven(name))
    const formatLevels = (names: readonly string[]): string => names.join(', ') || 'none'
    const stats = {
      transactions: transactions.size,
      ...Object.fromEntries(found),
      not: formatLevels(not),
      alsoNot: formatLevels(alsoNot),
      strongest: formatLevels(strongest),
      ...(undecided.length === 0 ? {} : { undecided: formatLevels(undecided) }),
    }
    const violations = tallies
      .map(({ anomalies }) => anomalies.filter(({ type }) => isForbiddenAtLevel(requested, type)))
      .find((anomalies) => anomalies.length > 0)
    const unknownReason = this.isProven(requested) && !this.lacksVersions ? undefined : this.describeDoubt(requested)
    const vacuous = this.scans.length === 0 ? vacuousReason(transactions) : undefined
    return makeVerdict(violations ?? [], [unknownReason], stats, vacuous)
  }

  private describeDoubt(level: string): UnknownReason {
    const { limitMessage, blindSpot, decider } = this
    if (limitMessage !== undefined) return limitMessage
    if (unsearchedLevels.has(level))
      return `${unsearchedLevels.get(level)}, which breaks ${level}, is not searched for, and every stronger level is broken`
    if (this.cycles.of('internal') > 0 && levelDefinitions.has(level))
      return `a read contradicts its own transaction (internal), which the definition of ${level} does not cover`
    if (blindSpot === undefined) return `no order that proves ${level} explains all reads`
    if (decider === undefined || this.lacksVersions) return blindSpot
    const more = `without that, ${level} is proven only where a stronger level holds`
    return typeof blindSpot === 'string'
      ? `${blindSpot}; ${more}`
      : { ...blindSpot, reason: `${blindSpot.reason}; ${more}` }
  }
}
