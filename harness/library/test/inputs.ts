/**
 * Computes the inputs of a test's actions. An input is a function of some choices and of the calls that have ended. A
 * plan stores the choices, as Hypothesis does (MacIver and Donaldson, "Test-Case Reduction via Test-Case Generation",
 * 2020), and each run computes the input again. So any part of a plan makes only calls that the test could make.
 *
 * Example: `read` has picked the eighth of ten notes, which call 17 had created. Its choice is `[7, 17]`. In a plan
 * that keeps only three notes, it picks the one that call 17 creates there, whatever its ID is. Without call 17, it
 * picks the last note.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Call } from '../../../checkers/core/history/history.ts'
import { tryOr } from '../../../checkers/core/try-or.ts'
import type { ActionCall } from '../../../checkers/data-types/invariants/calls.ts'
import type { CallChoices, Json } from '../../../checkers/shared/fault-events.ts'
import { binarySearch } from '../../../checkers/shared/sorting.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { deriveFromInt, random } from '../../base/random.ts'
import type { Random } from '../../plugin/random.ts'
import { toJson } from './perform.ts'
import type { InputContext } from './types.ts'

export interface InputSource {
  readonly f: string
  /** Whether clients repeat some of its calls. */
  readonly isRetried: boolean
  input(context: InputContext): unknown
}

/** One evaluation of an input function. */
interface Draw {
  readonly source: InputSource
  readonly id: number
  readonly value: Json
  /** Each random value, with the largest that was possible. */
  readonly choices: readonly { readonly value: number; readonly max: number }[]
  readonly hasReadCalls: boolean
}

/** Only the first choices of an input are traced to earlier calls, because a shuffle of all calls has thousands. */
const MAX_TRACED_CHOICES = 6
/** A search may plan one call twice. The second gets a number above this one. */
const SPARE_IDS = 1_000_000
const MAX_SEED = 2 ** 31 - 1

/**
 * As text, the context would give all calls the same input, and a correct application would seem to repeat their
 * effect.
 */
const refuseText = (): never => {
  throw new Error('it gets an object, and uses that as text or as a number; expected ({ id }) => …')
}

/** An input that picks from no items must wait until another call has created one. */
class NothingToPick extends Error {}

/**
 * Returns a `Random` that gives the `fixed` values first, as far as they are possible, and notes all values in
 * `choices`.
 */
const trackChoices = (source: Random, fixed: readonly number[], choices: Draw['choices'][number][]): Random => {
  const choose = (drawn: number, min: number, max: number, round = Math.floor): number => {
    const value = Math.max(min, Math.min(max, round(fixed[choices.length] ?? drawn)))
    choices.push({ value, max })
    return value
  }
  const int = (from: number, to: number): number => choose(source.int(from, to), from, to)
  const { pick, shuffle } = deriveFromInt(int)
  let seed: number | undefined
  return {
    get seed() {
      seed ??= int(0, MAX_SEED)
      return seed
    },
    int,
    float: () => choose(source.float(), 0, 1 - Number.EPSILON, Number),
    shuffle,
    pick: (items) => {
      if (items.length === 0) throw new NothingToPick()
      return pick(items)
    },
    fork: (label) => trackChoices(source.fork(label), fixed, choices),
  }
}

export class Inputs {
  private readonly calls: ActionCall[] = []
  /** The `id` of each of `calls`. A call from a handwritten plan has none. */
  private readonly ids: (number | undefined)[] = []
  private readonly draws = new WeakMap<Call, Draw>()
  /** The calls that have begun, by their IDs. */
  private readonly made = new Map<number, { readonly call: Call; readonly choices: CallChoices }>()

  /** Shows a call that has ended to later inputs. */
  add(call: ActionCall, id: number | undefined): void {
    this.calls.push(call)
    this.ids.push(id)
  }

  /** The first number from `least` on that no call has had. */
  findUnusedId(least = this.made.size + 1): number {
    let id = least
    while (this.made.has(id)) id++
    return id
  }

  /**
   * Draws a new call. Undefined if its input has nothing to pick yet.
   * @throws UsageError if the input function throws
   */
  draw(source: InputSource, id: number, chance: Random): Call | undefined {
    try {
      return this.toCall(this.evaluate(source, id, [], this.calls, chance))
    } catch (error) {
      if (error instanceof NothingToPick) return undefined
      throw new UsageError(`actions.${source.f}.input: ${messageOf(error)}`)
    }
  }

  /**
   * Returns the call that these choices give now. Undefined if the input function throws, so that the test could not
   * make it.
   */
  replay(source: InputSource, planned: CallChoices): Call | undefined {
    const first = this.made.get(planned.id)?.call
    if (first?.f === source.f && source.isRetried) return first
    const id = first === undefined ? planned.id : this.findUnusedId(SPARE_IDS)
    const values = (planned.random ?? []).map((one) => (Array.isArray(one) ? one[0] : one))
    for (const [nth, one] of (planned.random ?? []).entries()) {
      if (!Array.isArray(one)) continue
      // If the picked call is the last one that the input sees, the largest possible value picks it. Its retries have
      // its ID too.
      const found = this.ids.flatMap((other, at) =>
        other === one[1] ? (this.attempt(source, id, values, at + 1)?.choices[nth]?.value ?? []) : [],
      )
      if (found.length > 0) values[nth] = Math.max(...found)
    }
    const draw = this.attempt(source, id, values, this.calls.length)
    return draw && this.toCall(draw)
  }

  /**
   * Notes that a call begins, and returns its choices. It finds the origins of the input by leaving out the latest
   * calls.
   */
  record(call: Call): CallChoices | undefined {
    const draw = this.draws.get(call)
    if (draw === undefined) return undefined
    const { source, id, hasReadCalls } = draw
    const known = this.made.get(id)
    if (known !== undefined) return known.choices
    const values = draw.choices.map(({ value }) => value)
    const redraw = (length: number) => this.attempt(source, id, values, length)
    const most = hasReadCalls ? this.calls.length : 0
    const random = values.map((value, nth): number | [number, number] => {
      if (nth >= MAX_TRACED_CHOICES) return value
      const length = binarySearch(0, most, (some) => redraw(some)?.choices[nth]?.value === value)
      const picked = this.ids[length - 1]
      return picked && redraw(length)?.choices[nth]?.max === value ? [value, picked] : value
    })
    const length = binarySearch(0, most, (some) => isDeepStrictEqual(redraw(some)?.value, draw.value))
    const after = this.ids[length - 1]
    const choices = { id, ...(random.length > 0 && { random }), ...omitUndefined({ after }) }
    this.made.set(id, { call, choices })
    return choices
  }

  hasReadCalls(call: Call): boolean {
    return this.draws.get(call)?.hasReadCalls === true
  }

  private toCall(draw: Draw): Call {
    const call = { f: draw.source.f, value: draw.value }
    this.draws.set(call, draw)
    return call
  }

  /** Evaluates an input as if only the first `length` calls had ended. Undefined if it throws. */
  private attempt(source: InputSource, id: number, values: readonly number[], length: number) {
    return tryOr(undefined, () => this.evaluate(source, id, values, this.calls.slice(0, length), random(id)))
  }

  private evaluate(
    source: InputSource,
    id: number,
    fixed: readonly number[],
    calls: readonly ActionCall[],
    chance: Random,
  ): Draw {
    const choices: Draw['choices'][number][] = []
    let hasReadCalls = false
    const context = {
      id,
      random: trackChoices(chance, fixed, choices),
      get calls() {
        hasReadCalls = true
        return calls
      },
      [Symbol.toPrimitive]: refuseText,
    }
    const input = source.input(context)
    if (input instanceof Promise) throw new Error('it returned a promise, expected the input')
    return { source, id, value: toJson(input), choices, hasReadCalls }
  }
}
