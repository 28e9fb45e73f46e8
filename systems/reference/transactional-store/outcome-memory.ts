/**
 * A map from transactions to values that drops old entries. Each coordinator reports its oldest transaction that has
 * not yet ended on all nodes; entries for its earlier transactions are no longer needed.
 */
import type { Json } from '../../../harness/index.ts'
import { getCoordinatorId, getTransactionNumber, transactionName } from './placement.ts'

export class OutcomeMemory<T extends Json> {
  /** For each coordinator, the number of its oldest transaction that has not ended on all nodes. */
  private open = new Map<string, number>()
  private remembered = new Map<string, T>()

  get(transaction: string): T | 'forgotten' | undefined {
    const open = this.open.get(getCoordinatorId(transaction)) ?? 0
    return getTransactionNumber(transaction) < open ? 'forgotten' : this.remembered.get(transaction)
  }

  set(transaction: string, what: T): void {
    if (this.get(transaction) !== 'forgotten') this.remembered.set(transaction, what)
  }

  /** Forgets all transactions numbered below `open` that have the same coordinator as `transaction`. */
  forgetBefore(transaction: string, open: number): void {
    const coordinator = getCoordinatorId(transaction)
    const before = this.open.get(coordinator) ?? 0
    if (open <= before) return
    for (let number = before; number < open; number++) this.remembered.delete(transactionName(coordinator, number))
    this.open.set(coordinator, open)
  }

  snapshot() {
    return { open: [...this.open], remembered: [...this.remembered] }
  }

  restore({ open, remembered }: ReturnType<OutcomeMemory<T>['snapshot']>): void {
    this.open = new Map(open)
    this.remembered = new Map(remembered)
  }
}
