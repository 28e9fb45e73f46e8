/**
 * Describes a minimized violation in one sentence. Names a read that is stale or returned a value that was never written,
 * and otherwise lists the operations. Makes no claims about values in `elsewhere`, because operations outside the proof may
 * have written them.
 *
 * A read of v is stale if some operation x completed before the read began, wrote or saw another value, and took effect
 * after every write of v.
 */
import type { History } from '../../core/history/history.ts'
import { getObjectModel, type Model, type Part, type Primitive, show } from '../../core/model.ts'
import { NEVER } from '../../shared/part.ts'
import { OperationFormatter } from './operation-formatter.ts'

interface Explanation {
  readonly type: 'stale-read' | 'nonlinearizable'
  readonly summary: string
}

/**
 * Longer proofs are only listed, because finding the read takes cubic time. A proof can be this long when the limits cut its
 * minimization short, and then the check would be killed before it reports the violation.
 */
const MOST_EXPLAINED = 200

/** @param elsewhere values that operations outside the violation may have written */
export const explainViolation = <S, O>(
  history: History,
  proof: Part<O>,
  model: Model<S, O>,
  elsewhere: ReadonlySet<Primitive> = new Set(),
): Explanation => {
  const explainer = new ViolationExplainer(history, proof, model, elsewhere)
  const read = proof.ops.length <= MOST_EXPLAINED ? explainer.explainRead() : undefined
  const { type, summary } = read ?? {
    type: 'nonlinearizable',
    summary: explainer.describeAll(),
  }
  return { type, summary: proof.key === undefined ? summary : `key ${proof.key}: ${summary}` }
}

class ViolationExplainer<S, O> extends OperationFormatter<S, O> {
  /** By operation: the value that it observed, and the value that it installed. */
  private readonly seen: readonly (Primitive | undefined)[]
  private readonly left: readonly (Primitive | undefined)[]
  private readonly initial: Primitive

  constructor(
    history: History,
    proof: Part<O>,
    model: Model<S, O>,
    private readonly elsewhere: ReadonlySet<Primitive>,
  ) {
    super(history, proof, model)
    this.seen = proof.ops.map((op) => model.observed?.(op)?.value)
    this.left = proof.ops.map((op) => model.installed?.(op)?.value)
    this.initial = model.stateKey(getObjectModel(model, proof.key).init)
  }

  /** Finds a read that is stale or returned a value that was never written. */
  explainRead(): Explanation | undefined {
    const { ops, start, end } = this.proof
    for (let read = ops.length - 1; read >= 0; read--) {
      const value = this.seen[read]
      if (value === undefined || end[read] === NEVER || this.elsewhere.has(value)) continue
      const writers = this.writers(value)
      if (writers.length === 0 && value !== this.initial)
        return { type: 'nonlinearizable', summary: this.describeUnwritten(read, value) }
      const type = this.model.pure(ops[read]!) ? 'stale-read' : 'nonlinearizable'
      for (let x = ops.length - 1; x >= 0; x--)
        if (this.movedOn(x, value, start[read]!))
          return { type, summary: this.describeStale(read, x, value, writers) }
    }
    return undefined
  }

  private writers(value: Primitive): number[] {
    return this.left.flatMap((left, op) => (left === value ? [op] : []))
  }

  /** Whether `x` shows that the value was overwritten before `start` and never written again. */
  private movedOn(x: number, value: Primitive, start: number): boolean {
    if (this.proof.end[x]! >= start) return false
    const left = this.left[x]
    const shown = left ?? this.seen[x]
    if (shown === undefined || shown === value) return false
    if (this.writers(value).every((writer) => this.isBefore(writer, x))) return true
    const asked = new Set<string>()
    return left === undefined ? this.cameAfter(shown, value, asked) : this.later(x, value, asked)
  }

  /** Whether every write of `after` took effect later than every write of `value`. */
  private cameAfter(after: Primitive, value: Primitive, asked: Set<string>): boolean {
    const sources = this.writers(after)
    return (
      after !== this.initial &&
      !this.elsewhere.has(after) &&
      sources.length > 0 &&
      sources.every((source) => this.later(source, value, asked))
    )
  }

  /** Whether an operation took effect later than every write of `value`, in every possible order. */
  private later(op: number, value: Primitive, asked: Set<string>): boolean {
    const question = `${op} ${typeof value} ${value}`
    const writers = this.writers(value)
    if (asked.has(question) || writers.includes(op) || this.elsewhere.has(value)) return false
    asked.add(question)
    const laterThan = (writer: number): boolean => {
      if (this.isBefore(writer, op)) return true
      const from = this.seen[writer]
      return from !== undefined && from !== value && this.later(op, from, asked)
    }
    if (writers.every(laterThan)) return true
    const from = this.seen[op]
    if (from === undefined) return false
    if (from === value) return writers.length === 1 && value !== this.initial
    return this.cameAfter(from, value, asked)
  }

  private isBefore(one: number, other: number): boolean {
    return this.proof.end[one]! < this.proof.start[other]!
  }

  private describeUnwritten(read: number, value: Primitive): string {
    const failed = this.describeFailedAttempt(
      read,
      (op) => this.model.installed?.(op)?.value === value,
    )
    return `${this.doesDuring(read)}, although ${show(value)} had not been written by then${failed}`
  }

  private describeStale(
    read: number,
    x: number,
    value: Primitive,
    writers: readonly number[],
  ): string {
    const { end, start } = this.proof
    const [last] = writers.toSorted((a, b) => end[b]! - end[a]!)
    const origin =
      last === undefined
        ? `${show(value)} is the value before the first write`
        : end[last]! < start[x]!
          ? `${show(value)} was last written before that, by process ${this.process(last)}, ${this.over(last)}`
          : `in every order that came after process ${this.process(last)} left ${show(value)}`
    return `${this.doesDuring(read)}, although ${this.does(x)}, ${this.over(x)}; ${origin}`
  }

  private over(op: number): string {
    const how = this.model.pure(this.proof.ops[op]!) ? 'completed' : 'acknowledged'
    return `${how} at ${this.moment(this.proof.end[op]!)}`
  }
}
