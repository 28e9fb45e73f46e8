/**
 * Jepsen's `bank` workload: clients transfer money between accounts and read all balances. Transfers preserve the
 * total, so every read must show the same sum. Read skew and lost updates show up as a wrong total, and a lost or
 * repeated transfer as a wrong balance.
 */

import { createBankChecker } from '../checkers/data-types/bank/index.ts'
import { createStatsChecker } from '../checkers/run/stats.ts'
import { type Balances, type BankCall, defineWorkload, type Plan } from '../harness/index.ts'
import {
  iterateRandomly,
  milliseconds,
  phases,
  readByAll,
  repeat,
  type Stream,
  stream,
  untilAgreed,
  untilOk,
} from '../harness/run/generators/index.ts'
import { settleTimeOption } from './shared/keys.ts'
import { promiseLevelsByWorkload } from './shared/promise-table.ts'
import { createTransferChecker, Ledger } from './shared/transfers.ts'

const read: BankCall = { f: 'read', value: null }

export default defineWorkload({
  summary: 'transfers between accounts: does every read show the same total?',
  client: 'bank',
  safe: ['read'],
  promises: promiseLevelsByWorkload.bank,
  options: {
    accounts: {
      type: 'integer',
      summary: 'number of accounts',
      min: 2,
      max: 1000,
      default: 8,
      drawn: [3, 8],
    },
    balance: {
      type: 'integer',
      summary: 'initial balance of each account',
      min: 1,
      max: 1_000_000_000,
      default: 10,
    },
    'max-transfer': {
      type: 'integer',
      summary: 'largest amount of a transfer',
      min: 1,
      max: 1_000_000_000,
      default: 5,
    },
    settle: settleTimeOption,
  },
  plan({ random, options, level }) {
    const accounts = Array.from({ length: options.accounts }, (_, n) => `a${n + 1}`)
    const balance = options.balance
    const open: BankCall = {
      f: 'open',
      value: Object.fromEntries(accounts.map((account) => [account, balance])),
    }
    const maxTransfer = options['max-transfer']
    const staleReads = level !== 'strong-snapshot-isolation'
    const wrongTotals = level === 'read-uncommitted'
    const settleMs = staleReads && !wrongTotals ? options.settle : undefined
    return {
      generator: phases(untilOk(repeat(open)), generateCalls(stream(random.fork('bank').seed), accounts, maxTransfer)),
      ...(settleMs === undefined ? { final: readByAll([read]) } : readUntilUpToDate(settleMs)),
      checkers: {
        bank: createBankChecker({}, { staleReads, wrongTotals }),
        ...(!wrongTotals && { transfers: createTransferChecker(settleMs) }),
        stats: createStatsChecker({ needs: ['transfer', 'read'] }),
      },
    }
  },
})

/** Repeats the final reads until they show every acknowledged transfer. */
const readUntilUpToDate = (settleMs: number): Pick<Plan<BankCall>, 'observe' | 'final'> => {
  const ledger = new Ledger()
  const isUpToDate = (balances: Balances): boolean =>
    ledger.isBalanced(balances) && ledger.findWrongBalance(balances) === undefined
  return {
    observe: (event) => ledger.observe(event),
    final: untilAgreed({
      reads: [read],
      seen: (value) => (isUpToDate(value as Balances) ? '' : undefined),
      withinNs: milliseconds(settleMs),
    }),
  }
}

/** Generates reads and transfers with equal probability. A transfer is between two different accounts. */
const generateCalls = (randomStream: Stream, accounts: readonly string[], maxTransfer: number) =>
  iterateRandomly<null, BankCall>(randomStream, null, (rng) => {
    if (rng.int(0, 1) === 0) return [read, null]
    const from = rng.int(0, accounts.length - 1)
    const to = accounts[(from + rng.int(1, accounts.length - 1)) % accounts.length]!
    const amount = rng.int(1, maxTransfer)
    return [{ f: 'transfer', value: { from: accounts[from]!, to, amount } }, null]
  })
