/**
 * Conflict-driven clause learning (Marques-Silva and Sakallah 1999) over literals of the form "moment a precedes moment b".
 * A true literal is an edge of the graph, so a cycle is a conflict.
 *
 * Clauses arrive lazily: the solver gets one only when the graph's current order violates it, and guesses one of its
 * literals. After a conflict, it learns a clause at the first unique implication point and backjumps over the unrelated
 * guesses. The graph keeps its order after a backjump, so those guesses need not be repeated.
 *
 * Example: the graph has the known edge b -> a, and the clause is "a < b or c < d". Guessing a < b closes a cycle, so the
 * solver learns b < a, and when the clause arrives again it forces c < d.
 *
 * A literal is `2 · variable`, or `2 · variable + 1` for its negation. The negation of "a < b" is "b < a".
 */
import { IntList, NONE } from '../../../core/history/typed-arrays.ts'
import type { Budget } from './budget.ts'
import type { RequiredOrder } from './levels.ts'
import type { OrderedGraph } from './ordered-graph.ts'

/** A disjunction of literals. The other fields record its origin, so that a refutation can name its transactions. */
export interface Clause {
  readonly literals: number[]
  /** The clauses from which it follows. */
  readonly antecedents?: readonly Clause[]
  /** The edges of the cycle that it forbids, other than those that are literals. */
  readonly edges?: readonly number[]
  /** Transactions that it depends on, besides those in its literals. */
  readonly transactions?: readonly number[]
  /** The clause holds only if this given order applies to `transactions[0]`. */
  readonly given?: RequiredOrder
}

const BYTES_A_VARIABLE = 100
const BYTES_A_CLAUSE = 200

export class Solver {
  /** By literal: the source of its edge, or NONE if it is not an edge. The target is the entry of its negation. */
  private readonly earlier = new IntList()
  /** By literal: 1 if it is true. */
  private readonly truth = new IntList()
  /** By variable: its decision level, and the clause that forced its value. */
  private readonly depth = new IntList()
  private readonly reasons: (Clause | undefined)[] = []
  /** The variable of each pair of moments. */
  private readonly variables = new Map<number, number>()
  /** By literal: the clauses that watch it (Moskewicz et al. 2001). */
  private readonly watches = new Map<number, Clause[]>()
  /** The true literals in assignment order. The first `propagated` ones are in the graph. */
  private readonly trail: number[] = []
  private propagated = 0
  /** The trail index of each guess (decision). */
  private readonly guesses: number[] = []

  constructor(
    private readonly graph: OrderedGraph,
    private readonly budget: Budget,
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

  /** Creates a variable and returns its positive literal. Without moments, it is a plain boolean and adds no edge. */
  addVariable(from = NONE, to = NONE): number {
    this.budget.hold(BYTES_A_VARIABLE)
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

  /** The moment that a literal puts first, or NONE. */
  firstMoment(literal: number): number {
    return this.earlier.items[literal]!
  }

  /**
   * Takes one step to satisfy a clause of which no literal is true: it tries the first literal that is not false.
   * @returns the empty clause, if the clauses contradict each other
   */
  enforce(clause: Clause): Clause | undefined {
    const open = clause.literals.filter((literal) => !this.isTrue(literal ^ 1))
    this.budget.spend(20 + clause.literals.length)
    // // Most clauses are satisfied by one guess and never matter again, so keep only those that already have a false literal.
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

  /** Clears all assignments and clauses. Call it when an edge that they may depend on is removed. */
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
    return literals.reduce((most, literal) => Math.max(most, this.depth.items[literal >> 1]!), 0)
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

  /** @returns a clause whose literals are all false */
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
    this.budget.hold(BYTES_A_CLAUSE + path.length * 8)
    return { literals: [literal ^ 1, ...guessed], edges: path.filter((edge) => label[edge]! < 0) }
  }

  /** Watches two literals of the clause: unassigned ones if possible, otherwise those that a backjump unassigns first. */
  private keep(clause: Clause): void {
    const { literals } = clause
    if (literals.length < 2) return
    const rank = (literal: number): number =>
      this.isTrue(literal ^ 1) ? this.depth.items[literal >> 1]! : this.guesses.length + 1
    literals.sort((a, b) => rank(b) - rank(a))
    this.budget.hold(BYTES_A_CLAUSE + literals.length * 8)
    this.watch(literals[0]!, clause)
    this.watch(literals[1]!, clause)
  }

  private watch(literal: number, clause: Clause): void {
    const watchers = this.watches.get(literal)
    if (watchers === undefined) this.watches.set(literal, [clause])
    else watchers.push(clause)
  }

  /** A clause watches its first two literals. If one becomes false, the clause watches a new one, or else forces the other. */
  private visitWatchers(falsified: number): Clause | undefined {
    const watchers = this.watches.get(falsified)
    if (watchers === undefined) return undefined
    this.budget.spend(watchers.length * 4)
    for (let at = watchers.length - 1; at >= 0; at--) {
      const clause = watchers[at]!
      const { literals } = clause
      const own = literals[0] === falsified ? 0 : 1
      const other = literals[1 - own]!
      if (this.isTrue(other)) continue
      let free = 2
      while (free < literals.length && this.isTrue(literals[free]! ^ 1)) free++
      if (free < literals.length) {
        literals[own] = literals[free]!
        literals[free] = falsified
        this.watch(literals[own]!, clause)
        watchers[at] = watchers.at(-1)!
        watchers.pop()
      } else if (this.isTrue(other ^ 1)) return clause
      else this.assign(other, clause)
    }
    return undefined
  }

  /** The first-UIP clause to learn. Its first literal is the only one from the current decision level. */
  private analyze(conflict: Clause): Clause {
    const depth = this.depth.items
    const met = new Set<number>()
    const antecedents: Clause[] = []
    const earlier: number[] = []
    let [open, at] = [0, this.trail.length]
    for (let clause = conflict; ; clause = this.reasons[this.trail[at]! >> 1]!) {
      antecedents.push(clause)
      this.budget.spend(clause.literals.length * 10)
      for (const literal of clause.literals) {
        if (met.has(literal >> 1)) continue
        met.add(literal >> 1)
        if (depth[literal >> 1] === 0) antecedents.push(this.reasons[literal >> 1]!)
        else if (depth[literal >> 1] === this.guesses.length) open++
        else earlier.push(literal)
      }
      do at--
      while (!met.has(this.trail[at]! >> 1))
      if (--open === 0) break
    }
    this.budget.hold(antecedents.length * 8)
    return { literals: [this.trail[at]! ^ 1, ...earlier], antecedents }
  }
}
