/**
 * Searches for an order of commits that explains all reads. The problem is NP-complete (Papadimitriou 1979), but the
 * histories of databases are easy instances: most transactions commit in the order of real time.
 *
 * So the search first assumes real time and sessions, even if the level does not ask for them. If that leads to a
 * contradiction, it frees only the transactions in the contradiction from the assumption, and goes on. One search thus
 * decides up to three levels. If it takes more than linear time, it starts again and prunes first.
 *
 * The parts are `known-edges.ts`, `sweep.ts` (finds what an order breaks), `solver.ts` (repairs it) and `prune.ts`.
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import type { Meter } from '../../../shared/limits.ts'
import { Budget } from './budget.ts'
import type { Footprints } from './footprints.ts'
import { buildGraph } from './known-edges.ts'
import {
  type Given,
  type Level,
  Moments,
  NO_ORDER,
  REAL_TIME,
  readsLatest,
  SESSION,
} from './levels.ts'
import { INFERRED, type OrderedGraph, REAL_TIME_EDGE, SESSION_EDGE } from './ordered-graph.ts'
import { Pruner } from './prune.ts'
import { type Clause, Solver } from './solver.ts'
import { Sweep } from './sweep.ts'

/** Steps for each read, write and transaction, before the search stops counting on real time. */
const LINEAR_STEPS = 100
/** The same where the caller has few steps to spare. Most searches that succeed need no more. */
const LEAST_LINEAR_STEPS = 15
/** The same for an attempt at a stronger level than the one that was asked for. */
const DETOUR_STEPS = 10_000

/** What a search has found out. If it has neither an order nor a core for the level, its steps ran out. */
export interface Findings {
  /** All moments in an order that explains the reads, and the strongest given order that it keeps. */
  order?: { readonly moments: Int32Array; readonly given: Given }
  /** Sets of transactions that have no order, by the given order that they cannot keep. They are not minimal. */
  readonly cores: Map<Given, readonly number[]>
  /** The steps that all attempts have taken. */
  steps: number
}

/**
 * @param steps the most steps beyond linear time; `linear` for the first attempt alone
 * @param findings gets each result at once, so that the end of the time loses none
 * @throws OutOfLimits
 */
export const searchOrder = (
  footprints: Footprints,
  level: Level,
  steps: number | 'linear',
  meter: Meter,
  findings: Findings = { cores: new Map(), steps: 0 },
): Findings => {
  const length = footprints.size + footprints.key.length + footprints.source.length
  const isRefuted = (given: Given): boolean =>
    [...findings.cores.keys()].some((refuted) => refuted <= given)
  const attempt = (required: Given, assumed: Given, most: number, prunes: boolean): void => {
    if (findings.order !== undefined || isRefuted(required)) return
    const budget = new Budget(meter, most)
    budget.run(() =>
      new Attempt(footprints, { ...level, given: required }, assumed, findings, budget).run(prunes),
    )
    findings.steps += budget.spent
  }
  // Lists leave so little open that assumptions only cost time.
  const likely = footprints.hasRealTime ? REAL_TIME : SESSION
  const strongest = footprints.rank === undefined && likely > level.given ? likely : level.given
  const linear = (length + 1000) * LINEAR_STEPS
  const first = steps === 'linear' ? linear : Math.min(linear, length * LEAST_LINEAR_STEPS + steps)
  attempt(level.given, strongest, first, false)
  if (steps === 'linear' || steps === 0) return findings
  for (const given of [REAL_TIME, SESSION, NO_ORDER] as const) {
    if (given < level.given || given > strongest) continue
    const most = given === level.given ? steps / 2 : Math.min(steps / 4, length * DETOUR_STEPS)
    attempt(given, given, most, readsLatest(level.view))
  }
  return findings
}

/** Why there is no order. */
interface Core {
  readonly transactions: Set<number>
  /** By given order: the transactions for which the contradiction assumes it. */
  readonly assumptions: readonly [Set<number>, Set<number>, Set<number>]
}

/** One search from the start, within a budget. */
export class Attempt {
  private readonly moments: Moments
  private readonly graph: OrderedGraph
  private readonly preferred: Int32Array
  private readonly solver: Solver
  private pruner: Pruner | undefined
  /** By transaction: the order that it still keeps. */
  private readonly givenOf: Uint8Array

  /** @param kept the order that all transactions keep; it sinks to `level.given` at most */
  constructor(
    private readonly footprints: Footprints,
    private readonly level: Level,
    private kept: Given,
    private readonly findings: Findings,
    private readonly budget: Budget,
  ) {
    const { graph, preferred } = buildGraph(footprints, level.view, kept, budget)
    this.moments = new Moments(level.view)
    this.graph = graph
    this.preferred = preferred
    this.solver = new Solver(graph, budget)
    this.givenOf = new Uint8Array(footprints.size).fill(kept)
  }

  run(prunes: boolean): void {
    const { footprints, level, graph, solver, budget } = this
    if (!graph.sort(this.preferred, (edges) => this.relax({ literals: [], edges }))) return
    if (prunes) {
      this.pruner = new Pruner(footprints, level.view, graph, budget)
      const edges = this.pruner.prune()
      if (edges !== undefined && !this.relax({ literals: [], edges })) return
    }
    const sweep = new Sweep(footprints, level.view, this.givenOf, graph, solver, budget)
    for (let clause = sweep.findBrokenClause(); clause; clause = sweep.findBrokenClause()) {
      const refutation = solver.enforce(clause)
      if (refutation !== undefined && !this.relax(refutation)) return
    }
    const end = this.moments.begin(footprints.size)
    const moments = new Int32Array(end)
    for (let at = 0, count = 0; count < end; at++)
      if (graph.nodeAt[at]! < end) moments[count++] = graph.nodeAt[at]!
    this.findings.order = { moments, given: this.kept }
  }

  /** Records a contradiction, and drops the strongest assumption in it. @returns false if the level requires all of them */
  private relax(refutation: Clause): boolean {
    const { graph, moments, findings } = this
    const { transactions, assumptions } = this.findCore(refutation)
    const given =
      ([REAL_TIME, SESSION] as const).find((one) => assumptions[one].size > 0) ?? NO_ORDER
    if (!findings.cores.has(given)) findings.cores.set(given, this.withSources(transactions))
    if (given <= this.level.given) return false
    this.solver.reset()
    this.kept = Math.min(this.kept, given - 1) as Given
    for (const one of assumptions[given]) {
      this.givenOf[one] = Math.min(this.givenOf[one]!, given - 1)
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
    const add = (moment: number, given: Given = NO_ORDER): void => {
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
      const given =
        label === REAL_TIME_EDGE ? REAL_TIME : label === SESSION_EDGE ? SESSION : NO_ORDER
      add(graph.from[edge]!, given)
      add(graph.to[edge]!, given)
      if (label !== INFERRED) continue
      const { from, to, below } = this.pruner!.premiseOf(edge)
      for (const older of graph.findPath(from, to, below)!) edges.add(older)
    }
    return core
  }

  /** A read counts in a part of the history only together with its writer. */
  private withSources(transactions: ReadonlySet<number>): readonly number[] {
    const { firstRead, source, writer, keys } = this.footprints
    const all = new Set(transactions)
    for (const one of transactions)
      for (let read = firstRead[one]!; read < firstRead[one + 1]!; read++)
        if (source[read]! >= keys) all.add(writer[source[read]!]!)
    return [...all].sort((a, b) => a - b)
  }
}
