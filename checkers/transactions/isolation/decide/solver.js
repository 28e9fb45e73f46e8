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
import { IntList, NONE } from '../../../core/history/typed-arrays.ts';
const BYTES_PER_VARIABLE = 100;
const BYTES_PER_CLAUSE = 200;
export class ClauseLearningSolver {
    graph;
    budget;
    /**
     * For each literal "a precedes b": the node a. The node b is stored under the negated literal. NONE for plain boolean
     * variables.
     */
    earlier = new IntList();
    /** For each literal: 1 if it is currently true. */
    truth = new IntList();
    /** For each variable: its decision level, and the clause that forced its value. */
    depth = new IntList();
    reasons = [];
    /** Maps each pair of graph nodes to the literal that orders them. */
    variables = new Map();
    /** For each literal: the clauses that watch it (two watched literals, Moskewicz et al. 2001). */
    watches = new Map();
    /** The true literals in assignment order. The first `propagated` ones are in the graph. */
    trail = [];
    propagated = 0;
    /** The trail index of each guess (decision). */
    guesses = [];
    constructor(graph, budget) {
        this.graph = graph;
        this.budget = budget;
    }
    /** The literal "`from` comes before `to`". */
    before(from, to) {
        if (from > to)
            return this.before(to, from) ^ 1;
        const pair = (to - from) * this.graph.size + from;
        let literal = this.variables.get(pair);
        if (literal === undefined) {
            literal = this.addVariable(from, to);
            this.variables.set(pair, literal);
        }
        return literal;
    }
    /**
     * Creates a variable for "`from` precedes `to`" and returns its positive literal. Without arguments, it creates a plain
     * boolean variable.
     */
    addVariable(from = NONE, to = NONE) {
        this.budget.hold(BYTES_PER_VARIABLE);
        this.depth.push(0);
        this.reasons.push(undefined);
        this.truth.push(0);
        this.truth.push(0);
        this.earlier.push(from);
        return this.earlier.push(to) - 1;
    }
    isTrue(literal) {
        return this.truth.items[literal] === 1;
    }
    /** For the literal "a precedes b", returns a. NONE for a plain boolean variable. */
    firstMoment(literal) {
        return this.earlier.items[literal];
    }
    /**
     * Works towards satisfying a violated clause: assigns its first unassigned literal, propagates, and learns from any
     * conflict.
     * @returns the empty clause, if the clauses contradict each other
     */
    enforce(clause) {
        const open = clause.literals.filter((literal) => !this.isTrue(literal ^ 1));
        this.budget.spend(20 + clause.literals.length);
        // Most clauses are satisfied by one guess and never matter again, so keep only those that already have a false literal.
        if (open.length < clause.literals.length)
            this.keep(clause);
        if (open.length > 1)
            this.guesses.push(this.trail.length);
        if (open.length > 0)
            this.assign(open[0], open.length === 1 ? clause : undefined);
        let conflict = open.length === 0 ? clause : this.propagate();
        for (; conflict !== undefined; conflict = this.propagate()) {
            this.backjump(this.deepest(conflict.literals));
            if (this.guesses.length === 0)
                return this.resolve(conflict, []);
            const learned = this.analyze(conflict);
            this.backjump(this.deepest(learned.literals.slice(1)));
            const [asserted] = learned.literals;
            this.keep(learned);
            this.assign(asserted, learned);
        }
        return undefined;
    }
    /**
     * Clears all assignments and clauses. Call it after removing an edge from the graph, because learned clauses may depend on
     * that edge.
     */
    reset() {
        this.undo(0);
        this.guesses.length = 0;
        this.watches.clear();
    }
    assign(literal, reason) {
        const isCertain = this.guesses.length === 0;
        this.reasons[literal >> 1] = isCertain ? this.resolve(reason, [literal]) : reason;
        this.truth.items[literal] = 1;
        this.depth.items[literal >> 1] = this.guesses.length;
        this.trail.push(literal);
    }
    /** Resolves away the literals that are false at decision level 0. */
    resolve(clause, kept) {
        const dropped = clause.literals.filter((literal) => literal !== kept[0]);
        const antecedents = [clause, ...dropped.map((literal) => this.reasons[literal >> 1])];
        return { literals: kept, antecedents };
    }
    deepest(literals) {
        return literals.reduce((max, literal) => Math.max(max, this.depth.items[literal >> 1]), 0);
    }
    backjump(depth) {
        if (depth >= this.guesses.length)
            return;
        this.undo(this.guesses[depth]);
        this.guesses.length = depth;
    }
    undo(length) {
        while (this.trail.length > length) {
            const literal = this.trail.pop();
            this.truth.items[literal] = 0;
            if (this.trail.length >= this.propagated)
                continue;
            this.propagated--;
            if (this.firstMoment(literal) !== NONE)
                this.graph.removeNewest();
        }
    }
    /** Runs unit propagation, and inserts the edge of each true literal into the graph. @returns a conflict clause, if one arises */
    propagate() {
        while (this.propagated < this.trail.length) {
            const literal = this.trail[this.propagated];
            const from = this.firstMoment(literal);
            if (from !== NONE) {
                const cycle = this.graph.insert(from, this.firstMoment(literal ^ 1), literal);
                if (cycle !== undefined)
                    return this.forbid(literal, cycle);
            }
            this.propagated++;
            const conflict = this.visitWatchers(literal ^ 1);
            if (conflict !== undefined)
                return conflict;
        }
        return undefined;
    }
    forbid(literal, path) {
        const { label } = this.graph;
        const guessed = path.filter((edge) => label[edge] >= 0).map((edge) => label[edge] ^ 1);
        this.budget.hold(BYTES_PER_CLAUSE + path.length * 8);
        return { literals: [literal ^ 1, ...guessed], edges: path.filter((edge) => label[edge] < 0) };
    }
    /**
     * Stores a clause by watching two of its literals. It prefers literals that are not false, and then the false literals
     * from the deepest decision levels.
     */
    keep(clause) {
        const { literals } = clause;
        if (literals.length < 2)
            return;
        const rank = (literal) => this.isTrue(literal ^ 1) ? this.depth.items[literal >> 1] : this.guesses.length + 1;
        literals.sort((a, b) => rank(b) - rank(a));
        this.budget.hold(BYTES_PER_CLAUSE + literals.length * 8);
        this.watch(literals[0], clause);
        this.watch(literals[1], clause);
    }
    watch(literal, clause) {
        const watchers = this.watches.get(literal);
        if (watchers === undefined)
            this.watches.set(literal, [clause]);
        else
            watchers.push(clause);
    }
    /**
     * Visits the clauses that watch a literal that just became false. Each clause picks another literal to watch; if it has
     * none, its other watched literal is forced.
     */
    visitWatchers(falsified) {
        const watchers = this.watches.get(falsified);
        if (watchers === undefined)
            return undefined;
        this.budget.spend(watchers.length * 4);
        for (let at = watchers.length - 1; at >= 0; at--) {
            const clause = watchers[at];
            const { literals } = clause;
            const watchIndex = literals[0] === falsified ? 0 : 1;
            const other = literals[1 - watchIndex];
            if (this.isTrue(other))
                continue;
            let free = 2;
            while (free < literals.length && this.isTrue(literals[free] ^ 1))
                free++;
            if (free < literals.length) {
                literals[watchIndex] = literals[free];
                literals[free] = falsified;
                this.watch(literals[watchIndex], clause);
                watchers[at] = watchers.at(-1);
                watchers.pop();
            }
            else if (this.isTrue(other ^ 1))
                return clause;
            else
                this.assign(other, clause);
        }
        return undefined;
    }
    /**
     * Derives the clause to learn from a conflict, at the first unique implication point. Only its first literal is from the
     * current decision level.
     */
    analyze(conflict) {
        const depth = this.depth.items;
        const seenVariables = new Set();
        const antecedents = [];
        const earlier = [];
        let [open, at] = [0, this.trail.length];
        for (let clause = conflict;; clause = this.reasons[this.trail[at] >> 1]) {
            antecedents.push(clause);
            this.budget.spend(clause.literals.length * 10);
            for (const literal of clause.literals) {
                if (seenVariables.has(literal >> 1))
                    continue;
                seenVariables.add(literal >> 1);
                if (depth[literal >> 1] === 0)
                    antecedents.push(this.reasons[literal >> 1]);
                else if (depth[literal >> 1] === this.guesses.length)
                    open++;
                else
                    earlier.push(literal);
            }
            do
                at--;
            while (!seenVariables.has(this.trail[at] >> 1));
            if (--open === 0)
                break;
        }
        this.budget.hold(antecedents.length * 8);
        return { literals: [this.trail[at] ^ 1, ...earlier], antecedents };
    }
}
