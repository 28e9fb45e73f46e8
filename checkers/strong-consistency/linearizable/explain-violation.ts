/**
 * Describes a minimized violation in one sentence. Names a read that is stale or returned a value that was never
 * written, and otherwise lists the operations. Makes no claims about values in `writtenElsewhere`, because operations
 * outside the proof may have written them.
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
 * A proof with more operations is only listed, because finding its stale read takes cubic time. Proofs get this long
 * when the limits cut minimization short, and the check would then be killed before it reports the violation.
 */
const MAX_EXPLAINED_OPERATIONS = 200

/**
 * Returns the anomaly type and a one-sentence summary of a violation.
 * @param writtenElsewhere values that operations outside the proof may have written
 */
export const explainViolation = <S, O>(
  history: History,
  proof: Part<O>,
  model: Model<S, O>,
  writtenElsewhere: ReadonlySet<Primitive> = new Set(),
): Explanation => {
  const explainer = new ViolationExplainer(history, proof, model, writtenElsewhere)
  const read = proof.ops.length <= MAX_EXPLAINED_OPERATIONS ? explainer.explainRead() : undefined
  const { type, summary } = read ?? {
    type: 'nonlinearizable',
    summary: explainer.describeAll(),
  }
  return { type, summary: proof.key === undefined ? summary : `key ${proof.key}: ${summary}` }
}

class ViolationExplainer<S, O> extends OperationFormatter<S, O> {
  /** For each operation, the value that it observed and the value that it installed. */
  private readonly observed: readonly (Primitive | undefined)[]
  private readonly installed: readonly (Primitive | undefined)[]
  private readonly writersByValue: ReadonlyMap<Primitive | undefined, readonly number[]>
  private readonly initial: Primitive

  constructor(
    history: History,
    proof: Part<O>,
    model: Model<S, O>,
    private readonly writtenElsewhere: ReadonlySet<Primitive>,
  ) {
    super(history, proof, model)
    this.observed = proof.ops.map((op) => model.observed?.(op)?.value)
    this.installed = proof.ops.map((op) => model.installed?.(op)?.value)
    this.writersByValue = Map.groupBy(this.installed.keys(), (op) => this.installed[op])
    this.initial = model.stateKey(getObjectModel(model, proof.key).init)
  }

  /** Finds a read that is stale or returned a value that was never written. */
  explainRead(): Explanation | undefined {
    const { ops, start, end } = this.proof
    for (let read = ops.length - 1; read >= 0; read--) {
      const value = this.observed[read]
      if (value === undefined || end[read] === NEVER || this.writtenElsewhere.has(value)) continue
      const writers = this.writers(value)
      if (writers.length === 0 && value !== this.initial)
        return { type: 'nonlinearizable', summary: this.describeUnwritten(read, value) }
      const type = this.model.pure(ops[read]!) ? 'stale-read' : 'nonlinearizable'
      for (let x = ops.length - 1; x >= 0; x--)
        if (this.showsOverwrite(x, value, start[read]!))
          return { type, summary: this.describeStale(read, x, value, writers) }
    }
    return undefined
  }

  private writers(value: Primitive): readonly number[] {
    return this.writersByValue.get(value) ?? []
  }

  /** Whether `x` shows that the value was overwritten before `start` and never written again. */
  private showsOverwrite(x: number, value: Primitive, start: number): boolean {
    if (this.proof.end[x]! >= start) return false
    const written = this.installed[x]
    const shown = written ?? this.observed[x]
    if (shown === undefined || shown === value) return false
    if (this.writers(value).every((writer) => this.isBefore(writer, x))) return true
    const visited = new Set<string>()
    return written === undefined ? this.isValueLater(shown, value, visited) : this.isOperationLater(x, value, visited)
  }

  /** Whether every write of `after` took effect later than every write of `value`. */
  private isValueLater(after: Primitive, value: Primitive, visited: Set<string>): boolean {
    const sources = this.writers(after)
    return (
      after !== this.initial &&
      !this.writtenElsewhere.has(after) &&
      sources.length > 0 &&
      sources.every((source) => this.isOperationLater(source, value, visited))
    )
  }

  /** Whether an operation took effect later than every write of `value`, in every possible order. */
  private isOperationLater(op: number, value: Primitive, visited: Set<string>): boolean {
    const visitKey = `${op} ${typeof value} ${value}`
    const writers = this.writers(value)
    if (visited.has(visitKey) || writers.includes(op) || this.writtenElsewhere.has(value)) return false
    visited.add(visitKey)
    const laterThan = (writer: number): boolean => {
      if (this.isBefore(writer, op)) return true
      const from = this.observed[writer]
      return from !== undefined && from !== value && this.isOperationLater(op, from, visited)
    }
    if (writers.every(laterThan)) return true
    const from = this.observed[op]
    if (from === undefined) return false
    if (from === value) return writers.length === 1 && value !== this.initial
    return this.isValueLater(from, value, visited)
  }

  private isBefore(one: number, other: number): boolean {
    return this.proof.end[one]! < this.proof.start[other]!
  }

  private describeUnwritten(read: number, value: Primitive): string {
    const failed = this.describeFailedAttempt(read, (op) => this.model.installed?.(op)?.value === value)
    return `${this.describeWithTimes(read)}, although ${show(value)} had not been written by then${failed}`
  }

  private describeStale(read: number, x: number, value: Primitive, writers: readonly number[]): string {
    const { end, start } = this.proof
    const [last] = writers.toSorted((a, b) => end[b]! - end[a]!)
    const origin =
      last === undefined
        ? `${show(value)} is the value before the first write`
        : end[last]! < start[x]!
          ? `${show(value)} was last written before that, by process ${this.process(last)}, ${this.describeCompletion(last)}`
          : `that must have happened after process ${this.process(last)} wrote ${show(value)}`
    return `${this.describeWithTimes(read)}, although ${this.describeAction(x)}, ${this.describeCompletion(x)}; ${origin}`
  }

  private describeCompletion(op: number): string {
    const how = this.model.pure(this.proof.ops[op]!) ? 'completed' : 'acknowledged'
    return `${how} at ${this.moment(this.proof.end[op]!)}`
  }
}
