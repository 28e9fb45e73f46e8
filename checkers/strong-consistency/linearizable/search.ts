/**
 * Searches for a linearization of one part, depth first, skipping configurations that it has already visited.
 *
 * A configuration is (k, state, mask, used): the first k operations to return have taken effect, `mask` marks the
 * operations open at return k that have too, `state` is the model's state, and `used` marks the indeterminate
 * operations applied so far. Each step applies one open operation. Example: write 1 and write 2 overlap, then a read
 * returns 1. The order 1, 2 gets stuck at the read, so the search backtracks and finds 2, 1.
 *
 * These rules prune the search. Each keeps at least one linearization, if any exists:
 * R1 Apply an open pure operation, such as a read, as soon as the state allows it.
 * R2 Among identical open operations, try only the first to return, because they are interchangeable.
 * R3 Try indeterminate operations last, in invocation order, and only after identical completed operations.
 * R4 Skip a configuration that was already reached with a subset of its indeterminate operations (memo.ts).
 * R5 The step after an indeterminate operation must depend on it; the order without it is tried anyway.
 * R6 Skip a growing state that cannot lead to the next read (search-plan.ts).
 * R7 and R8 apply to registers, in long searches (register-values.ts).
 *
 * Cost: up to n × states × 2^(concurrency + indeterminate operations) configurations. The stack is an array, so deep
 * searches cannot overflow. Source: Wing and Gong (1993) with the memoization of Lowe ("Testing for linearizability",
 * 2017), as in Porcupine.
 */
import { growArray } from '../../core/history/typed-arrays.ts'
import { CANNOT_REACH_READ, IMPOSSIBLE, type InternedModel } from './machine.ts'
import { VisitedConfigurations } from './memo.ts'
import type { OperationsByRegisterValue, RegisterValues } from './register-values.ts'
import type { SearchPlan } from './search-plan.ts'

export type SearchOutcome = 'linearizable' | 'violation' | 'undecided'

/** Which pruning rules are enabled. Benchmarks and tests turn some off. */
export interface PruningRules {
  readonly pureFirst: boolean
  readonly twins: boolean
  readonly needed: boolean
  readonly lookAhead: boolean
  /** The register-specific rules R7 and R8 are enabled after this many configurations. */
  readonly valuesAfter: number
}
export const allPruningRules: PruningRules = {
  pureFirst: true,
  twins: true,
  needed: true,
  lookAhead: true,
  valuesAfter: 2000,
}

/** The offsets of the fields in a stack frame: [cursor, before, k, state, mask…, used…]. */
const CURSOR = 0
/** The state before the last step if that step applied an indeterminate operation, otherwise -1. Rule R5 uses it. */
const BEFORE = 1
const K = 2
const STATE = 3
const MASK = 4

export class LinearizationSearch {
  configurations = 0
  /** The index, in completion order, of the first completion that the search has not got past. */
  deepest = 0
  private readonly used: number
  private readonly stride: number
  private readonly memo: VisitedConfigurations
  private stack: Int32Array
  private depth = -1
  private outcome: SearchOutcome = 'undecided'
  private values: RegisterValues | undefined
  private examined = 0

  /** @param createValueIndex builds the tables for the register-specific rules R7 and R8; omitted for other models */
  constructor(
    private readonly plan: SearchPlan,
    private readonly machine: InternedModel<unknown, unknown>,
    private readonly rules = allPruningRules,
    private readonly createValueIndex?: () => RegisterValues,
  ) {
    const maskWords = (plan.slots + 31) >>> 5
    const usedWords = (plan.optional + 31) >>> 5
    this.used = MASK + maskWords
    this.stride = this.used + usedWords
    this.memo = new VisitedConfigurations(maskWords, usedWords)
    this.stack = new Int32Array(this.stride * 64)
    this.stack[STATE] = machine.initial
    this.enter(0, -1)
  }

  /** The work so far, in configurations. One with many candidates counts several times. */
  get steps(): number {
    return this.configurations + Math.floor(this.examined / 16)
  }

  get bytes(): number {
    const values = this.values?.bytes ?? 0
    return this.memo.bytes + this.stack.byteLength + this.plan.bytes + this.machine.bytes + values
  }

  /**
   * Returns the linearization as operation numbers, once the outcome is `linearizable`. One step may apply several
   * operations: blind writes (R7) go before the chosen operation, and pure operations (R1) after it.
   */
  order(): number[] {
    const { plan, stride, stack } = this
    const order: number[] = []
    for (let frame = 0; frame <= this.depth; frame++) {
      const base = frame * stride
      const cursor = stack[base - stride + CURSOR]! - 1
      const chosen = frame === 0 ? -1 : this.candidate(stack[base - stride + K]!, cursor)
      const others = this.appliedSince(base).filter((rank) => rank !== chosen)
      const isPure = (rank: number): boolean => plan.pure[plan.cls[rank]!] === 1
      for (const rank of others) if (!isPure(rank)) order.push(plan.op[rank]!)
      if (chosen >= 0) order.push(plan.op[chosen]!)
      for (const rank of others) if (isPure(rank)) order.push(plan.op[rank]!)
    }
    return order
  }

  private candidate(k: number, cursor: number): number {
    const { offset, open, required } = this.plan
    const completed = offset[k + 1]! - offset[k]!
    return cursor < completed ? open[offset[k]! + cursor]! : required + cursor - completed
  }

  /** Returns the ranks of the operations that are applied in the stack frame at `base` but not in its parent. */
  private appliedSince(base: number): number[] {
    const { offset, open, required } = this.plan
    const { stack, stride } = this
    const k = stack[base + K]!
    const from = base === 0 ? 0 : stack[base - stride + K]!
    const ranks: number[] = []
    for (let rank = from; rank < k; rank++) ranks.push(rank)
    for (let entry = offset[k]!; k < required && entry < offset[k + 1]!; entry++)
      if (this.isApplied(base, open[entry]!)) ranks.push(open[entry]!)
    const before = base - stride
    return base === 0 ? ranks : ranks.filter((rank) => !(this.isOpen(from, rank) && this.isApplied(before, rank)))
  }

  /** Explores about this many more configurations, or fewer if each has very many candidates. */
  run(configurations: number): SearchOutcome {
    const until = this.configurations + configurations
    const maxExamined = this.examined + configurations * 256
    while (this.outcome === 'undecided' && this.configurations < until && this.examined < maxExamined) {
      if (this.values === undefined && this.configurations >= this.rules.valuesAfter)
        this.values = this.createValueIndex?.()
      if (this.depth < 0) this.outcome = 'violation'
      else if (!this.descend()) this.depth--
    }
    return this.outcome
  }

  /** Pushes the next unvisited child of the top stack frame. Returns false if there is none. */
  private descend(): boolean {
    const { plan, machine, stride } = this
    const base = this.depth * stride
    if (base + 2 * stride > this.stack.length) this.stack = growArray(this.stack, Int32Array)
    const { stack } = this
    const k = stack[base + K]!
    const state = stack[base + STATE]!
    const before = stack[base + BEFORE]!
    const nextRead = this.nextRead(base)
    const from = plan.offset[k]!
    const completed = plan.offset[k + 1]! - from
    const all = completed + plan.available[k]!
    for (let cursor = stack[base + CURSOR]!; cursor < all; cursor++) {
      this.examined++
      const optional = cursor - completed
      const op = optional < 0 ? plan.open[from + cursor]! : plan.required + optional
      if (optional < 0 && this.isApplied(base, op)) continue
      const cls = plan.cls[op]!
      const next = nextRead < 0 ? machine.step(state, cls) : machine.stepToward(state, cls, plan.cls[nextRead]!)
      if (next === CANNOT_REACH_READ && nextRead > this.deepest) this.deepest = nextRead
      if (next === IMPOSSIBLE || next === CANNOT_REACH_READ) continue
      if (optional < 0) {
        if (!this.isItsTurn(base, from + cursor)) continue
      } else if (next === state || !this.mayUse(base, optional, k)) continue
      if (before >= 0 && machine.step(before, cls) === next) continue
      stack[base + CURSOR] = cursor + 1
      if (this.visit(base, optional, op, next, state)) return true
    }
    stack[base + CURSOR] = all
    return false
  }

  /** Whether all identical operations that complete before the one at `open[entry]` have been applied (rule R2). */
  private isItsTurn(base: number, entry: number): boolean {
    const { open, twin } = this.plan
    if (!this.rules.twins) return true
    for (let other = twin[entry]!; other >= 0; other = twin[other]!)
      if (!this.isApplied(base, open[other]!)) return false
    return true
  }

  /**
   * Whether an indeterminate operation may be applied now. It must be unused, and no identical operation may be ahead
   * of it (R2, R3).
   */
  private mayUse(base: number, optional: number, k: number): boolean {
    const { plan } = this
    if (this.isUsed(base, optional)) return false
    if (!this.rules.twins) return true
    const before = plan.optionalTwin[optional]!
    if (before >= 0 && !this.isUsed(base, before)) return false
    const cls = plan.cls[plan.required + optional]
    this.examined += plan.offset[k + 1]! - plan.offset[k]!
    for (let entry = plan.offset[k]!; entry < plan.offset[k + 1]!; entry++) {
      const op = plan.open[entry]!
      if (plan.cls[op] === cls && !this.isApplied(base, op)) return false
    }
    return true
  }

  private isApplied(base: number, op: number): boolean {
    const slot = this.plan.slot[op]!
    return ((this.stack[base + MASK + (slot >>> 5)]! >>> (slot & 31)) & 1) === 1
  }

  private isUsed(base: number, optional: number): boolean {
    return ((this.stack[base + this.used + (optional >>> 5)]! >>> (optional & 31)) & 1) === 1
  }

  /** Applies an operation to the configuration at `base` and pushes the result. */
  private visit(base: number, optional: number, op: number, next: number, state: number): boolean {
    const { stack, stride } = this
    if (next !== state && this.losesNeededValue(base, op, state)) return false
    const to = base + stride
    for (let i = K; i < stride; i++) stack[to + i] = stack[base + i]!
    stack[to + STATE] = next
    if (optional < 0) this.complete(to, op)
    else stack[to + this.used + (optional >>> 5)]! |= 1 << (optional & 31)
    return this.enter(to, optional < 0 || !this.rules.needed ? -1 : state)
  }

  /**
   * Marks a completed operation as applied. If it is a plain write, also marks the unobserved writes that it overwrites
   * (rule R7).
   */
  private complete(base: number, op: number): void {
    this.mark(base, op)
    const { values, plan } = this
    if (values === undefined || !values.canHideWrites || !this.isBlind(op)) return
    const k = this.stack[base + K]!
    for (let entry = plan.offset[k]!; entry < plan.offset[k + 1]!; entry++) {
      const other = plan.open[entry]!
      if (!this.isBlind(other) || this.isApplied(base, other)) continue
      const value = values.installed[plan.cls[other]!]!
      if (!this.isAwaited(base, value, op) && !values.optionalObservers.some(value, 0, always)) this.mark(base, other)
    }
  }

  private isBlind(op: number): boolean {
    const cls = this.plan.cls[op]!
    return this.values!.installed[cls]! >= 0 && this.values!.observed[cls]! < 0
  }

  /** Whether a completed operation other than `except` has yet to be applied and observes `value`. */
  private isAwaited(base: number, value: number, except: number): boolean {
    return this.hasRemaining(this.values!.observers, base, value, except)
  }

  private hasRemaining(ranks: OperationsByRegisterValue, base: number, value: number, except: number): boolean {
    const k = this.stack[base + K]!
    const last = ranks.last(value)
    if (last < k) return false
    if (this.plan.since[last]! > k) return true
    return ranks.some(value, k, (rank) => rank !== except && !(this.isOpen(k, rank) && this.isApplied(base, rank)))
  }

  /**
   * Whether `op` overwrites a value that a remaining operation must observe and that nothing can install again (rule
   * R8).
   */
  private losesNeededValue(base: number, op: number, state: number): boolean {
    const { values } = this
    if (values === undefined) return false
    const value = values.of(this.machine, state)
    return (
      value >= 0 &&
      !this.hasRemaining(values.producers, base, value, op) &&
      this.isAwaited(base, value, op) &&
      !values.optionalProducers.some(value, 0, (optional) => !this.isUsed(base, optional))
    )
  }

  private mark(base: number, op: number): void {
    const slot = this.plan.slot[op]!
    this.stack[base + MASK + (slot >>> 5)]! |= 1 << (slot & 31)
  }

  /**
   * Applies the possible reads to the new configuration at `base` and pushes it. Returns false if the configuration is
   * pruned.
   */
  private enter(base: number, before: number): boolean {
    this.configurations++
    const { stack } = this
    stack[base + CURSOR] = 0
    stack[base + BEFORE] = this.applyPure(base) ? -1 : before
    const k = stack[base + K]!
    if (k > this.deepest) this.deepest = k
    if (k === this.plan.required) this.outcome = 'linearizable'
    if (!this.canReachRead(base)) return false
    if (!this.memo.add(stack, base + K)) return false
    this.depth = base / this.stride
    return true
  }

  /** Whether appends can still turn the state into the result of the next read (rule R6). */
  private canReachRead(base: number): boolean {
    const nextRead = this.nextRead(base)
    if (nextRead < 0 || this.machine.leadsTo(this.stack[base + STATE]!, this.plan.cls[nextRead]!)) return true
    if (nextRead > this.deepest) this.deepest = nextRead
    return false
  }

  /** Returns the rank of the next read, if no overwrite can come before it; otherwise -1. */
  private nextRead(base: number): number {
    const { ahead, required } = this.plan
    if (ahead === undefined || !this.rules.lookAhead) return -1
    const k = this.stack[base + K]!
    let read = ahead.read[k]!
    while (read < required && this.isOpen(k, read) && this.isApplied(base, read)) read = ahead.read[read + 1]!
    if (read === required) return -1
    const undone = ahead.overwritesInvoked[read]! - ahead.overwritesCompleted[k]!
    return undone === 0 || undone === this.countOverwrites(base, k) ? read : -1
  }

  /** Counts the overwrites that are running at the k-th completion and have already been applied. */
  private countOverwrites(base: number, k: number): number {
    const { ahead, offset, open, cls } = this.plan
    let done = 0
    for (let entry = offset[k]!; entry < offset[k + 1]!; entry++) {
      const op = open[entry]!
      if (ahead!.overwriting[cls[op]!] === 1 && this.isApplied(base, op)) done++
    }
    return done
  }

  private isOpen(k: number, rank: number): boolean {
    return rank >= k && this.plan.since[rank]! <= k
  }

  /**
   * Applies every read-only operation that the state allows (rule R1), and advances k. Returns whether it applied any.
   */
  private applyPure(base: number): boolean {
    const { plan, machine, stack } = this
    const state = stack[base + STATE]!
    let k = stack[base + K]!
    let hasApplied = false
    for (let passed = true; passed && k < plan.required;) {
      if (this.rules.pureFirst)
        for (let entry = plan.offset[k]!; entry < plan.offset[k + 1]!; entry++) {
          const op = plan.open[entry]!
          const cls = plan.cls[op]!
          if (plan.pure[cls] === 0 || machine.step(state, cls) !== state) continue
          if (this.isApplied(base, op)) continue
          this.mark(base, op)
          hasApplied = true
        }
      passed = false
      for (; k < plan.required && this.isApplied(base, k); k++) {
        const slot = plan.slot[k]!
        stack[base + MASK + (slot >>> 5)]! &= ~(1 << (slot & 31))
        passed = true
      }
    }
    stack[base + K] = k
    return hasApplied
  }
}

const always = (): boolean => true
