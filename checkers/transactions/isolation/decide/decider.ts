/** Decides levels one at a time, and remembers what each search implies for the other levels. */
import { findViolatedLevels, listImpliedLevels } from '../../../shared/isolation-lattice.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import type { AnomalyTally } from '../anomaly-tally.ts'
import { anomalyType, explainRefutation, type Refutation } from './explain.ts'
import { restrictFootprints, type TransactionFootprints } from './footprints.ts'
import { EventNumbering, type LevelDefinition, levelDefinitions, NO_ORDER, readsLatest } from './levels.ts'
import type { CommitOrderProblem } from './read-footprints.ts'
import { isValidCommitOrder } from './replay.ts'
import { type SearchResult, searchCommitOrder } from './search.ts'

export class IsolationDecider {
  /** The levels proven to hold: each level with a valid commit order, and all weaker levels. */
  readonly proven = new Set<string>()
  /** The steps that all searches have taken. */
  steps = 0
  /** The levels for which no valid commit order exists. */
  private refuted: ReadonlySet<string> = new Set()
  private unreported: Refutation[] = []

  constructor(
    readonly problem: CommitOrderProblem,
    private readonly meter: ResourceMeter,
  ) {}

  /**
   * Searches for a commit order, unless the level is already decided or is not in `levels`.
   * @param steps see `searchCommitOrder`
   * @throws LimitExceededError
   */
  decide(name: string, steps: number | 'linear'): void {
    const declared = levelDefinitions.get(name)
    if (declared === undefined || this.proven.has(name) || this.refuted.has(name)) return
    if (declared.allowsPhantoms && this.problem.scans.length > 0) {
      // A level that allows phantoms still forbids predicate reads of uncommitted data.
      this.decide('read-committed', steps)
      if (!this.proven.has('read-committed')) return
    }
    const level = this.normalize(declared)
    const findings: SearchResult = { cores: new Map(), steps: 0 }
    try {
      searchCommitOrder(this.footprintsFor(level), level, steps, this.meter, findings)
    } finally {
      this.steps += findings.steps
      for (const [given, core] of findings.cores) this.addRefutation({ ...level, given }, core)
    }
    if (findings.order === undefined) return
    // Only read committed allows a read that contradicts its own transaction.
    if (this.problem.ignored.size > 0 && level.view !== 'committed') return
    const found = { ...level, given: findings.order.given }
    if (!this.verifies(found, findings.order.moments)) return
    for (const [other, one] of levelDefinitions) {
      const isKept = one.view === found.view && one.given <= found.given
      if (isKept && (!found.allowsPhantoms || this.normalize(one).allowsPhantoms))
        for (const weaker of listImpliedLevels(other)) this.proven.add(weaker)
    }
  }

  /**
   * Adds an anomaly for each refuted level, unless a known anomaly already shows that the level is violated. Never
   * throws LimitExceededError.
   * @param known the types of the anomalies in other tallies
   */
  report(known: readonly string[], tally: AnomalyTally): void {
    const strength = ({ level }: Refutation): number => -findViolatedLevels([anomalyType(level)]).size
    for (const refutation of this.unreported.toSorted((a, b) => strength(a) - strength(b))) {
      const broken = findViolatedLevels([...known, ...tally.found.keys()])
      if ([...findViolatedLevels([anomalyType(refutation.level)])].every((name) => broken.has(name))) continue
      const { type, ...anomaly } = explainRefutation(this.problem, refutation, this.meter)
      tally.add(type, () => anomaly)
    }
    this.unreported = []
  }

  /**
   * If the history has no predicate reads, phantoms cannot occur. One search then decides both serializable and
   * repeatable read.
   */
  private normalize(level: LevelDefinition): LevelDefinition {
    return this.problem.scans.length === 0 ? { ...level, allowsPhantoms: true } : level
  }

  private footprintsFor(level: LevelDefinition): TransactionFootprints {
    const { footprints, scans } = this.problem
    if (scans.length === 0 || !level.allowsPhantoms) return footprints
    return restrictFootprints(footprints, [...footprints.original.keys()], level)
  }

  private addRefutation(level: LevelDefinition, core: readonly number[]): void {
    // Prefix and parallel snapshot isolation have no session or real-time variant. A contradiction that relies on one
    // of those orders therefore violates no level.
    if (level.given !== NO_ORDER && (level.view === 'prefix' || level.view === 'parallel')) return
    this.unreported.push({ level, core })
    this.refuted = new Set([...this.refuted, ...findViolatedLevels([anomalyType(level)])])
  }

  /**
   * Double-checks a commit order by replaying it. Read committed and parallel snapshot isolation cannot be replayed, so
   * their orders are accepted unchecked.
   */
  private verifies(level: LevelDefinition, order: Int32Array): boolean {
    if (!readsLatest(level.view)) return true
    const { original } = this.problem.footprints
    const moments = new EventNumbering(level.view)
    const events = new Int32Array(original.length * 2)
    let count = 0
    for (let at = 0; at < order.length; at++) {
      const one = moments.transaction(order[at]!)
      if (order[at] === moments.begin(one)) events[count++] = original[one]!
      if (order[at] === moments.commit(one)) events[count++] = ~original[one]!
    }
    return isValidCommitOrder(this.problem, level, events, this.meter)
  }
}
