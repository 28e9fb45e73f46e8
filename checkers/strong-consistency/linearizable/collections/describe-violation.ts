/**
 * Describes a minimized violation of a queue, stack or priority queue. Its operations determine the type of the
 * anomaly: `unexpected` and `duplicated` as in Jepsen's total-queue (VFresh and VRepet of Henzinger, Sezgin and
 * Vafeiadis, CONCUR 2013), `out-of-order` (VOrd), `not-empty` (VWit).
 */
import type { History } from '../../../core/history/history.ts'
import { type Model, type Part, show } from '../../../core/model.ts'
import type { CollectionOp } from '../../../models/shared/collection-op.ts'
import { OperationFormatter } from '../operation-formatter.ts'

const MAX_INSERTS_SHOWN = 4

/**
 * Returns the anomaly type and summary of a minimized violation. Undefined if it involves removals of unknown outcome.
 */
export const describeCollectionViolation = (
  history: History,
  proof: Part<CollectionOp>,
  model: Model<unknown, CollectionOp>,
): { readonly type: string; readonly summary: string } | undefined => {
  if (proof.ops.some(({ f }) => f === 'take')) return undefined
  const [type, summary] = new CollectionFormatter(history, proof, model).describe()
  return { type, summary: proof.key === undefined ? summary : `key ${proof.key}: ${summary}` }
}

class CollectionFormatter extends OperationFormatter<unknown, CollectionOp> {
  describe(): readonly [type: string, summary: string] {
    const numbers = (f: CollectionOp['f']): number[] =>
      this.proof.ops.flatMap((op, number) => (op.f === f ? [number] : []))
    const [removes, inserts, empties] = [numbers('remove'), numbers('insert'), numbers('empty')]
    const removed = new Set(removes.map((one) => this.value(one)))
    if (empties.length === 1) return ['not-empty', this.describeNotEmpty(empties[0]!, inserts)]
    if (removes.length === 2 && removed.size === 1) return ['duplicated', this.describeDuplicated(removes, inserts)]
    if (removes.length === 1 && inserts.every((one) => removed.has(this.value(one))))
      return ['unexpected', this.describeUnexpected(removes[0]!, inserts)]
    return ['out-of-order', inserts.length === 2 ? this.describeOvertaken(inserts, removes) : this.describeAll()]
  }

  private value(number: number): string {
    const op = this.proof.ops[number]!
    return 'value' in op ? show(op.value) : ''
  }

  private describeUnexpected(remove: number, inserts: readonly number[]): string {
    const later = inserts.map((insert) => `: ${this.describeWithTimes(insert)}`).join()
    const value = this.value(remove)
    const failed = this.describeFailedAttempt(remove, (op) => op.f === 'insert' && show(op.value) === value)
    return `${this.describeWithTimes(remove)}, although ${value} had not been put in by then${later}${failed}`
  }

  private describeDuplicated(removes: readonly number[], inserts: readonly number[]): string {
    const [first, second] = removes as [number, number]
    const origin = inserts.map((insert) => this.describeWithTimes(insert)).join()
    const once = origin === '' ? '' : `, although it went in only once: ${origin}`
    return `${this.describeWithTimes(second)}, and ${this.describeAction(first)} as well, ${this.describeInterval(first)}${once}`
  }

  private describeNotEmpty(empty: number, inserts: readonly number[]): string {
    const shown = inserts.slice(0, MAX_INSERTS_SHOWN).map((insert) => {
      const remove = this.findRemoval(insert)
      const until =
        remove === undefined
          ? 'and had not come out by then'
          : `and came out ${this.describeInterval(remove)} at the earliest`
      return `${this.value(insert)} had gone in by ${this.moment(this.proof.end[insert]!)} ${until}`
    })
    const more = inserts.length > shown.length ? `; and ${inserts.length - shown.length} more` : ''
    return `${this.describeWithTimes(empty)}, although ${shown.join('; ')}${more}`
  }

  private describeOvertaken(inserts: readonly number[], removes: readonly number[]): string {
    const removals = removes.map((remove) => this.describeWithTimes(remove))
    const stillPresent = inserts
      .filter((insert) => this.findRemoval(insert) === undefined)
      .map((insert) => `${this.value(insert)} had not come out by then`)
    const insertions = inserts.map((insert) => this.describeWithTimes(insert)).join(' and ')
    return `${[...removals, ...stillPresent].join('; ')}; although ${insertions}`
  }

  private findRemoval(insert: number): number | undefined {
    const value = this.value(insert)
    const at = this.proof.ops.findIndex((op, number) => op.f === 'remove' && this.value(number) === value)
    return at < 0 ? undefined : at
  }
}
