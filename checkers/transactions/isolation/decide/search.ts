/**
 * Searches for a commit order that explains all reads. The problem is NP-complete (Papadimitriou 1979), but real
 * histories are easy instances, because most transactions commit in real-time order.
 *
 * `known-edges.ts` builds a graph of the known orderings. `sweep.ts` replays its topological order and turns the first
 * violation into a clause. `solver.ts` adds edges to satisfy the clause. This repeats until the replay succeeds or the
 * clauses contradict each other.
 *
 * For registers, the search first assumes real-time and session order, even if the level does not require them. After a
 * contradiction, it drops the assumption only for the transactions involved, and continues. One search thus decides up
 * to three levels. If it takes more than linear time, it restarts and runs `prune.ts` first.
 *
 * Example: three processes run w(x, 1), w(x, 2) and r(x) = 1, one after another. Real time gives a contradiction, which
 * refutes strict serializability. Without it, w(x, 1), r(x), w(x, 2) is a valid order, so the history is serializable.
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import type { ResourceMeter } from '../../../shared/limits.ts'
import { SearchBudget } from './budget.ts'
import type { TransactionFootprints } from './footprints.ts'
import { buildGraph } from './known-edges.ts'
import {
  EventNumbering,
  type LevelDefinition,
  NO_ORDER,
  REAL_TIME,
  type RequiredOrder,
  readsLatest,
  SESSION,
} from './levels.ts'
import { INFERRED, type OrderedGraph, REAL_TIME_EDGE, SESSION_EDGE } from './ordered-graph.ts'
import { ConstraintPruner } from './prune.ts'
import { type Clause, ClauseLearningSolver } from './solver.ts'
import { OrderReplayer } from './sweep.ts'

/** The budget of the first attempt, in steps per read, write and transaction. */
const LINEAR_STEPS = 100
/** The minimum budget of the first attempt, in the same unit. Most successful searches need no more. */
const MIN_LINEAR_STEPS = 15
/** The budget for trying a stronger level than the requested one, in steps per read, write and transaction. */
const STRONGER_LEVEL_STEPS = 10_000

/** The result of a search. If it has neither an order nor a core for the level, the search ran out of steps. */
export interface SearchResult {
  /**
   * A valid order of all begins and commits, if one was found. `given` tells whether it also respects session or
   * real-time order.
   */
  order?: { readonly moments: Int32Array; readonly given: RequiredOrder }
  /**
   * Unsatisfiable cores: sets of transactions that have no valid order. The map key is the order that was assumed
   * (none, session or real time). The cores are not minimal.
   */
  readonly cores: Map<RequiredOrder, readonly number[]>
  /** The steps that all attempts have taken. */
  steps: number
}

/**
 * Searches for a commit order that satisfies the level, or for a set of transactions that has none.
 * @param steps the budget beyond linear time, or `linear` to run only the first attempt
 * @param findings receives results as soon as they are found, so that they survive a timeout
 * @throws LimitExceededError
 */
export const searchCommitOrder = (
  footprints: TransactionFootprints,
  level: LevelDefinition,
  steps: number | 'linear',
  meter: ResourceMeter,
  findings: SearchResult = { cores: new Map(), steps: 0 },
): SearchResult => {
  const length = footprints.size + footprints.key.length + footprints.source.length
  const isRefuted = (given: RequiredOrder): boolean => [...findings.cores.keys()].some((refuted) => refuted <= given)
  const attempt = (required: RequiredOrder, assumed: RequiredOrder, maxSteps: number, prunes: boolean): void => {
    if (findings.order !== undefined || isRefuted(required)) return
    const budget = new SearchBudget(meter, maxSteps)
    budget.run(() =>
      new CommitOrderSearchAttempt(footprints, { ...level, given: required }, assumed, findings, budget).run(prunes),
    )
    findings.steps += budget.spent
  }
  // For registers, start by assuming real-time (or session) order, to narrow the search. Lists do not need this,
  // because their reads already reveal most of the order.
  const likely = footprints.hasRealTime ? REAL_TIME : SESSION
  const strongest = footprints.rank === undefined && likely > level.given ? likely : level.given
  const linear = (length + 1000) * LINEAR_STEPS
  const first = steps === 'linear' ? linear : Math.min(linear, length * MIN_LINEAR_STEPS + steps)
  attempt(level.given, strongest, first, false)
  if (steps === 'linear' || steps === 0) return findings
  for (const given of [REAL_TIME, SESSION, NO_ORDER] as const) {
    if (given < level.given || given > strongest) continue
    const maxSteps = given === level.given ? steps / 2 : Math.min(steps / 4, length * STRONGER_LEVEL_STEPS)
    attempt(given, given, maxSteps, readsLatest(level.view))
  }
  return findings
}

/** The transactions and assumptions that a contradiction depends on. */
interface Core {
  readonly transactions: Set<number>
  /** Indexed by NO_ORDER, SESSION and REAL_TIME: the transactions for which the contradiction relies on that order. */
  readonly assumptions: readonly [Set<number>, Set<number>, Set<number>]
}

/** A single run of the commit-order search, with its own graph, solver and step budget. */
export class CommitOrderSearchAttempt {
  private readonly moments: EventNumbering
  private readonly graph: OrderedGraph
  private readonly preferred: Int32Array
  private readonly solver: ClauseLearningSolver
  private pruner: ConstraintPruner | undefined
  /** For each transaction: whether real-time order, session order or neither is still assumed for it. */
  private readonly assumedOrders: Uint8Array

  /**
   * @param kept the order (real time, session or none) to assume at first; `relax` weakens it, but never below
   * `level.given`
   */
  constructor(
    private readonly footprints: TransactionFootprints,
    private readonly level: LevelDefinition,
    private kept: RequiredOrder,
    private readonly findings: SearchResult,
    private readonly budget: SearchBudget,
  ) {
    const { graph, preferred } = buildGraph(footprints, level.view, kept, budget)
    this.moments = new EventNumbering(level.view)
    this.graph = graph
    this.preferred = preferred
    this.solver = new ClauseLearningSolver(graph, budget)
    this.assumedOrders = new Uint8Array(footprints.size).fill(kept)
  }

  run(prunes: boolean): void {
    const { footprints, level, graph, solver, budget } = this
    if (!graph.sort(this.preferred, (edges) => this.relax({ literals: [], edges }))) return
    if (prunes) {
      this.pruner = new ConstraintPruner(footprints, level.view, graph, budget)
      const edges = this.pruner.prune()
      if (edges !== undefined && !this.relax({ literals: [], edges })) return
    }
    const sweep = new OrderReplayer(footprints, level.view, this.assumedOrders, graph, solver, budget)
    for (let clause = sweep.findBrokenClause(); clause; clause = sweep.findBrokenClause()) {
      const refutation = solver.enforce(clause)
      if (refutation !== undefined && !this.relax(refutation)) return
    }
    const end = this.moments.begin(footprints.size)
    const moments = new Int32Array(end)
    for (let at = 0, count = 0; count < end; at++) if (graph.nodeAt[at]! < end) moments[count++] = graph.nodeAt[at]!
    this.findings.order = { moments, given: this.kept }
  }

  /**
   * Records a contradiction. If it relies on real-time or session order that the level does not require, drops that
   * order for the transactions involved.
   * @returns whether the search can continue
   */
  private relax(refutation: Clause): boolean {
    const { graph, moments, findings } = this
    const { transactions, assumptions } = this.findCore(refutation)
    const given = ([REAL_TIME, SESSION] as const).find((one) => assumptions[one].size > 0) ?? NO_ORDER
    if (!findings.cores.has(given)) findings.cores.set(given, this.withSources(transactions))
    if (given <= this.level.given) return false
    this.solver.reset()
    this.kept = Math.min(this.kept, given - 1) as RequiredOrder
    for (const one of assumptions[given]) {
      this.assumedOrders[one] = Math.min(this.assumedOrders[one]!, given - 1)
      for (const moment of [moments.begin(one), moments.commit(one)]) {
        graph.removeAround(moment, REAL_TIME_EDGE)
        if (given === SESSION) graph.removeAround(moment, SESSION_EDGE)
      }
    }
    return true
  }

  private findCore(refutation: Clause): Core {
    const { graph, solver } = this
    const core: Core = { transactions: new Set(), assumptions: [new Set(), new Set(), new Set()] }
    const add = (moment: number, given: RequiredOrder = NO_ORDER): void => {
      const one = this.moments.transaction(moment)
      if (moment === NONE || one >= this.footprints.size) return
      core.transactions.add(one)
      core.assumptions[given].add(one)
    }
    const clauses = new Set([refutation])
    const edges = new Set<number>()
    for (const clause of clauses) {
      this.budget.spend(50 + (clause.edges?.length ?? 0) * 5)
      for (const antecedent of clause.antecedents ?? []) clauses.add(antecedent)
      for (const edge of clause.edges ?? []) edges.add(edge)
      for (const one of clause.transactions ?? []) core.transactions.add(one)
      if (clause.given !== undefined) core.assumptions[clause.given].add(clause.transactions![0]!)
      for (const literal of clause.literals) {
        add(solver.firstMoment(literal))
        add(solver.firstMoment(literal ^ 1))
      }
    }
    for (const edge of edges) {
      const label = graph.label[edge]
      const given = label === REAL_TIME_EDGE ? REAL_TIME : label === SESSION_EDGE ? SESSION : NO_ORDER
      add(graph.from[edge]!, given)
      add(graph.to[edge]!, given)
      if (label !== INFERRED) continue
      const { from, to, below } = this.pruner!.premiseOf(edge)
      for (const older of graph.findPath(from, to, below)!) edges.add(older)
    }
    return core
  }

  /** Adds the writers that the transactions read from, because `restrict` drops a read whose writer is missing. */
  private withSources(transactions: ReadonlySet<number>): readonly number[] {
    const { firstRead, source, writer, keys } = this.footprints
    const all = new Set(transactions)
    for (const one of transactions)
      for (let read = firstRead[one]!; read < firstRead[one + 1]!; read++)
        if (source[read]! >= keys) all.add(writer[source[read]!]!)
    return [...all].sort((a, b) => a - b)
  }
}
