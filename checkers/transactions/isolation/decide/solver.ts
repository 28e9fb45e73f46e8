/**
 * Conflict-driven clause learning (Marques-Silva and Sakallah 1999) over literals of the form "moment a precedes moment
 * b". A true literal is an edge of the graph, so a cycle is a conflict.
 *
 * Clauses arrive lazily: the solver gets one only when the graph's current order violates it, and guesses one of its
 * literals. After a conflict, it learns a clause at the first unique implication point and backjumps over the unrelated
 * guesses. The graph keeps its order after a backjump, so those guesses need not be repeated.
 *
 * Example: the graph has the known edge b -> a, and the clause is "a < b or c < d". Guessing a < b closes a cycle, so
 * the solver learns b < a, and when the clause arrives again it forces c < d.
 *
 * A literal is `2 · variable`, or `2 · variable + 1` for its negation. The negation of "a < b" is "b < a".
 */
import { IntList, NONE } from '../../../core/history/typed-arrays.ts'
import { appendTo } from '../../../core/maps.ts'
import type { SearchBudget } from './budget.ts'
import type { RequiredOrder } from './levels.ts'
import type { OrderedGraph } from './ordered-graph.ts'

/** A disjunction of literals. The other fields record its origin, so that a refutation can name its transactions. */
export interface Clause {
  readonly literals: number[]
  /** The clauses from which it follows. */
  readonly antecedents?: readonly Clause[]
  /**
   * For a clause that forbids a cycle: the cycle's fixed edges. Edges that the solver chose are in `literals` instead.
   */
  readonly edges?: readonly number[]
  /** Further transactions that the clause depends on, besides those in its literals. */
  readonly transactions?: readonly number[]
  /** If set, the clause holds only while this order (session or real time) is assumed for `transactions[0]`. */
  readonly given?: RequiredOrder
}

const BYTES_PER_VARIABLE = 100
const BYTES_PER_CLAUSE = 200

export class ClauseLearningSolver {
  /**
   * For each literal "a precedes b": the node a. The node b is stored under the negated literal. NONE for plain boolean
   * variables.
   */
  private readonly earlier = new IntList()
  /** For each literal: 1 if it is currently true. */
  private readonly truth = new IntList()
  /** For each variable: its decision level, and the clause that forced its value. */
  private readonly depth = new IntList()
  private readonly reasons: (Clause | undefined)[] = []
  /** Maps each pair of graph nodes to the literal that orders them. */
  private readonly variables = new Map<number, number>()
  /** For each literal: the clauses that watch it (two watched literals, Moskewicz et al. 2001). */
  private readonly watches = new Map<number, Clause[]>()
  /** The true literals in assignment order. The first `propagated` ones are in the graph. */
  private readonly trail: number[] = []
  private propagated = 0
  /** The trail index of each guess (decision). */
  private readonly guesses: number[] = []

  constructor(
    private readonly graph: OrderedGraph,
    private readonly budget: SearchBudget,
  ) {}

  /** The literal "`from` comes before `to`". */
  before(from: number, to: number): number {
    if (from > to) return this.before(to, from) ^ 1
    const pair = (to - from) * this.graph.size + from
    let literal = this.variables.get(pair)
    if (literal === undefined) {
      literal = this.addVariable(from, to)
      this.variables.set(pair, literal)
    }
    return literal
  }

  /**
   * Creates a variable for "`from` precedes `to`" and returns its positive literal. Without arguments, it creates a
   * plain boolean variable.
   */
  addVariable(from = NONE, to = NONE): number {
    this.budget.hold(BYTES_PER_VARIABLE)
    this.depth.push(0)
    this.reasons.push(undefined)
    this.truth.push(0)
    this.truth.push(0)
    this.earlier.push(from)
    return this.earlier.push(to) - 1
  }

  isTrue(literal: number): boolean {
    return this.truth.items[literal] === 1
  }

  /** For the literal "a precedes b", returns a. NONE for a plain boolean variable. */
  firstMoment(literal: number): number {
    return this.earlier.items[literal]!
  }

  /**
   * Works towards satisfying a violated clause: assigns its first unassigned literal, propagates, and learns from any
   * conflict.
   * @returns the empty clause, if the clauses contradict each other
   */
  enforce(clause: Clause): Clause | undefined {
    const open = clause.literals.filter((literal) => !this.isTrue(literal ^ 1))
    this.budget.spend(20 + clause.literals.length)
    // Most clauses are satisfied by one guess and never matter again, so keep only those that already have a false
    // literal.
    if (open.length < clause.literals.length) this.keep(clause)
    if (open.length > 1) this.guesses.push(this.trail.length)
    if (open.length > 0) this.assign(open[0]!, open.length === 1 ? clause : undefined)
    let conflict = open.length === 0 ? clause : this.propagate()
    for (; conflict !== undefined; conflict = this.propagate()) {
      this.backjump(this.deepest(conflict.literals))
      if (this.guesses.length === 0) return this.resolve(conflict, [])
      const learned = this.analyze(conflict)
      this.backjump(this.deepest(learned.literals.slice(1)))
      const [asserted] = learned.literals
      this.keep(learned)
      this.assign(asserted!, learned)
    }
    return undefined
  }

  /**
   * Clears all assignments and clauses. Call it after removing an edge from the graph, because learned clauses may
   * depend on that edge.
   */
  reset(): void {
    this.undo(0)
    this.guesses.length = 0
    this.watches.clear()
  }

  private assign(literal: number, reason: Clause | undefined): void {
    const isCertain = this.guesses.length === 0
    this.reasons[literal >> 1] = isCertain ? this.resolve(reason!, [literal]) : reason
    this.truth.items[literal] = 1
    this.depth.items[literal >> 1] = this.guesses.length
    this.trail.push(literal)
  }

  /** Resolves away the literals that are false at decision level 0. */
  private resolve(clause: Clause, kept: number[]): Clause {
    const dropped = clause.literals.filter((literal) => literal !== kept[0])
    const antecedents = [clause, ...dropped.map((literal) => this.reasons[literal >> 1]!)]
    return { literals: kept, antecedents }
  }

  private deepest(literals: readonly number[]): number {
    return literals.reduce((max, literal) => Math.max(max, this.depth.items[literal >> 1]!), 0)
  }

  private backjump(depth: number): void {
    if (depth >= this.guesses.length) return
    this.undo(this.guesses[depth]!)
    this.guesses.length = depth
  }

  private undo(length: number): void {
    while (this.trail.length > length) {
      const literal = this.trail.pop()!
      this.truth.items[literal] = 0
      if (this.trail.length >= this.propagated) continue
      this.propagated--
      if (this.firstMoment(literal) !== NONE) this.graph.removeNewest()
    }
  }

  /**
   * Runs unit propagation, and inserts the edge of each true literal into the graph.
   * @returns a conflict clause, if one arises
   */
  private propagate(): Clause | undefined {
    while (this.propagated < this.trail.length) {
      const literal = this.trail[this.propagated]!
      const from = this.firstMoment(literal)
      if (from !== NONE) {
        const cycle = this.graph.insert(from, this.firstMoment(literal ^ 1), literal)
        if (cycle !== undefined) return this.forbid(literal, cycle)
      }
      this.propagated++
      const conflict = this.visitWatchers(literal ^ 1)
      if (conflict !== undefined) return conflict
    }
    return undefined
  }

  private forbid(literal: number, path: readonly number[]): Clause {
    const { label } = this.graph
    const guessed = path.filter((edge) => label[edge]! >= 0).map((edge) => label[edge]! ^ 1)
    this.budget.hold(BYTES_PER_CLAUSE + path.length * 8)
    return { literals: [literal ^ 1, ...guessed], edges: path.filter((edge) => label[edge]! < 0) }
  }

  /**
   * Stores a clause by watching two of its literals. It prefers literals that are not false, and then the false
   * literals from the deepest decision levels.
   */
  private keep(clause: Clause): void {
    const { literals } = clause
    if (literals.length < 2) return
    const rank = (literal: number): number =>
      this.isTrue(literal ^ 1) ? this.depth.items[literal >> 1]! : this.guesses.length + 1
    literals.sort((a, b) => rank(b) - rank(a))
    this.budget.hold(BYTES_PER_CLAUSE + literals.length * 8)
    appendTo(this.watches, literals[0]!, clause)
    appendTo(this.watches, literals[1]!, clause)
  }

  /**
   * Visits the clauses that watch a literal that just became false. Each clause picks another literal to watch; if it
   * has none, its other watched literal is forced.
   */
  private visitWatchers(falsified: number): Clause | undefined {
    const watchers = this.watches.get(falsified)
    if (watchers === undefined) return undefined
    this.budget.spend(watchers.length * 4)
    for (let at = watchers.length - 1; at >= 0; at--) {
      const clause = watchers[at]!
      const { literals } = clause
      const watchIndex = literals[0] === falsified ? 0 : 1
      const other = literals[1 - watchIndex]!
      if (this.isTrue(other)) continue
      let free = 2
      while (free < literals.length && this.isTrue(literals[free]! ^ 1)) free++
      if (free < literals.length) {
        literals[watchIndex] = literals[free]!
        literals[free] = falsified
        appendTo(this.watches, literals[watchIndex]!, clause)
        watchers[at] = watchers.at(-1)!
        watchers.pop()
      } else if (this.isTrue(other ^ 1)) return clause
      else this.assign(other, clause)
    }
    return undefined
  }

  /**
   * Derives the clause to learn from a conflict, at the first unique implication point. Only its first literal is from
   * the current decision level.
   */
  private analyze(conflict: Clause): Clause {
    const depth = this.depth.items
    const seenVariables = new Set<number>()
    const antecedents: Clause[] = []
    const earlier: number[] = []
    let [open, at] = [0, this.trail.length]
    for (let clause = conflict; ; clause = this.reasons[this.trail[at]! >> 1]!) {
      antecedents.push(clause)
      this.budget.spend(clause.literals.length * 10)
      for (const literal of clause.literals) {
        if (seenVariables.has(literal >> 1)) continue
        seenVariables.add(literal >> 1)
        if (depth[literal >> 1] === 0) antecedents.push(this.reasons[literal >> 1]!)
        else if (depth[literal >> 1] === this.guesses.length) open++
        else earlier.push(literal)
      }
      do at--
      while (!seenVariables.has(this.trail[at]! >> 1))
      if (--open === 0) break
    }
    this.budget.hold(antecedents.length * 8)
    return { literals: [this.trail[at]! ^ 1, ...earlier], antecedents }
  }
}
