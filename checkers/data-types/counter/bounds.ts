/**
 * Finds reads that are out of bounds, in one pass. It keeps four running sums: acknowledged and attempted adds, each
 * split into positive and negative. A read uses the acknowledged sums at its invocation and the attempted sums at its
 * completion:
 * - lower bound = acknowledged positive + attempted negative
 * - upper bound = attempted positive + acknowledged negative
 *
 * For example, if +5 is acknowledged while +2 and -1 are pending, a read must return a value from 4 to 7. O(n).
 */
import { FAIL, type History, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { UnsupportedOperationError } from '../../core/model.ts'
import { requireAcknowledgements } from '../../core/results.ts'
import { unexpectedOperationError } from '../../shared/define-checker.ts'
import type { ResourceMeter } from '../../shared/limits.ts'

export interface OutOfBoundsRead {
  /** The history positions of the read's invocation and completion. */
  readonly start: number
  readonly end: number
  readonly value: number
  readonly lower: number
  readonly upper: number
  /** True if the read had to include all acknowledged adds; false if it was allowed to be stale. */
  readonly isCurrent: boolean
}

export class CounterBounds {
  adds = 0
  acknowledged = 0
  reads = 0
  readonly low: OutOfBoundsRead[] = []
  readonly high: OutOfBoundsRead[] = []
  private readonly sums: { ackedUp: number; ackedDown: number; triedUp: number; triedDown: number }
  /**
   * For each pending read, the sums of the acknowledged adds when it was invoked. Keyed by the position of the
   * invocation.
   */
  private readonly sumsAtInvocation = new Map<number, readonly [up: number, down: number]>()

  /**
   * @param mustBeCurrent whether the read invoked at a position must include all acknowledged adds; other reads may be
   * stale
   */
  constructor(
    private readonly history: History,
    private readonly initial: number,
    private readonly mustBeCurrent: (start: number) => boolean,
    meter: ResourceMeter,
  ) {
    requireAcknowledgements(history, ['add'])
    const { type, process, f } = history.columns
    const kinds = history.fs.map((name) => (name === 'add' ? ADD : name === 'read' ? READ : OTHER))
    this.sums = { ackedUp: initial, ackedDown: 0, triedUp: initial, triedDown: 0 }
    for (let position = 0; position < history.length; position++) {
      meter.step()
      if (process[position] === NEMESIS) continue
      const kind = kinds[f[position]!]!
      if (kind === OTHER) throw unexpectedOperationError(history, position, 'add or read')
      if (kind === ADD) this.add(position)
      else if (type[position] === INVOKE) {
        const { ackedUp, ackedDown } = this.sums
        this.sumsAtInvocation.set(position, [ackedUp, ackedDown])
      } else if (type[position] === OK) this.read(position)
    }
  }

  private add(position: number): void {
    const { type, partner, value } = this.history.columns
    const begins = type[position] === INVOKE
    const completion = partner[position]!
    if (begins && completion !== NONE && type[completion] === FAIL) return
    if (!begins && type[position] !== OK) return
    const start = begins ? position : completion
    const amount = this.requireInteger(value.at(start), start)
    const { sums } = this
    if (begins) {
      this.adds++
      if (amount > 0) sums.triedUp += amount
      else sums.triedDown += amount
    } else {
      this.acknowledged++
      if (amount > 0) sums.ackedUp += amount
      else sums.ackedDown += amount
    }
    if (!Number.isSafeInteger(sums.triedUp) || !Number.isSafeInteger(sums.triedDown))
      throw new UnsupportedOperationError('the sum of the adds is beyond 2^53')
  }

  private read(end: number): void {
    const start = this.history.columns.partner[end]!
    const isCurrent = this.mustBeCurrent(start)
    const [ackedUp, ackedDown] = isCurrent ? this.sumsAtInvocation.get(start)! : [this.initial, 0]
    this.sumsAtInvocation.delete(start)
    const value = this.requireInteger(this.history.columns.value.at(end), start)
    const { triedUp, triedDown } = this.sums
    const lower = ackedUp + triedDown
    const upper = triedUp + ackedDown
    if (isCurrent) this.reads++
    if (value < lower) this.low.push({ start, end, value, lower, upper, isCurrent })
    if (value > upper) this.high.push({ start, end, value, lower, upper, isCurrent })
  }

  private requireInteger(value: unknown, start: number): number {
    if (typeof value === 'number' && Number.isSafeInteger(value)) return value
    const { f, index } = this.history.columns
    throw new UnsupportedOperationError(
      `operation ${index[start]}: ${this.history.fs[f[start]!]} of ${JSON.stringify(value) ?? 'nothing'}: ` +
        'expected a whole number up to 2^53',
    )
  }
}

const OTHER = 0
const ADD = 1
const READ = 2
