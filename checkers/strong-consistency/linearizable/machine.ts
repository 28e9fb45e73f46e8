/**
 * A model as a state machine on small numbers. States and operation classes are interned, and `step` uses a
 * direct-mapped cache of fixed size: an overwritten cache line costs one more call of the model.
 */
import { numberFor } from '../../core/maps.ts'
import type { Model, Primitive } from '../../core/model.ts'

/** What `step` returns for an operation that is not possible in a state. */
export const IMPOSSIBLE = -1
/** What `stepToward` returns if the state after the operation cannot lead to the next read. */
export const ASTRAY = -2

const largestCache = 2 ** 18

export class Machine<S, O> {
  readonly initial = 0
  bytes: number
  private readonly states: S[] = []
  private readonly ids = new Map<Primitive, number>()
  /** Lines of [state + 1, class, next]. */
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
   * `step` for growing states, but ASTRAY if the state after it cannot lead to what the pure class `read` saw.
   * Most states cannot, and interning them would cost the most.
   */
  stepToward(state: number, cls: number, read: number): number {
    const line = this.line(state, cls)
    const { cache, ops, model } = this
    if (cache[line] === state + 1 && cache[line + 1] === cls) return cache[line + 2]!
    const after = model.step(this.states[state]!, ops[cls]!)
    if (after !== undefined && model.growing?.leadsTo(after, ops[read]!) === false) return ASTRAY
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
