/**
 * Searches for an order that a problem allows. Choices with one alternative left are decided first; the others are
 * tried both ways, beginning with one that a plausible order breaks. Exponential at worst, so it has a budget of
 * steps.
 */
import type { Meter } from '../../../shared/limits.ts'
import { PartialOrder } from './partial-order.ts'
import type { Choice, Pair, Problem } from './problem.ts'

/** Choices that are looked at before the search gives up. */
const BUDGET = 20_000_000

/** Whether there is an order; undefined where the budget ended before that was known. @throws OutOfLimits */
export const isSolvable = (problem: Problem, meter: Meter): boolean | undefined => {
  const bytes = PartialOrder.bytes(problem.moments)
  meter.hold(bytes)
  const search = new Search(problem, meter)
  const found = search.begins() && search.goOn(problem.choices)
  meter.hold(-bytes)
  return search.isOver ? undefined : found
}

class Search {
  private readonly order: PartialOrder
  private steps = 0

  constructor(
    private readonly problem: Problem,
    private readonly meter: Meter,
  ) {
    this.order = new PartialOrder(problem.moments)
  }

  get isOver(): boolean {
    return this.steps > BUDGET
  }

  begins(): boolean {
    return this.problem.pairs.every(({ from, to }: Pair) => this.order.add(from, to))
  }

  /** Whether what is open can be chosen so that it holds together with what was chosen. */
  goOn(choices: readonly Choice[]): boolean {
    if (!this.concludes(choices)) return false
    const left = choices.filter((choice) => !this.order.decides(choice))
    const open = this.open(left)
    if (open === undefined) return true
    const mark = this.order.mark()
    for (const pair of [open.first, open.second]) {
      if (pair !== undefined && this.order.add(...pair) && this.goOn(left)) return true
      if (this.isOver) return false
      this.order.undo(mark)
    }
    return false
  }

  /** Adds what choices leave no alternative for, until there is no more; false where one has none left at all. */
  private concludes(choices: readonly Choice[]): boolean {
    for (let isNew = true; isNew && !this.isOver; ) {
      isNew = false
      for (const choice of choices) {
        this.steps++
        this.meter.step()
        if (this.order.decides(choice)) continue
        const forced = this.order.forced(choice, this.problem)
        if (forced === undefined) continue
        const only = choice[forced]
        if (only === undefined || !this.order.add(...only)) return false
        isNew = true
      }
    }
    return true
  }

  /** The next choice to try: one that a plausible order breaks; of a partial order one between two writers. */
  private open(choices: readonly Choice[]): Choice | undefined {
    return this.problem.partial
      ? choices.find(({ read }) => read === undefined)
      : brokenIn(this.order, choices)
  }
}

/**
 * A choice that a plausible order breaks, or undefined where it holds all. The order holds the pairs that are known; the next moment
 * is always the first that breaks no choice. O(moments² + choices), a few times
 */
export const brokenIn = (order: PartialOrder, choices: readonly Choice[]): Choice | undefined => {
  const placing = new Placing(order, choices)
  while (placing.left.length > 0) {
    const free = placing.left.filter((moment) => placing.waits[moment] === 0)
    const next = free.find((moment) => placing.broken(moment) === undefined)
    if (next === undefined) return placing.broken(free[0]!)
    placing.place(next)
  }
  return undefined
}

class Placing {
  left: number[]
  /** How many moments that are left must come before each one. */
  readonly waits: Int32Array
  private readonly placed: Uint8Array
  /** The choices of which each moment is the later one of a pair. */
  private readonly ending: readonly Choice[][]

  constructor(
    private readonly order: PartialOrder,
    choices: readonly Choice[],
  ) {
    this.left = Array.from({ length: order.size }, (_, moment) => moment)
    this.placed = new Uint8Array(order.size)
    this.waits = new Int32Array(order.size)
    for (const one of this.left)
      for (const other of this.left) if (order.precedes(one, other)) this.waits[other]!++
    this.ending = this.left.map(() => [])
    for (const choice of choices) {
      if (choice.first !== undefined) this.ending[choice.first[1]]!.push(choice)
      this.ending[choice.second[1]]!.push(choice)
    }
  }

  /** A choice of which neither pair could hold any more if a moment came next. */
  broken(moment: number): Choice | undefined {
    return this.ending[moment]!.find(
      ({ first, second }) => this.isLost(first, moment) && this.isLost(second, moment),
    )
  }

  place(moment: number): void {
    this.placed[moment] = 1
    this.left = this.left.filter((other) => other !== moment)
    for (const other of this.left) if (this.order.precedes(moment, other)) this.waits[other]!--
  }

  private isLost(pair: Choice['first'], next: number): boolean {
    if (pair === undefined) return true
    const [one, other] = pair
    return this.placed[one] === 0 && (other === next || this.placed[other] === 1)
  }
}
