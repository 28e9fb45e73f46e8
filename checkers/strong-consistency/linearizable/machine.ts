/**
 * Wraps a model as a state machine over small integers. States and operation classes are interned. Transitions are kept in a
 * fixed-size direct-mapped cache, so a collision only costs another call to the model.
 */
import { numberFor } from '../../core/maps.ts'
import type { Model, Primitive } from '../../core/model.ts'

/** What `step` returns for an operation that is not possible in a state. */
export const IMPOSSIBLE = -1
/** What `stepToward` returns if the state after the operation cannot lead to the next read. */
export const CANNOT_REACH_READ = -2

const largestCache = 2 ** 18

export class InternedModel<S, O> {
  readonly initial = 0
  bytes: number
  private readonly states: S[] = []
  private readonly ids = new Map<Primitive, number>()
  /** Each cache line is [state + 1, class, next state]. */
  private readonly cache: Int32Array
  private readonly mask: number

  /** @param ops one operation of each class */
  constructor(
    private readonly model: Model<S, O>,
    private readonly ops: readonly O[],
  ) {
    let lines = 64
    while (lines < ops.length * 8 && lines < largestCache) lines *= 2
    this.cache = new Int32Array(lines * 3)
    this.mask = lines - 1
    this.bytes = this.cache.byteLength
    this.intern(model.init)
  }

  /** The state after an operation of a class, or IMPOSSIBLE. */
  step(state: number, cls: number): number {
    const line = this.line(state, cls)
    const { cache } = this
    if (cache[line] === state + 1 && cache[line + 1] === cls) return cache[line + 2]!
    return this.learn(state, cls, line, this.model.step(this.states[state]!, this.ops[cls]!))
  }

  /**
   * Like `step`, for models whose state grows, but returns CANNOT_REACH_READ if the new state cannot lead to the value that class
   * `read` returned. Most states cannot, and this avoids interning them, which is the expensive part.
   */
  stepToward(state: number, cls: number, read: number): number {
    const line = this.line(state, cls)
    const { cache, ops, model } = this
    if (cache[line] === state + 1 && cache[line + 1] === cls) return cache[line + 2]!
    const after = model.step(this.states[state]!, ops[cls]!)
    if (after !== undefined && model.growing?.leadsTo(after, ops[read]!) === false)
      return CANNOT_REACH_READ
    return this.learn(state, cls, line, after)
  }

  private line(state: number, cls: number): number {
    return ((Math.imul(state, this.ops.length) + cls) & this.mask) * 3
  }

  private learn(state: number, cls: number, line: number, after: S | undefined): number {
    const { cache } = this
    const next = after === undefined ? IMPOSSIBLE : this.intern(after)
    cache[line] = state + 1
    cache[line + 1] = cls
    cache[line + 2] = next
    return next
  }

  leadsTo(state: number, cls: number): boolean {
    return this.model.growing?.leadsTo(this.states[state]!, this.ops[cls]!) ?? true
  }

  key(state: number): Primitive {
    return this.model.stateKey(this.states[state]!)
  }

  private intern(state: S): number {
    const key = this.model.stateKey(state)
    const id = numberFor(this.ids, key)
    if (id < this.states.length) return id
    this.states.push(state)
    this.bytes += 64 + (typeof key === 'string' ? key.length : 0)
    return id
  }
}
