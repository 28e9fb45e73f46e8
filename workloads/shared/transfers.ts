/**
 * Derives the balances of a bank from its transfers. The total stays right if a whole transfer is lost or applied
 * twice, so the `bank` checker cannot see that.
 *
 * A read must include the transfers that were acknowledged before it began, and may include any other that has not
 * failed. That gives a range for each account. For example, an account opened with 10 that has sent 3 for certain, and
 * 2 with an unknown outcome, holds 5 to 7. If the promise allows stale reads, only reads after the settling time are
 * checked.
 */

import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { withRules } from '../../checkers/core/rule.ts'
import { bankRules } from '../../checkers/rules/invariants.ts'
import { defineChecker, makeVerdict } from '../../checkers/shared/define-checker.ts'
import { formatTime } from '../../checkers/shared/format.ts'
import type { Anomaly, Balances, BankCall, Checker } from '../../harness/index.ts'
import { listFinalReads } from './settling.ts'

/** The number of an account's latest transfers that an anomaly names. */
const SHOWN_TRANSFERS = 8

type Transfer = Extract<BankCall, { readonly f: 'transfer' }>['value']

/** The money that each account has received and sent. */
type Sums = Map<string, { readonly received: number; readonly sent: number }>

const NOTHING = { received: 0, sent: 0 }

const add = (sums: Sums, { from, to, amount }: Transfer, sign = 1): void => {
  const source = sums.get(from) ?? NOTHING
  sums.set(from, { ...source, sent: source.sent + sign * amount })
  const target = sums.get(to) ?? NOTHING
  sums.set(to, { ...target, received: target.received + sign * amount })
}

interface WrongBalance {
  readonly account: string
  readonly balance: number
  readonly min: number
  readonly max: number
}

export class Ledger {
  private readonly opening = new Map<string, number>()
  private readonly acknowledged: Sums = new Map()
  /** All transfers that have begun and not failed. */
  private readonly possible: Sums = new Map()
  /** The pending call of each process. */
  private readonly pending = new Map<unknown, BankCall>()

  observe(event: HistoryEvent<BankCall>): void {
    const { type, process } = event
    if (process === 'nemesis') return
    if (type === 'invoke') this.pending.set(process, event)
    const call = this.pending.get(process)!
    if (call.f === 'open')
      for (const [account, balance] of Object.entries(call.value)) this.opening.set(account, balance ?? 0)
    if (call.f !== 'transfer' || type === 'info') return
    add(type === 'ok' ? this.acknowledged : this.possible, call.value, type === 'fail' ? -1 : 1)
  }

  copyAcknowledged(): Sums {
    return new Map(this.acknowledged)
  }

  /** Whether the balances include every account, and add up to the opening total. */
  isBalanced(balances: Balances | null): boolean {
    const differences = [...this.opening].map(([name, was]) => (balances?.[name] ?? NaN) - was)
    return differences.reduce((sum, one) => sum + one, 0) === 0
  }

  /** @param required the transfers that the read must include */
  findWrongBalance(balances: Balances, required = this.acknowledged): WrongBalance | undefined {
    for (const [account, opening] of this.opening) {
      const certain = required.get(account) ?? NOTHING
      const possible = this.possible.get(account) ?? NOTHING
      const min = opening + certain.received - possible.sent
      const max = opening + possible.received - certain.sent
      const balance = balances[account]!
      if (balance < min || balance > max) return { account, balance, min, max }
    }
    return undefined
  }
}

type BankHistory = Parameters<Checker<BankCall>>[0]

interface WrongRead extends WrongBalance {
  readonly invoke: HistoryEvent<BankCall>
}

/** @param settleMs how long reads may be stale; absent if they must be up to date. O(reads · accounts) */
export const createTransferChecker = (settleMs?: number): Checker<BankCall> =>
  withRules(
    [bankRules['wrong-balance']],
    defineChecker('transfers', (untyped, meter) => {
      const history = untyped as BankHistory
      const ledger = new Ledger()
      const begun = new Map<unknown, readonly [HistoryEvent<BankCall>, Sums]>()
      let wrong: WrongRead | undefined
      /** The `bank` checker reports a read with a missing account or a wrong total. */
      const judge = (invoke: WrongRead['invoke'], value: unknown, required?: Sums) => {
        const balances = value as Balances
        const found = ledger.isBalanced(balances) && ledger.findWrongBalance(balances, required)
        return found ? { ...found, invoke } : undefined
      }
      for (const event of history) {
        meter.step()
        ledger.observe(event)
        if (event.f !== 'read' || settleMs !== undefined) continue
        if (event.type === 'invoke') begun.set(event.process, [event, ledger.copyAcknowledged()])
        const [invoke, required] = begun.get(event.process)!
        if (event.type === 'ok') wrong ??= judge(invoke, event.value, required)
      }
      let isLate = false
      const isRead = ({ f }: BankCall): boolean => f === 'read'
      for (const read of settleMs === undefined ? [] : listFinalReads(history, isRead, settleMs)) {
        const found = judge(read.invoke, read.value)
        isLate = found !== undefined
        if (read.isSettled) wrong ??= found
      }
      const reason = 'the last read lacks a transfer, but no read succeeded after the settling time'
      return makeVerdict([wrong && describe(history, wrong)], [isLate ? reason : undefined], {}, undefined)
    }),
  )

const describe = (history: BankHistory, wrong: WrongRead): Anomaly => {
  const { account, balance, min, max, invoke: read } = wrong
  const transfers = [...history.operations()].flatMap(({ invoke, outcome }) =>
    invoke.f === 'transfer' &&
    outcome !== 'fail' &&
    invoke.index < read.index &&
    [invoke.value.from, invoke.value.to].includes(account)
      ? [invoke.index]
      : [],
  )
  return {
    type: 'wrong-balance',
    summary:
      `the read of process ${read.process} (operation ${read.index}, ${formatTime(read.time)}) shows ${balance} on ${account}, ` +
      `where the transfers lead to ${min === max ? min : `between ${min} and ${max}`}: a transfer is missing, repeated, or has failed`,
    ops: [...transfers.slice(-SHOWN_TRANSFERS), read.index],
  }
}
