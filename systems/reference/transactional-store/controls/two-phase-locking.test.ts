/** Tests a shard's locks after a failover. */
import { expect, test } from 'vitest'
import { ShardMachine } from '../machine.ts'
import { TwoPhaseLocking } from './two-phase-locking.ts'

test('a transaction that was prepared before a failover keeps its locks until it ends', () => {
  const machine = new ShardMachine({ has: () => false, validate: () => true, versions: 3 })
  const promised = { transaction: 'n1/a/2', began: 2, lockEpoch: 1 }
  const wounded: string[] = []
  const control = new TwoPhaseLocking(machine, 1, (one) => wounded.push(one))
  control.restorePrepared({
    ...promised,
    reads: [['x', null]],
    scans: [['p', []]],
    writes: [['y', 7]],
  })
  const admitted: string[] = []
  const read = (key: string): void =>
    control.admitRead({ transaction: `r ${key}`, began: 1 }, { keys: [key] }, (isAdmitted) => {
      if (isAdmitted) admitted.push(key)
    })
  for (const key of ['x', 'y']) read(key)
  const inserted = { transaction: 'n1/a/3', began: 3, lockEpoch: 0, reads: [], scans: [] }
  control.admitPrepare({ ...inserted, writes: [['p:1', 1]] }, (isAdmitted) => {
    if (isAdmitted) admitted.push('p:1')
  })
  // The older reader cannot abort the prepared transaction itself, so it asks that transaction's coordinator to abort
  // it.
  expect([admitted, wounded]).toEqual([['x'], ['n1/a/2']])
  control.end('n1/a/2')
  expect(admitted.toSorted()).toEqual(['p:1', 'x', 'y'])
})
