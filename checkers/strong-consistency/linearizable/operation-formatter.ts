/** Describes the operations of a violation with their processes and times. */
import { FAIL, type History, NEMESIS, NONE } from '../../core/history/history.ts'
import type { Model, Part } from '../../core/model.ts'
import { NEVER } from '../../shared/part.ts'

/** The maximum number of operations that a summary lists. */
export const MAX_OPERATIONS_SHOWN = 8

export class OperationFormatter<S, O> {
  /** Decimal places for times in seconds: 3, or 6 if milliseconds do not tell the events apart. */
  private readonly digits: number

  constructor(
    protected readonly history: History,
    protected readonly proof: Part<O>,
    protected readonly model: Model<S, O>,
  ) {
    const { time } = history.columns
    const at = [...proof.start, ...proof.end].filter((position) => position !== NEVER)
    const distinct = [...new Set(at.map((position) => time[position]!))]
    const milliseconds = new Set(distinct.map((ns) => Math.round(ns / 1e6)))
    this.digits = milliseconds.size === distinct.length ? 3 : 6
  }

  describeAll(): string {
    const { length } = this.proof.ops
    // Show the last operations, because the offending operation is at the end of a proof.
    const shown = [...this.proof.ops.keys()].slice(-MAX_OPERATIONS_SHOWN).map((op) => this.describeWithTimes(op))
    const more = length > MAX_OPERATIONS_SHOWN ? `${length - MAX_OPERATIONS_SHOWN} earlier ones; ` : ''
    return length === 1
      ? `${shown[0]}, which is not possible in any order`
      : `no order of these ${length} operations explains them all: ${more}${shown.join('; ')}`
  }

  /** Describes an operation with its times, such as "process 3 read 7 between 1.204 and 1.310 s". */
  protected describeWithTimes(op: number): string {
    return `${this.describeAction(op)} ${this.describeInterval(op)}`
  }

  protected describeAction(op: number): string {
    return `process ${this.process(op)} ${this.model.describe(this.proof.ops[op]!)}`
  }

  protected describeInterval(op: number): string {
    const from = this.moment(this.proof.start[op]!)
    const end = this.proof.end[op]!
    return end === NEVER
      ? `(from ${from}, outcome unknown)`
      : `between ${from.replace(/ s$/, '')} and ${this.moment(end)}`
  }

  protected process(op: number): number {
    return this.history.columns.process[this.proof.start[op]!]!
  }

  protected moment(position: number): string {
    return position === NEVER ? 'an unknown time' : this.history.moment(position, this.digits)
  }

  /**
   * Looks for a failed operation that would explain what `observer` saw. Returns a clause such as "; the write that
   * process 3 began at 1.204 s failed", or ''. Proofs omit failed operations, so without this clause a reader who finds
   * the write in the history might doubt the proof.
   */
  protected describeFailedAttempt(observer: number, explains: (op: O) => boolean): string {
    const { history, model, proof } = this
    const { columns, fs, keys } = history
    for (let position = 0; position < proof.end[observer]!; position++) {
      const completion = columns.partner[position]!
      const process = columns.process[position]!
      if (process === NEMESIS || completion < position || columns.type[completion] !== FAIL) continue
      const f = fs[columns.f[position]!]!
      const value = columns.value.at(position)
      // Models drop failed operations, so this one is read as if its outcome were unknown.
      const unknown = { outcome: 'info', result: undefined, error: false } as const
      const op = model.operation({ process, f, value, ...unknown })
      const key = columns.key[position] === NONE ? undefined : keys[columns.key[position]!]
      if (op !== undefined && explains(op) && model.partition?.(op, key) === proof.key)
        return `; the ${f} that process ${process} began at ${history.moment(position)} failed`
    }
    return ''
  }
}
