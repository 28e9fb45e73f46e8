/**
 * Jepsen's bank test: transfers move money between accounts, so every read must show the same total. `open` creates
 * accounts with their balances, `transfer` moves an amount, possibly to a new account, and `read` returns all balances.
 * In Jepsen, the accounts and their total are options instead.
 *
 * - `missing-account`: a read lacks an account, although its `open` was acknowledged, or another read returned it,
 *   before the read began.
 * - `nil-balance`: an account has no balance.
 * - `unexpected-key`: a read returned an account that was never opened and never received a transfer.
 * - `wrong-total`: the balances do not add up to the sum of the opening balances.
 * - `negative-value`: a balance is below zero, unless that is allowed.
 *
 * In a history without `open`, the expected total is the `total` option or else the most frequent total, and empty
 * accounts may disappear. O(reads · accounts).
 */

import type { Anomaly, Checker, CheckerPlugin } from '../../core/checker.ts'
import type { History } from '../../core/history/history.ts'
import { withRules } from '../../core/rule.ts'
import { bankRules } from '../../rules/invariants.ts'
import { defineOptions, type PartialOptions } from '../../shared/checker-options.ts'
import { definePerKeyChecker, makeVerdict } from '../../shared/define-checker.ts'
import { abbreviateList, pluralize } from '../../shared/format.ts'
import { endedBeforeFinalReads } from '../../shared/quiescence.ts'
import { type Accounts, type BalanceRead, readAccounts, sumBalances } from './accounts.ts'

const options = {
  negative: {
    type: 'choice',
    summary: 'whether balances may be negative',
    choices: ['refused', 'allowed'],
    default: 'refused',
  },
  total: {
    type: 'integer',
    summary: 'expected total of all balances, if the history does not show how accounts were opened',
    min: Number.MIN_SAFE_INTEGER,
    max: Number.MAX_SAFE_INTEGER,
    usually: 'the most frequent total',
  },
} as const

/** The anomalies that the bank checker tolerates because the system promises only a weak isolation level. */
export interface AllowedAnomalies {
  /** If true, a stale read may lack the accounts, provided that a later read returns them. */
  readonly staleReads?: boolean
  /** If true, totals and negative balances are not checked, because lost updates and read skew are allowed. */
  readonly wrongTotals?: boolean
}

export const createBankChecker = (
  { negative, total }: PartialOptions<typeof options>,
  allowed: AllowedAnomalies = {},
): Checker =>
  withRules(
    [
      bankRules['unexpected-key'],
      bankRules['missing-account'],
      !allowed.wrongTotals && bankRules['wrong-total'],
      !allowed.wrongTotals && negative !== 'allowed' && bankRules['negative-value'],
    ],
    definePerKeyChecker('bank', (history, meter) => {
      const accounts = readAccounts(history, meter)
      const { opened } = accounts
      const reads = allowed.staleReads
        ? dropReadsBeforeOpen(accounts, allowed, endedBeforeFinalReads(history))
        : accounts.reads
      const summed = allowed.wrongTotals ? [] : reads
      const isOpened = opened.size > 0
      const all = isOpened
        ? sumBalances([...opened.values()].map(({ balance }) => balance))
        : (total ?? findMostFrequentTotal(reads))
      const expected = (read: BalanceRead): number => (isOpened ? sumOpeningBalances(accounts, read) : all!)
      const wrong = {
        'unexpected-key': reads.flatMap((read) => findUnexpectedAccounts(accounts, read)),
        'missing-account': reads.flatMap((read) => findMissingAccounts(accounts, read)),
        'nil-balance': reads.flatMap((read) => findNilBalances(accounts, read)),
        'wrong-total': summed.flatMap((read) => findWrongTotal(read, expected(read))),
        'negative-value': negative === 'allowed' ? [] : summed.flatMap(findNegativeBalances),
      }
      const anomalies = Object.entries(wrong).map(([type, some]) => formatWorstRead(history, type, some, reads.length))
      const counts = Object.entries(wrong).map(([type, some]) => [type, some.length] as const)
      const stats = {
        reads: reads.length,
        ...(all === undefined ? {} : { total: all }),
        ...Object.fromEntries(counts.filter(([, found]) => found > 0)),
      }
      return makeVerdict(anomalies, [], stats, reads.length === 0 ? 'no read completed' : undefined)
    }),
  )

export const bankChecker: Checker = createBankChecker({})

export default {
  summary: 'transfers between accounts: every read must show the same total',
  check: bankChecker,
  configurable: defineOptions(options, (chosen) => createBankChecker(chosen)),
} satisfies CheckerPlugin

/** An invalid read, with a description of the error and its size. */
interface WrongRead {
  readonly read: BalanceRead
  readonly description: string
  readonly errorSize: number
}

/**
 * Drops stale reads that lack the accounts, provided that a later read shows them. Under read skew, a read that shows
 * only some accounts is dropped too.
 * @param isTruncated whether the history is truncated, so that the later read may be missing
 */
const dropReadsBeforeOpen = (
  { reads, opened }: Accounts,
  { wrongTotals }: AllowedAnomalies,
  isTruncated: boolean,
): readonly BalanceRead[] => {
  const needed = wrongTotals ? opened.size : 1
  const showsAccounts = ({ balances }: BalanceRead): boolean =>
    [...balances.values()].filter((balance) => balance !== null).length >= needed
  const last = isTruncated ? reads.length : reads.findLastIndex(showsAccounts)
  return reads.filter((read, at) => at > last || showsAccounts(read))
}

/** The most frequent total. On a tie, the total that was read first wins. */
const findMostFrequentTotal = (reads: readonly BalanceRead[]): number | undefined => {
  const shown = new Map<number, number>()
  for (const { total } of reads) shown.set(total, (shown.get(total) ?? 0) + 1)
  return [...shown].reduce<readonly [number, number] | undefined>(
    (best, one) => (best === undefined || one[1] > best[1] ? one : best),
    undefined,
  )?.[0]
}

/** The sum of the opening balances of the accounts that the read returned or had to return. */
const sumOpeningBalances = ({ opened }: Accounts, { position, balances }: BalanceRead): number => {
  let total = 0
  for (const [name, { balance, known }] of opened)
    if (known < position || (balances.get(name) ?? null) !== null) total += balance
  return total
}

const findUnexpectedAccounts = ({ opened, credited }: Accounts, read: BalanceRead): readonly WrongRead[] => {
  if (opened.size === 0) return []
  const names = [...read.balances].flatMap(([name, balance]) => {
    const from = Math.min(opened.get(name)?.from ?? read.end, credited.get(name) ?? read.end)
    return balance !== null && from === read.end ? [name] : []
  })
  const description = `shows ${pluralize(names.length, 'account')} that nobody had opened: ${abbreviateList(names)}`
  return names.length === 0 ? [] : [{ read, description, errorSize: names.length }]
}

const findMissingAccounts = ({ opened }: Accounts, read: BalanceRead): readonly WrongRead[] => {
  const names = [...opened].flatMap(([name, { known }]) =>
    known < read.position && !read.balances.has(name) ? [name] : [],
  )
  const description = `lacks ${pluralize(names.length, 'account')} that had been opened: ${abbreviateList(names)}`
  return names.length === 0 ? [] : [{ read, description, errorSize: names.length }]
}

const findNilBalances = ({ opened }: Accounts, read: BalanceRead): readonly WrongRead[] => {
  const names = [...read.balances].flatMap(([name, balance]) => {
    const mustExist = opened.size === 0 || (opened.get(name)?.known ?? read.end) < read.position
    return balance === null && mustExist ? [name] : []
  })
  const description = `shows no balance of ${abbreviateList(names)}`
  return names.length === 0 ? [] : [{ read, description, errorSize: names.length }]
}

const findWrongTotal = (read: BalanceRead, total: number): readonly WrongRead[] => {
  const difference = Math.abs(read.total - total)
  // Allow for floating-point error: each addition is off by at most half a unit in the last place.
  const largest = sumBalances([...read.balances.values()].map((balance) => Math.abs(balance ?? 0)))
  if (difference <= largest * read.balances.size * Number.EPSILON) return []
  const description = `shows a total of ${read.total} where it must be ${total}`
  return [{ read, description, errorSize: difference }]
}

const findNegativeBalances = (read: BalanceRead): readonly WrongRead[] => {
  const below = [...read.balances].filter(([, balance]) => balance !== null && balance < 0)
  const description = `shows ${below.map(([name, balance]) => `${balance} on ${name}`).join(', ')}`
  const errorSize = below.reduce((worst, [, balance]) => worst - balance!, 0)
  return below.length === 0 ? [] : [{ read, description, errorSize }]
}

/**
 * Reports the read with the largest error among `all`, the reads with this type of anomaly. On a tie, the first read
 * wins.
 */
const formatWorstRead = (
  history: History,
  type: string,
  all: readonly WrongRead[],
  reads: number,
): Anomaly | undefined => {
  const [first, ...others] = all
  if (first === undefined) return undefined
  const worst = others.reduce((best, one) => (one.errorSize > best.errorSize ? one : best), first)
  const { position } = worst.read
  const index = history.columns.index[position]!
  return {
    type,
    summary:
      `the read of process ${history.columns.process[position]} (operation ${index}, ${history.moment(position)}) ` +
      `${worst.description}: the worst of ${pluralize(all.length, 'such read')} among ${reads}`,
    ops: [index],
  }
}
