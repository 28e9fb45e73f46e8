/**
 * Decides whether a history is sequentially consistent. Registers with unique values are decided by ordering their
 * blocks; everything else needs a search.
 */
import type { Limits, Stats } from '../../core/checker.ts'
import { type History, NONE } from '../../core/history/history.ts'
import type { Model } from '../../core/model.ts'
import { checkLimits, spendSteps } from '../../shared/limits.ts'
import { NEVER } from '../../shared/part.ts'
import { type RegisterColumns, toRegisterColumns } from '../../shared/registers/registers.ts'
import { linearizable } from '../linearizable/index.ts'
import { createBlocks, findProducers, type RegisterBlocks } from './blocks.ts'
import { BlockOrdering, type Refutation } from './order-blocks.ts'
import { groupByProcess, type ProcessOrderedHistory } from './program.ts'
import { SequentialSearch } from './search.ts'
import { findThinAirReads } from './thin-air.ts'

export type SequentialOutcome =
  | { readonly valid: true; readonly stats: Stats }
  | {
      readonly valid: false
      readonly stats: Stats
      readonly contradictions: readonly [Contradiction, ...Contradiction[]]
    }

export interface Contradiction {
  /** Positions of the invocations that contradict each other, ascending. */
  readonly core: readonly number[]
  /** Set if the contradiction was found by ordering blocks. */
  readonly refuted?: { readonly refutation: Refutation; readonly blocks: RegisterBlocks }
}

/**
 * Decides a register history by ordering its blocks (order-blocks.ts). If that method does not apply, returns the
 * reason.
 */
export const decideByBlocks = (all: RegisterColumns, limits: Limits): SequentialOutcome | string => {
  const thinAir = findThinAirReads(all)
  const [first, ...others] = thinAir.cores.map((core) => ({ core }))
  if (first !== undefined) {
    const stats = { operations: all.size, thinAirReads: thinAir.reads }
    return { valid: false, stats, contradictions: [first, ...others] }
  }
  const producer = findProducers(all)
  if (typeof producer === 'string') return producer
  const blocks = createBlocks(all, producer)
  const counts = { operations: all.size, processes: blocks.chains.size }
  const decision = new BlockOrdering(blocks, limits)
  const found = decision.run()
  const stats: Stats = {
    ...counts,
    rounds: decision.saturation.rounds,
    decisions: decision.decisions,
  }
  if (!(found instanceof Int32Array)) {
    const core = getPositions(all, addSources(blocks, found.core))
    return {
      valid: false,
      stats,
      contradictions: [{ core, refuted: { refutation: found, blocks } }],
    }
  }
  const counted = found.filter((node) => blocks.counts[node] === 1)
  if (isLegalOrder(all, counted)) return { valid: true, stats }
  if (all.differs.size > 0) return 'a failed compare-and-set only tells what the value was not'
  throw new Error('an order of blocks is no order of their operations')
}

/**
 * Adds, transitively, the writes that the operations observed and the operations that prove that an indeterminate
 * operation took effect.
 */
const addSources = (blocks: RegisterBlocks, ops: ReadonlySet<number>): ReadonlySet<number> => {
  const { producer, shownBy, registers: all } = blocks
  const closed = new Set(ops)
  for (const op of closed) {
    const source = all.observed[op] === NONE ? NONE : producer[all.observed[op]!]!
    if (source !== NONE) closed.add(source)
    if (all.end[op] === NEVER) closed.add(shownBy[op]!)
  }
  return closed
}

const getPositions = ({ start }: RegisterColumns, ops: ReadonlySet<number>): number[] =>
  [...ops].sort((a, b) => a - b).map((op) => start[op]!)

/**
 * Decides whether a history is sequentially consistent, trying the cheapest method first.
 * @throws LimitExceededError, UnsupportedOperationError
 */
export const decideSequential = <S, O>(history: History, model: Model<S, O>, limits: Limits): SequentialOutcome => {
  let why = 'the model is no register'
  if (model.registers !== undefined) {
    const outcome = decideByBlocks(toRegisterColumns(history, model.registers), limits)
    if (typeof outcome !== 'string') return outcome
    why = outcome
  }
  const brief = withStepLimit({ ...limits, isProofUnread: true }, LINEARIZABLE_POLLS)
  const linearizability = linearizable(model)(history, brief)
  if (linearizability.valid === true) return { valid: true, stats: { linearizable: 'yes' } }
  return new AlternatingSearch(groupByProcess(history, model), limits, why).run()
}

/**
 * How long to try proving linearizability, which implies sequential consistency. Counted in limit checks; about ten
 * seconds.
 */
const LINEARIZABLE_POLLS = 1000

/** Wraps `limits` so that they are also exceeded after `polls` checks. */
export const withStepLimit = (limits: Limits, polls: number): Limits => {
  let left = polls
  return {
    ...limits,
    exceeded: (bytes) => limits.exceeded(bytes) ?? (--left < 0 ? 'enough was tried' : undefined),
  }
}

/**
 * Alternates between searching each object alone and all objects together, with growing budgets. A search of one object
 * can find a violation cheaply, but only the joint search can show that the history is valid.
 */
export class AlternatingSearch<S, O> {
  private readonly joint: SequentialSearch<S, O>
  private perObject: { readonly part: number; readonly search: SequentialSearch<S, O> }[]

  constructor(
    private readonly program: ProcessOrderedHistory<S, O>,
    private readonly limits: Limits,
    private readonly why: string,
  ) {
    this.joint = new SequentialSearch(program, () => true)
    this.perObject =
      program.keys.length < 2
        ? []
        : program.keys.map((_, part) => ({
            part,
            search: new SequentialSearch(program, (op) => program.object[op] === part),
          }))
  }

  run(): SequentialOutcome {
    const { program } = this
    for (let budget = CONFIGURATIONS_PER_POLL; ; budget *= 4) {
      for (const { part, search } of this.perObject) {
        const outcome = this.continueSearch(search, budget)
        if (outcome === 'violation') return this.toViolation((op) => program.object[op] === part)
      }
      this.perObject = this.perObject.filter(({ search }) => search.run(0) === 'undecided')
      const outcome = this.continueSearch(this.joint, budget)
      if (outcome === 'violation') return this.toViolation(() => true)
      if (outcome === 'valid' || (budget === CONFIGURATIONS_PER_POLL && this.findsOrderWithFewIndeterminate()))
        return { valid: true, stats: this.stats() }
    }
  }

  /**
   * Runs short searches that apply at most 0, 1 or 2 operations of unknown outcome. They avoid a weakness of the full
   * search, which tries every subset of those operations before it undoes a wrong choice. An order found here is legal,
   * but finding none proves nothing.
   */
  private findsOrderWithFewIndeterminate(): boolean {
    if (!this.program.end.includes(NEVER)) return false
    return [0, 1, 2].some((maxIndeterminate) => {
      const search = new SequentialSearch(this.program, () => true, maxIndeterminate)
      return this.continueSearch(search, 2 * CONFIGURATIONS_PER_POLL) === 'valid'
    })
  }

  private continueSearch(search: SequentialSearch<S, O>, budget: number): ReturnType<SequentialSearch<S, O>['run']> {
    for (let done = 0; done < budget; done += CONFIGURATIONS_PER_POLL) {
      checkLimits(this.limits, this.joint.bytes + (search === this.joint ? 0 : search.bytes))
      const before = search.steps
      const outcome = search.run(CONFIGURATIONS_PER_POLL)
      spendSteps(this.limits, search.steps - before)
      if (outcome !== 'undecided') return outcome
    }
    return 'undecided'
  }

  private toViolation(wanted: (op: number) => boolean): SequentialOutcome {
    const core = [...this.program.start].filter((_, op) => wanted(op))
    return { valid: false, stats: this.stats(), contradictions: [{ core }] }
  }

  private stats(): Stats {
    return {
      operations: this.program.ops.length,
      processes: this.program.chains.length,
      configurations: this.joint.configurations,
      searched: this.why,
    }
  }
}

const CONFIGURATIONS_PER_POLL = 1024

/**
 * Whether the order contains every completed operation once, respects program order, and has each operation observe the
 * current value of its key. O(n).
 *
 * @param order operation numbers; larger numbers (nodes that mark the end of a block) are ignored
 */
export const isLegalOrder = (registers: RegisterColumns, order: Int32Array): boolean => {
  const { size, key, process, observed, installed, end, versions, differs } = registers
  const current = Int32Array.from({ length: versions.keys }, (_, initial) => initial)
  const lastOf = new Map<number, number>()
  const done = new Uint8Array(size)
  for (const op of order) {
    if (op >= size) continue
    if (done[op] === 1 || (lastOf.get(process[op]!) ?? NONE) >= op) return false
    done[op] = 1
    lastOf.set(process[op]!, op)
    const now = current[key[op]!]!
    if (observed[op] !== NONE && observed[op] !== now) return false
    if (differs.get(op) === now) return false
    if (installed[op] !== NONE) current[key[op]!] = installed[op]!
  }
  return done.every((was, op) => was === 1 || end[op] === NEVER)
}
