/**
 * Wraps a model as a state machine over small integers. States and operation classes are interned. Transitions are kept
 * in a direct-mapped cache that grows as it fills, so a collision only costs another call to the model.
 */
import { internKey } from '../../core/maps.ts'
import type { Model, Primitive } from '../../core/model.ts'

/** `step` returns this if the model does not allow the operation in the state. */
export const IMPOSSIBLE = -1
/** `stepToward` returns this if the state after the operation cannot lead to the next read. */
export const CANNOT_REACH_READ = -2

const MAX_CACHE_LINES = 2 ** 19

export class InternedModel<S, O> {
  readonly initial = 0
  bytes: number
  private readonly states: S[] = []
  private readonly ids = new Map<Primitive, number>()
  /** Each cache line is [state + 1, class, next state]. */
  private cache: Int32Array
  private mask: number
  private misses = 0

  /** @param ops one operation of each class */
  constructor(
    private readonly model: Model<S, O>,
    private readonly ops: readonly O[],
  ) {
    let lines = 64
    while (lines < ops.length * 8 && lines < MAX_CACHE_LINES / 2) lines *= 2
    this.cache = new Int32Array(lines * 3)
    this.mask = lines - 1
    this.bytes = this.cache.byteLength
    this.intern(model.init)
  }

  /** Applies an operation of class `cls` to a state. Returns the next state, or IMPOSSIBLE. */
  step(state: number, cls: number): number {
    const line = this.line(state, cls)
    const { cache } = this
    if (cache[line] === state + 1 && cache[line + 1] === cls) return cache[line + 2]!
    return this.cacheTransition(state, cls, line, this.model.step(this.states[state]!, this.ops[cls]!))
  }

  /**
   * Like `step`, but returns CANNOT_REACH_READ if appends cannot turn the new state into the result of the read in
   * class `read`. Most states fail this test, so it saves the cost of interning them.
   */
  stepToward(state: number, cls: number, read: number): number {
    const line = this.line(state, cls)
    const { cache, ops, model } = this
    if (cache[line] === state + 1 && cache[line + 1] === cls) return cache[line + 2]!
    const after = model.step(this.states[state]!, ops[cls]!)
    if (after !== undefined && model.growing?.leadsTo(after, ops[read]!) === false) return CANNOT_REACH_READ
    return this.cacheTransition(state, cls, line, after)
  }

  private line(state: number, cls: number): number {
    return ((Math.imul(state, this.ops.length) + cls) & this.mask) * 3
  }

  private cacheTransition(state: number, cls: number, line: number, after: S | undefined): number {
    const { cache } = this
    const next = after === undefined ? IMPOSSIBLE : this.intern(after)
    cache[line] = state + 1
    cache[line + 1] = cls
    cache[line + 2] = next
    if (++this.misses * 8 > this.mask && this.mask + 1 < MAX_CACHE_LINES) this.growCache()
    return next
  }

  private growCache(): void {
    const old = this.cache
    this.cache = new Int32Array(old.length * 2)
    this.mask = this.mask * 2 + 1
    this.bytes += old.byteLength
    for (let from = 0; from < old.length; from += 3) {
      if (old[from] === 0) continue
      const to = this.line(old[from]! - 1, old[from + 1]!)
      for (let field = 0; field < 3; field++) this.cache[to + field] = old[from + field]!
    }
  }

  leadsTo(state: number, cls: number): boolean {
    return this.model.growing?.leadsTo(this.states[state]!, this.ops[cls]!) ?? true
  }

  key(state: number): Primitive {
    return this.model.stateKey(this.states[state]!)
  }

  private intern(state: S): number {
    const key = this.model.stateKey(state)
    const id = internKey(this.ids, key)
    if (id < this.states.length) return id
    this.states.push(state)
    this.bytes += 64 + (typeof key === 'string' ? key.length : 0)
    return id
  }
}
