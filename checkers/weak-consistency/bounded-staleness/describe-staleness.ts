/** Describes staleness violations in sentences that a reader can verify against the history. */
import type { Anomaly } from '../../core/checker.ts'
import { type Primitive, show } from '../../core/model.ts'
import { getKeyName, type RegisterColumns } from '../../shared/registers/registers.ts'
import { isWrite, type WriteClusters } from './clusters.ts'

export class StalenessFormatter {
  constructor(private readonly registers: RegisterColumns) {}

  /** Describes a read of a value that no operation could have written. @param core positions of the invocations */
  describeThinAirRead(core: readonly number[]): Anomaly {
    const { history, start, versions, observed } = this.registers
    const ops = core.map((position) => start.indexOf(position))
    const read = ops.find((op) => !isWrite(this.registers, op)) ?? ops[0]!
    const value = show(versions.value(observed[read]!))
    return {
      type: 'thin-air-read',
      summary:
        `${this.keyPrefix(read)}${this.process(read)} saw ${value} at ${this.formatStart(read)}, ` +
        'although nothing that can have happened left this value there',
      ops: core.map((position) => history.columns.index[position]!),
    }
  }

  describeFutureRead(read: number, write: number): Anomaly {
    return {
      type: 'future-read',
      summary:
        `${this.keyPrefix(read)}${this.describe(read)}, ` +
        `but ${this.process(write)} began to write it at ${this.formatStart(write)} only`,
      ops: this.indexes([read, write].sort((a, b) => a - b)),
    }
  }

  /**
   * Describes a violation of the `versions` bound.
   * @param read the index in `proof` of a read that is too stale in every order, or -1 if no single read is
   */
  describeVersionsBehind(ops: readonly number[], proof: WriteClusters, versions: number, read: number): Anomaly {
    const bound = versions === 1 ? 'the last value' : `one of the last ${versions} values`
    return read < 0
      ? this.describeAll('not-k-atomic', `no order that respects real time lets every read return ${bound}`, ops)
      : this.describeStaleRead(proof.reader[read]!, `which was not ${bound} when it began`, ops)
  }

  /**
   * Describes a violation of the `milliseconds` bound.
   * @param late how long the value had been overwritten when the read began, in ns; undefined if no single read is too
   * stale
   */
  describeMillisecondsLate(
    ops: readonly number[],
    proof: WriteClusters,
    bound: number,
    read: number,
    late: number | undefined,
  ): Anomaly {
    return late === undefined
      ? this.describeAll(
          'not-delta-atomic',
          `no order explains all reads, even if each may return a value overwritten up to ${bound} ms before`,
          ops,
        )
      : this.describeStaleRead(
          proof.reader[read]!,
          `when a newer value had been there for at least ${(late / 1e6).toFixed(3)} ms (allowed: ${bound} ms)`,
          ops,
        )
  }

  private describeAll(type: string, why: string, ops: readonly number[]): Anomaly {
    const all = ops.map((op) => this.describe(op)).join('; ')
    return { type, summary: `${this.keyPrefix(ops[0]!)}${why}: ${all}`, ops: this.indexes(ops) }
  }

  private describeStaleRead(reader: number, why: string, ops: readonly number[]): Anomaly {
    const others = ops.filter((op) => op !== reader).map((op) => this.describe(op))
    const summary = `${this.keyPrefix(reader)}${this.describe(reader)}, ${why}: ${others.join('; ')}`
    return { type: 'stale-read', summary, ops: this.indexes(ops) }
  }

  private indexes(ops: readonly number[]): number[] {
    return ops.map((op) => this.registers.history.columns.index[this.registers.start[op]!]!)
  }

  private keyPrefix(op: number): string {
    const key = getKeyName(this.registers, this.registers.key[op]!)
    return key === undefined ? '' : `key ${key}: `
  }

  private process(op: number): string {
    return `process ${this.registers.process[op]!}`
  }

  private formatStart(op: number): string {
    return this.registers.history.moment(this.registers.start[op]!)
  }

  private describe(op: number): string {
    const { observed, installed, versions, history, end } = this.registers
    const wrote = isWrite(this.registers, op)
    const value: Primitive = versions.value(wrote ? installed[op]! : observed[op]!)
    const until = end[op]! < history.length ? `to ${history.moment(end[op]!)}` : 'outcome unknown'
    return `${this.process(op)} ${wrote ? 'wrote' : 'read'} ${show(value)} (${this.formatStart(op)} ${until})`
  }
}
