/**
 * Builds a readable proof that a few transactions have no valid commit order.
 *
 * It starts from the known facts. Whenever all but one alternative of a choice would close a cycle, it adds the
 * remaining one. If that stalls before a cycle appears, it splits into cases.
 *
 * Example, under serializability: T1 writes x and y; T2 reads x from T1 and writes y; T3 reads y from T1 and writes x.
 * T3 follows T1, so it overwrote the x that T2 read: T2 < T3. Likewise T3 < T2, which is a cycle.
 *
 * It does not use the search, so it also confirms the search's result. Exponential in the number of case splits.
 */
import type { SearchBudget } from './budget.ts'
import type { ChoiceAlternative, OrderingChoice, OrderingConstraints, OrderingFact } from './constraints.ts'

export interface ProofClaim extends OrderingFact {
  /** Returns the premises: the earlier claims that imply this claim. */
  readonly since: () => readonly ProofClaim[]
}

export type RefutationProof =
  { readonly cycle: readonly ProofClaim[] } | { readonly question: string; readonly cases: readonly ProofCase[] }

export interface ProofCase {
  readonly assumption: ProofClaim
  readonly proof: RefutationProof
}

/** Proves that the constraints contradict each other. Returns undefined if a valid order exists. */
export const refuteConstraints = (
  constraints: OrderingConstraints,
  budget: SearchBudget,
): RefutationProof | undefined => {
  const state = new ProofState(new Array<bigint>(constraints.moments).fill(0n), [], [], budget)
  for (const fact of constraints.facts) {
    const cycle = state.add({ ...fact, since: () => [] })
    if (cycle !== undefined) return { cycle }
  }
  state.open(constraints.choices)
  return state.prove()
}

const dependsOnAssumption = (proof: RefutationProof, assumption: ProofClaim): boolean => {
  if ('cases' in proof) return proof.cases.some((one) => dependsOnAssumption(one.proof, assumption))
  const claims = new Set(proof.cycle)
  for (const claim of claims) for (const earlier of claim.since()) claims.add(earlier)
  return claims.has(assumption)
}

/** An unresolved choice, and the assumptions under which it applies. */
interface OpenChoice {
  readonly choice: OrderingChoice
  readonly premises: readonly ProofClaim[]
}

class ProofState {
  constructor(
    /**
     * The transitive closure of the claims. For each begin or commit: a bit set of the events that must come after it.
     */
    private readonly later: bigint[],
    private readonly claims: ProofClaim[],
    private choices: readonly OpenChoice[],
    private readonly budget: SearchBudget,
  ) {}

  open(choices: readonly OrderingChoice[], premises: readonly ProofClaim[] = []): void {
    this.choices = [...this.choices, ...choices.map((choice) => ({ choice, premises }))]
  }

  /** Adds a claim to the known order. @returns a cycle, if the claim closes one */
  add(claim: ProofClaim): readonly ProofClaim[] | undefined {
    const { from, to } = claim
    const { later } = this
    if (this.precedes(to, from)) return [claim, ...this.findPath(to, from, this.claims.length)]
    this.claims.push(claim)
    if (from === to || this.precedes(from, to)) return undefined
    this.budget.spend(later.length * 5)
    const added = later[to]! | (1n << BigInt(to))
    for (const moment of later.keys()) if (moment === from || this.precedes(moment, from)) later[moment]! |= added
    return undefined
  }

  prove(): RefutationProof | undefined {
    const cycle = this.conclude()
    if (cycle !== undefined) return { cycle }
    const open = this.pickChoice()
    if (open === undefined) return undefined
    const cases: ProofCase[] = []
    for (const alternative of open.choice.alternatives) {
      const { state, assumption, cycle: closed } = this.assume(open, alternative)
      const proof = closed === undefined ? state.prove() : { cycle: closed }
      if (proof === undefined || !dependsOnAssumption(proof, assumption)) return proof
      cases.push({ assumption, proof })
    }
    return { question: open.choice.question, cases }
  }

  private assume(open: OpenChoice, alternative: ChoiceAlternative) {
    const choices = this.choices.filter((other) => other !== open)
    const state = new ProofState([...this.later], [...this.claims], choices, this.budget)
    const assumption = { ...alternative, why: alternative.assumed, since: () => open.premises }
    state.open(alternative.choices ?? [], [assumption])
    return { state, assumption, cycle: state.add(assumption) }
  }

  /** Picks the choice to split into cases: the one with the fewest alternatives left after unit propagation. */
  private pickChoice(): OpenChoice | undefined {
    let best: OpenChoice | undefined
    let fewest = Number.POSITIVE_INFINITY
    for (const open of this.choices) {
      const { alternatives } = open.choice
      if (alternatives.some(({ isNoEdge }) => isNoEdge)) continue
      const left = alternatives.filter((alternative) => {
        const { state, cycle } = this.assume(open, alternative)
        return (cycle ?? state.conclude()) === undefined
      }).length
      if (left < fewest) [best, fewest] = [open, left]
      if (fewest === 0) break
    }
    return best
  }

  /** Unit propagation: resolves every choice that has only one alternative left. @returns a cycle, if one appears */
  private conclude(): readonly ProofClaim[] | undefined {
    for (let before = -1; before !== this.claims.length;) {
      before = this.claims.length
      this.budget.spend(this.choices.length * 20)
      const left: OpenChoice[] = []
      for (const open of this.choices) {
        const claim = this.findConclusion(open)
        if (claim === 'none yet') left.push(open)
        else if (claim !== 'satisfied') {
          const cycle = this.add(claim)
          if (cycle !== undefined) return cycle
        }
      }
      this.choices = left
    }
    return undefined
  }

  private findConclusion({ choice, premises }: OpenChoice): ProofClaim | 'satisfied' | 'none yet' {
    const { alternatives } = choice
    if (choice.isSource) return 'none yet'
    if (alternatives.some(({ from, to }) => this.precedes(from, to))) return 'satisfied'
    const possible = alternatives.filter(({ from, to }) => !this.precedes(to, from))
    if (possible.length > 1 || possible[0]?.isNoEdge) return 'none yet'
    const taken = possible[0] ?? alternatives[0]!
    const below = this.claims.length
    const excluded = alternatives.filter((other) => other !== taken)
    let since: readonly ProofClaim[] | undefined
    const findReasons = () => excluded.flatMap(({ from, to }) => this.findPath(to, from, below))
    return { ...taken, since: () => (since ??= [...premises, ...findReasons()]) }
  }

  private precedes(one: number, other: number): boolean {
    return ((this.later[one]! >> BigInt(other)) & 1n) === 1n
  }

  /**
   * Finds a shortest path that uses only the first `below` claims. This is not charged to the budget, because it also
   * runs later, when the proof is printed.
   */
  private findPath(from: number, to: number, below: number): readonly ProofClaim[] {
    const claims = this.claims.slice(0, below)
    const reachedBy = new Map<number, ProofClaim | undefined>([[from, undefined]])
    for (const moment of reachedBy.keys()) {
      if (reachedBy.has(to)) break
      for (const claim of claims) if (claim.from === moment && !reachedBy.has(claim.to)) reachedBy.set(claim.to, claim)
    }
    const path: ProofClaim[] = []
    for (let claim = reachedBy.get(to); claim !== undefined; claim = reachedBy.get(claim.from)) path.unshift(claim)
    return path
  }
}
