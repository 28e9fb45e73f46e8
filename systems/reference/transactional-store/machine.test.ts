/** Tests a shard's state: versions, prepared transactions, outcomes, and the log. */
import { describe, expect, test } from 'vitest'
import { SimDisk } from '../../../harness/backends/shared/simulated/disk.ts'
import type { Write } from '../shared/transactions/messages.ts'
import { Versions } from '../shared/transactions/versions.ts'
import type { Bug } from './bugs.ts'
import type { Command, Outcome, Result, TransactionPart } from './commands.ts'
import { isFirstCommitter } from './controls/multiversion.ts'
import { isSerializable } from './controls/optimistic.ts'
import { ReadSet } from './footprint.ts'
import { ShardMachine, type Validator, type WrittenVersion } from './machine.ts'
import { OutcomeMemory } from './outcome-memory.ts'
import { findShard } from './placement.ts'
import { UnreplicatedLog } from './unreplicated.ts'

const part = (number: number, writes: readonly Write[], rest: Partial<TransactionPart> = {}): TransactionPart => ({
  transaction: `n1/a/${number}`,
  began: 0,
  lockEpoch: 0,
  reads: [],
  scans: [],
  writes,
  ...rest,
})
const commit = (at = 0): Outcome => ({ kind: 'commit', at })
const machineOf = (validate: Validator = () => true, bug?: Bug): ShardMachine =>
  new ShardMachine({ has: (one) => one === bug, validate, versions: 3 })

const prepare = (machine: ShardMachine, one: TransactionPart, open = 1): Result =>
  machine.apply({ f: 'prepare', part: one, open })
const finish = (machine: ShardMachine, { transaction }: TransactionPart, outcome: Outcome): Result =>
  machine.apply({ f: 'finish', transaction, outcome })
const promised = { prepared: true }
const refused = { prepared: false }

describe('a transaction at a participant', () => {
  const one = part(1, [['x', 7]])

  test('is visible only after its commit', () => {
    const machine = machineOf()
    expect(prepare(machine, one)).toEqual(promised)
    expect(machine.versions.latest('x')).toBeUndefined()
    finish(machine, one, commit())
    expect(machine.versions.latest('x')).toMatchObject({ value: 7, writer: 'n1/a/1' })
  })

  test('is not prepared again by a late duplicate of the prepare after it has committed or aborted', () => {
    for (const outcome of [commit(), { kind: 'abort' } as const]) {
      const machine = machineOf()
      prepare(machine, one)
      finish(machine, one, outcome)
      expect(prepare(machine, one)).toEqual(refused)
      // The same holds after the shard has forgotten the transaction and knows only that it has ended.
      prepare(machine, part(2, []), 2)
      expect(prepare(machine, one)).toEqual(refused)
    }
    const wrong = machineOf(() => true, 'TX4')
    prepare(wrong, one)
    finish(wrong, one, commit())
    expect(prepare(wrong, one)).toEqual(promised)
  })

  test('stays prepared after a restart', () => {
    const machine = machineOf()
    prepare(machine, one)
    const restarted = machineOf()
    restarted.restore(machine.snapshot())
    expect(restarted.isPrepared('n1/a/1')).toBe(true)
    finish(restarted, one, commit())
    expect(restarted.versions.latest('x')?.value).toBe(7)
  })
})

test('the first decided outcome of a transaction wins', () => {
  const decide = (machine: ShardMachine, number: number, outcome: Outcome, open = 1): Outcome => {
    const transaction = `n1/a/${number}`
    const result = machine.apply({ f: 'decide', transaction, outcome, open })
    return 'outcome' in result ? result.outcome : { kind: 'forgotten' }
  }
  const machine = machineOf()
  expect(decide(machine, 1, { kind: 'abort' })).toEqual({ kind: 'abort' })
  expect(decide(machine, 1, commit(3))).toEqual({ kind: 'abort' })
  expect(decide(machine, 2, commit(4))).toEqual(commit(4))
  expect(decide(machine, 103, commit(5), 103)).toEqual(commit(5))
  expect(decide(machine, 2, { kind: 'abort' })).toEqual({ kind: 'forgotten' })
})

describe('validation', () => {
  const written = (machine: ShardMachine, one: TransactionPart, at = 0): void => {
    prepare(machine, one)
    finish(machine, one, commit(at))
  }

  test('refuses a transaction whose reads are outdated, or that missed new rows', () => {
    const machine = machineOf(isSerializable)
    written(machine, part(1, [['p:1', 1]]))
    const scanned = (rows: TransactionPart['scans'][number][1]): TransactionPart =>
      part(2, [], { scans: [['p', rows]] })
    expect(isSerializable(part(2, [], { reads: [['p:1', null]] }), machine)).toBe(false)
    expect(isSerializable(part(2, [], { reads: [['p:1', 'n1/a/1']] }), machine)).toBe(true)
    expect(isSerializable(scanned([]), machine)).toBe(false)
    expect(isSerializable(scanned([['p:1', 'n1/a/1']]), machine)).toBe(true)
  })

  test('refuses a transaction that overwrites the reads of a prepared transaction', () => {
    const machine = machineOf(isSerializable)
    prepare(machine, part(1, [], { reads: [['x', null]], scans: [['p', []]] }))
    expect(isSerializable(part(2, [['x', 1]]), machine)).toBe(false)
    expect(isSerializable(part(2, [['p:1', 1]]), machine)).toBe(false)
    expect(isSerializable(part(2, [['y', 1]]), machine)).toBe(true)
  })

  test('lets the first committer win', () => {
    const machine = machineOf(isFirstCommitter)
    written(machine, part(1, [['x', 1]]), 5)
    expect(isFirstCommitter(part(2, [['x', 2]], { began: 4 }), machine)).toBe(false)
    expect(isFirstCommitter(part(2, [['x', 2]], { began: 5 }), machine)).toBe(true)
    prepare(machine, part(3, [['x', 3]], { began: 6 }))
    expect(isFirstCommitter(part(2, [['x', 2]], { began: 7 }), machine)).toBe(false)
  })
})

test('a read as of a timestamp returns the version that was current then, or reports that it was dropped', () => {
  const versions = new Versions<WrittenVersion>((all) => all.slice(-2))
  for (const at of [3, 1, 7]) versions.add('p:1', { value: at, writer: `w${at}`, at })
  expect(versions.asOf('p:1', 6)).toMatchObject({ value: 3 })
  expect(versions.asOf('p:1', 2)).toBe('truncated')
  const restored = new Versions<WrittenVersion>((all) => all.slice(-2))
  restored.restore(versions.snapshot())
  expect([restored.rowsOf('p'), restored.latestAt]).toEqual([['p:1'], 7])
  expect(restored.asOf('p:2', 9)).toBeUndefined()
})

test('transactions that have ended on all nodes are forgotten', () => {
  const memory = new OutcomeMemory<number>()
  memory.set('n1/a/1', 1)
  memory.set('n1/a/2', 2)
  memory.set('n2/a/1', 3)
  memory.forgetBefore('n1/a/9', 2)
  expect(['n1/a/1', 'n1/a/2', 'n1/a/3', 'n2/a/1'].map((name) => memory.get(name))).toEqual([
    'forgotten',
    2,
    undefined,
    3,
  ])
})

test('a read set reports lost locks when the lock epoch at a shard changes', () => {
  const readSet = new ReadSet()
  const fetched = (lockEpoch: number) => ({ lockEpoch, values: [], seen: [] })
  expect(readSet.add('n1', { keys: ['x'] }, fetched(4))).toBe(true)
  expect(readSet.add('n2', { keys: ['y'] }, fetched(5))).toBe(true)
  expect(readSet.add('n1', { keys: ['z'] }, fetched(6))).toBe(false)
})

test('all rows of a partition are in one shard, and partitions spread over all shards', () => {
  const shards = ['n1', 'n2', 'n3']
  expect(findShard(shards, 'p:1')).toBe(findShard(shards, 'p:2'))
  const spread = new Set(Array.from({ length: 20 }, (_, n) => findShard(shards, `list/${n}`)))
  expect(spread.size).toBe(3)
})

describe('a log on one disk', () => {
  const timestamp: Command = { f: 'timestamp' }

  test('applies commands in order even if their syncs end out of order', () => {
    const syncs: (() => void)[] = []
    const disk = new SimDisk()
    const log = new UnreplicatedLog(
      disk.storage((then) => void syncs.push(then)),
      machineOf(),
      100,
    )
    const times: number[] = []
    const done = (result: Result): void => {
      if ('time' in result) times.push(result.time)
    }
    for (let n = 0; n < 3; n++) log.propose(timestamp, { done, lost: () => {} })
    expect(times).toEqual([])
    syncs[1]!()
    expect(times).toEqual([1, 2])
    for (const sync of syncs) sync()
    expect(times).toEqual([1, 2, 3])
  })

  test('restores its state after a restart, with or without a snapshot', () => {
    const disk = new SimDisk()
    const open = (machine: ShardMachine) =>
      new UnreplicatedLog(
        disk.storage((then) => then()),
        machine,
        4,
      )
    const first = open(machineOf())
    for (let n = 0; n < 6; n++) first.propose(timestamp, { done: () => {}, lost: () => {} })
    const times: number[] = []
    const done = (result: Result): void => {
      if ('time' in result) times.push(result.time)
    }
    open(machineOf()).propose(timestamp, { done, lost: () => {} })
    expect(times).toEqual([7])
  })
})
