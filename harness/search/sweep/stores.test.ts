import { expect, test } from 'vitest'
import type { PlannedCall } from '../../../results/contracts/schedule.ts'
import type { FaultCase } from './script.ts'
import { callAfterKill, writeAfterRecovery } from './stores.ts'

const toCall = (f: string, value: PlannedCall['value']): PlannedCall => ({ at: 0, thread: 0, f, value })

const planAfter = (kept: string, reserve: readonly PlannedCall[]) => {
  const plan = { call: 'sync-end', losesUnsynced: true, keeps: { n0: kept } }
  const script = { calls: [], after: [], episodes: [{ at: 1, for: 0.1, fault: 'syscall:crash', plan }], fromS: 1 }
  const faulted: FaultCase = { goal: { unit: 'crash state', place: 'a sync' }, script, rank: 0 }
  const { calls, episodes } = writeAfterRecovery(faulted, reserve, 1000).script
  return { values: calls.map(({ value }) => value), isKill: !('losesUnsynced' in Object(episodes[0]!.plan)) }
}

const registerCalls = [toCall('read', null), toCall('cas', [0, 1]), ...[2, 3, 4].map((one) => toCall('write', one))]

test('all calls follow a power failure that loses something', () => {
  expect(planAfter('none', registerCalls)).toEqual({ values: [null, [0, 1], 2, 3, 4], isKill: false })
})

test('a kill replaces the power failure that loses nothing, and no read follows it', () => {
  expect(planAfter('all', registerCalls)).toEqual({ values: [1, 2], isKill: true })
  const read = ['r', 0, null]
  const append = ['append', 0, 1]
  const transactions = [toCall('txn', [read]), toCall('txn', [read, append])]
  expect(planAfter('all', transactions)).toEqual({ values: [[append]], isKill: true })
})

test('after a kill, the keys of the last writes are read before the power fails', () => {
  const planReads = (kept: string) => {
    const plan = { call: 'sync-end', losesUnsynced: true, keeps: { n0: kept } }
    const calls = [{ ...toCall('write', 1), key: 7 }, toCall('read', null), toCall('txn', [['append', 8, 1]])]
    const script = { calls, after: [], episodes: [{ at: 1, for: 0.1, fault: 'syscall:crash', plan }], fromS: 1 }
    return callAfterKill({ goal: { unit: 'crash state', place: 'a sync' }, script, rank: 0 }, 1000)
  }
  expect(planReads('none')).toEqual([])
  const { calls, episodes } = planReads('all')[0]!.script
  expect(calls.slice(3)).toMatchObject([
    { at: 2.1, f: 'read', key: 7 },
    { at: 2.15, value: [['r', 8, null]] },
  ])
  expect(episodes[1]).toMatchObject({ at: 2.2, fault: 'lose-unsynced' })
})
