/**
 * Searches for a total order of all operations that respects program order and that the model allows. Works for any
 * model.
 *
 * The search interleaves the processes depth first and skips configurations that it has already visited. A
 * configuration is the progress of each process and the state of each object. A pure operation, such as a read, is
 * applied as soon as the state allows it. Other operations are tried in completion order.
 *
 * Example: process 1 writes 1, and process 2 later reads nil. The initial state allows the read, so it is applied first
 * and the write follows.
 *
 * Cost: up to (operations per process + 1)^processes configurations for each combination of object states.
 * Source: adapted from the linearizability search of Wing and Gong (1993) and Lowe (2017).
 */
import { NEVER } from '../../shared/part.ts'
import { IMPOSSIBLE } from '../linearizable/machine.ts'
import { VisitedConfigurations } from '../linearizable/memo.ts'
import type { ProcessOrderedHistory } from './program.ts'

export type SequentialSearchOutcome = 'valid' | 'violation' | 'undecided'

export class SequentialSearch<S, O> {
  configurations = 0
  deepest = 0
  /** The operations applied so far. This is a legal order if the outcome is `valid`. */
  readonly trail: number[] = []
  /** For each operation in `trail`, its process and the previous state of its object. Backtracking restores them. */
  private readonly chainOf: number[] = []
  private readonly previousState: number[] = []
  /** For each choice point, the length of `trail` before the choice, and the rank of the operation tried last. */
  private readonly choicePoints: number[] = []
  private readonly tried: number[] = []
  /** The current configuration: how many operations each process has applied, followed by the state of each object. */
  private readonly now: Int32Array
  private readonly stateAt: Int32Array
  private readonly chains: readonly (readonly number[])[]
  private readonly rank: Int32Array
  private readonly memo: VisitedConfigurations
  private remaining: number
  private indeterminate = 0
  private outcome: SequentialSearchOutcome = 'undecided'
  private hasStarted = false

  /**
   * @param wanted whether an operation takes part in the search
   * @param maxIndeterminate the maximum number of operations of unknown outcome to choose. With a limit, the outcome
   * `violation` proves nothing.
   */
  constructor(
    private readonly program: ProcessOrderedHistory<S, O>,
    wanted: (op: number) => boolean,
    private readonly maxIndeterminate = Number.POSITIVE_INFINITY,
  ) {
    const { end, keys, start } = program
    this.chains = program.chains.map((chain) => chain.filter(wanted)).filter((chain) => chain.length > 0)
    this.rank = end.map((at, op) => (at === NEVER ? NEVER - end.length + op : at))
    const width = Math.max(2, this.chains.length + keys.length)
    this.now = new Int32Array(width)
    this.memo = new VisitedConfigurations(width - 2, 0)
    this.remaining = start.filter((_, op) => wanted(op) && end[op] !== NEVER).length
    this.stateAt = this.now.subarray(this.chains.length)
  }

  /** The work so far. A configuration has a field for each process and object, so it counts as several steps. */
  get steps(): number {
    return this.configurations * Math.max(4, this.now.length >> 1)
  }

  get bytes(): number {
    const machines = new Set(this.program.machines)
    const held = this.memo.bytes + this.trail.length * 32
    return [...machines].reduce((sum, { bytes }) => sum + bytes, held)
  }

  /** Continues the search for about `budget` more configurations. */
  run(budget: number): SequentialSearchOutcome {
    const until = this.configurations + budget
    if (!this.hasStarted) {
      this.hasStarted = true
      this.enter()
    }
    while (this.outcome === 'undecided' && this.configurations < until) this.advance()
    return this.outcome
  }

  /** Tries the next candidate at the latest choice point, or backtracks. */
  private advance(): void {
    const at = this.choicePoints.length - 1
    if (at < 0) {
      this.outcome = 'violation'
      return
    }
    this.undo(this.choicePoints[at]!)
    const chain = this.candidate(this.tried[at]!)
    if (chain < 0) {
      this.choicePoints.pop()
      this.tried.pop()
      return
    }
    this.tried[at] = this.rank[this.next(chain)]!
    this.perform(chain)
    this.enter()
  }

  /** Applies all possible reads, then makes the current configuration a choice point unless it was already visited. */
  private enter(): void {
    this.performPure()
    if (this.trail.length > this.deepest) this.deepest = this.trail.length
    if (this.remaining === 0) this.outcome = 'valid'
    else if (this.memo.add(this.now, 0)) {
      this.configurations++
      this.choicePoints.push(this.trail.length)
      this.tried.push(-1)
    }
  }

  private performPure(): void {
    const { classes } = this.program
    for (let moved = true; moved;) {
      moved = false
      for (let chain = 0; chain < this.chains.length; chain++)
        for (;;) {
          const op = this.next(chain)
          if (op < 0 || classes.pure[classes.of[op]!] === 0 || !this.isPossible(op)) break
          this.perform(chain)
          moved = true
        }
    }
  }

  /**
   * Returns the process to try next, or -1. Its next operation is possible and has the lowest rank greater than
   * `above`.
   */
  private candidate(above: number): number {
    let best = -1
    // Indeterminate operations have the highest ranks, so lowering this bound excludes them once their quota is used.
    let least = this.indeterminate < this.maxIndeterminate ? NEVER : NEVER - this.rank.length
    for (let chain = 0; chain < this.chains.length; chain++) {
      const op = this.next(chain)
      if (op < 0) continue
      const rank = this.rank[op]!
      if (rank <= above || rank >= least || !this.isPossible(op)) continue
      best = chain
      least = rank
    }
    return best
  }

  private next(chain: number): number {
    return this.chains[chain]![this.now[chain]!] ?? -1
  }

  private isPossible(op: number): boolean {
    const { machines, classes, object } = this.program
    const at = object[op]!
    return machines[at]!.step(this.stateAt[at]!, classes.of[op]!) !== IMPOSSIBLE
  }

  private perform(chain: number): void {
    const { machines, classes, end } = this.program
    const op = this.next(chain)
    const object = this.program.object[op]!
    this.trail.push(op)
    this.previousState.push(this.stateAt[object]!)
    this.stateAt[object] = machines[object]!.step(this.stateAt[object]!, classes.of[op]!)
    this.now[chain]!++
    if (end[op] !== NEVER) this.remaining--
    else this.indeterminate++
    this.chainOf.push(chain)
  }

  private undo(length: number): void {
    const { object, end } = this.program
    while (this.trail.length > length) {
      const op = this.trail.pop()!
      this.stateAt[object[op]!] = this.previousState.pop()!
      this.now[this.chainOf.pop()!]!--
      if (end[op] !== NEVER) this.remaining++
      else this.indeterminate--
    }
  }
}
