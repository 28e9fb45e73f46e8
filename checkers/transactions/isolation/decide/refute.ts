/**
 * Proves for a few transactions that they have no order, in steps that a person can follow. It draws one conclusion after
 * another until a cycle appears, and distinguishes cases only where no conclusion is left. It does not use the search,
 * so it also confirms what the search has found. Exponential in the number of case distinctions.
 */
import type { Budget } from './budget.ts'
import type { Alternative, Choice, Constraints, Fact } from './constraints.ts'

export interface Claim extends Fact {
  /** The claims from which it follows. */
  readonly since: () => readonly Claim[]
}

export type Proof =
  | { readonly cycle: readonly Claim[] }
  | { readonly question: string; readonly cases: readonly Case[] }

export interface Case {
  readonly assumption: Claim
  readonly proof: Proof
}

/** Undefined if there is an order. */
export const refute = (constraints: Constraints, budget: Budget): Proof | undefined => {
  const state = new State(new Array<bigint>(constraints.moments).fill(0n), [], [], budget)
  for (const fact of constraints.facts) {
    const cycle = state.add({ ...fact, since: () => [] })
    if (cycle !== undefined) return { cycle }
  }
  state.open(constraints.choices)
  return state.prove()
}

const uses = (proof: Proof, assumption: Claim): boolean => {
  if ('cases' in proof) return proof.cases.some((one) => uses(one.proof, assumption))
  const claims = new Set(proof.cycle)
  for (const claim of claims) for (const earlier of claim.since()) claims.add(earlier)
  return claims.has(assumption)
}

/** A choice that applies, with the assumption that it needs. */
interface OpenChoice {
  readonly choice: Choice
  readonly premises: readonly Claim[]
}

class State {
  constructor(
    /** By moment: a bit for each one that comes after it. */
    private readonly later: bigint[],
    private readonly claims: Claim[],
    private choices: readonly OpenChoice[],
    private readonly budget: Budget,
  ) {}

  open(choices: readonly Choice[], premises: readonly Claim[] = []): void {
    this.choices = [...this.choices, ...choices.map((choice) => ({ choice, premises }))]
  }

  /** @returns the cycle that the claim closes */
  add(claim: Claim): readonly Claim[] | undefined {
    const { from, to } = claim
    const { later } = this
    if (this.precedes(to, from)) return [claim, ...this.findPath(to, from, this.claims.length)]
    this.claims.push(claim)
    if (from === to || this.precedes(from, to)) return undefined
    this.budget.spend(later.length * 5)
    const added = later[to]! | (1n << BigInt(to))
    for (const moment of later.keys())
      if (moment === from || this.precedes(moment, from)) later[moment]! |= added
    return undefined
  }

  prove(): Proof | undefined {
    const cycle = this.conclude()
    if (cycle !== undefined) return { cycle }
    const open = this.pickChoice()
    if (open === undefined) return undefined
    const cases: Case[] = []
    for (const alternative of open.choice.alternatives) {
      const { state, assumption, cycle: closed } = this.assume(open, alternative)
      const proof = closed === undefined ? state.prove() : { cycle: closed }
      if (proof === undefined || !uses(proof, assumption)) return proof
      cases.push({ assumption, proof })
    }
    return { question: open.choice.question, cases }
  }

  private assume(open: OpenChoice, alternative: Alternative) {
    const choices = this.choices.filter((other) => other !== open)
    const state = new State([...this.later], [...this.claims], choices, this.budget)
    const assumption = { ...alternative, why: alternative.assumed, since: () => open.premises }
    state.open(alternative.choices ?? [], [assumption])
    return { state, assumption, cycle: state.add(assumption) }
  }

  /** The choice with the fewest alternatives that do not end in a contradiction at once. */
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

  /** Takes the last alternative of every choice that has only one left. @returns a cycle, if one appears */
  private conclude(): readonly Claim[] | undefined {
    for (let before = -1; before !== this.claims.length; ) {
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

  private findConclusion({ choice, premises }: OpenChoice): Claim | 'satisfied' | 'none yet' {
    const { alternatives } = choice
    if (choice.isSource) return 'none yet'
    if (alternatives.some(({ from, to }) => this.precedes(from, to))) return 'satisfied'
    const possible = alternatives.filter(({ from, to }) => !this.precedes(to, from))
    if (possible.length > 1 || possible[0]?.isNoEdge) return 'none yet'
    const taken = possible[0] ?? alternatives[0]!
    const below = this.claims.length
    const excluded = alternatives.filter((other) => other !== taken)
    let since: readonly Claim[] | undefined
    const findReasons = () => excluded.flatMap(({ from, to }) => this.findPath(to, from, below))
    return { ...taken, since: () => (since ??= [...premises, ...findReasons()]) }
  }

  private precedes(one: number, other: number): boolean {
    return ((this.later[one]! >> BigInt(other)) & 1n) === 1n
  }

  /** A shortest path among the first claims. It spends no steps, because a finished proof is put into words with it. */
  private findPath(from: number, to: number, below: number): readonly Claim[] {
    const claims = this.claims.slice(0, below)
    const reachedBy = new Map<number, Claim | undefined>([[from, undefined]])
    for (const moment of reachedBy.keys()) {
      if (reachedBy.has(to)) break
      for (const claim of claims)
        if (claim.from === moment && !reachedBy.has(claim.to)) reachedBy.set(claim.to, claim)
    }
    const path: Claim[] = []
    for (let claim = reachedBy.get(to); claim !== undefined; claim = reachedBy.get(claim.from))
      path.unshift(claim)
    return path
  }
}
