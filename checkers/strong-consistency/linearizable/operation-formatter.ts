/** Describes the operations of a violation with their processes and times. */
import { FAIL, type History, NEMESIS, NONE } from '../../core/history/history.ts'
import type { Model, Part } from '../../core/model.ts'
import { NEVER } from '../../shared/part.ts'

export const MAX_SHOWN = 8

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
    const shown = [...this.proof.ops.keys()].slice(-MAX_SHOWN).map((op) => this.doesDuring(op))
    const more = length > MAX_SHOWN ? `${length - MAX_SHOWN} earlier ones; ` : ''
    return length === 1
      ? `${shown[0]}, which is not possible in any order`
      : `no order of these ${length} operations explains them all: ${more}${shown.join('; ')}`
  }

  /** "process 3 read 7 between 1.204 and 1.310 s" */
  protected doesDuring(op: number): string {
    return `${this.does(op)} ${this.during(op)}`
  }

  protected does(op: number): string {
    return `process ${this.process(op)} ${this.model.describe(this.proof.ops[op]!)}`
  }

  protected during(op: number): string {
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
   * Returns "; the write that process 3 began at 1.204 s failed" if a failed operation would explain what `seer` saw, else
   * ''. Proofs omit failed operations, so a reader who found it in the history would otherwise think that the proof is
   * wrong.
   */
  protected describeFailedAttempt(seer: number, explains: (op: O) => boolean): string {
    const { history, model, proof } = this
    const { columns, fs, keys } = history
    for (let position = 0; position < proof.end[seer]!; position++) {
      const completion = columns.partner[position]!
      const process = columns.process[position]!
      if (process === NEMESIS || completion < position || columns.type[completion] !== FAIL)
        continue
      const f = fs[columns.f[position]!]!
      const value = columns.value.at(position)
      // Models drop failed operations, so this one is read as if its outcome were unknown.
      const unknown = { outcome: 'info', result: undefined, error: false } as const
      const op = model.operation({ process, f, value, ...unknown })
      const own = columns.key[position] === NONE ? undefined : keys[columns.key[position]!]
      if (op !== undefined && explains(op) && model.partition?.(op, own) === proof.key)
        return `; the ${f} that process ${process} began at ${history.moment(position)} failed`
    }
    return ''
  }
}
