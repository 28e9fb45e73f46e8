/** An order that is found is there: what the witness explains keeps strict serializability by its definition. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { unlimited } from '../../../core/checker.ts'
import { transactionalHistories } from '../../../testing/isolation-histories.ts'
import { keeps } from '../../../testing/isolation-oracle.ts'
import { rwRegister } from '../../rw-register.ts'
import { transactionsOf } from '../columns.ts'
import { dependenciesOf } from '../weak/dependencies.ts'
import { Writers } from '../writers.ts'
import { Witness } from './witness.ts'

const numRuns = Number(process.env.SCHISM_RUNS ?? 300)

test('explains only what is strictly serializable, or what a wrong read breaks anyway', () => {
  let explained = 0
  fc.assert(
    fc.property(transactionalHistories('rw-register', 5), (history) => {
      const transactions = transactionsOf(history, 'rw-register')
      const writers = new Writers(transactions)
      const witness = new Witness(dependenciesOf(transactions, writers, { sessions: true }))
      if (!witness.explains([...transactions.first.keys()])) return
      explained++
      if (keeps(history, { kind: 'serializable', given: 'realtime' })) return
      const { stats = {} } = rwRegister('strict-serializable')(history, unlimited)
      const wrongReads = ['garbage-read', 'G1a', 'G1b', 'internal', 'future-read']
      expect(Object.keys(stats).some((type) => wrongReads.includes(type))).toBe(true)
    }),
    { numRuns },
  )
  expect(explained).toBeGreaterThan(numRuns / 10)
})
