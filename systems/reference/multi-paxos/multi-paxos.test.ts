import { describe, expect, test } from 'vitest'
import { SimDisk } from '../../../harness/backends/shared/simulated/disk.ts'
import { drawRun, huntFactory, listInvalidRuns, simulateRun } from '../../../harness/testing/trials.ts'
import { TestWorld } from '../shared/testing/test-world.ts'
import { Acceptor } from './acceptor.ts'
import type { Bug } from './bugs.ts'
import { Learner } from './learner.ts'
import { type Ballot, compareBallots, NO_BALLOT, type SlotValue } from './messages.ts'
import { PaxosNode } from './node.ts'
import { Proposer } from './proposer.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 5

const target = huntFactory('multi-paxos', TIME_LIMIT_S)

describe('multi-paxos', () => {
  test('the correct build keeps its promises', async () => {
    expect(await listInvalidRuns(target({}), 4)).toEqual([])
  })

  test('MP1 is caught when a deposed leader reaches acceptors that have forgotten their promises', async () => {
    const episodes = [
      { at: 0.5, for: 1.5, fault: 'partition', plan: { shape: 'isolate', targets: ['n1'] } },
      { at: 1.4, for: 1, fault: 'kill', plan: { targets: ['n2', 'n3'] } },
    ]
    const runWithBug = async (bug: Bug | 'none') => {
      const hunted = target({ bug }, { workload: 'set', nodes: 3, timeLimitS: 4 })
      // With seed 5, n1 is the first leader.
      return simulateRun({ ...drawRun(hunted, 5), schedule: { episodes } })
    }
    expect((await runWithBug('MP1')).proof?.anomaly.type).toBe('lost')
    expect((await runWithBug('none')).outcome).toBe('valid')
  })
})

test('a candidate sends prepare messages only after its ballot is synced to disk', () => {
  const syncs: (() => void)[] = []
  const world = new TestWorld('n1', (then) => void syncs.push(then))
  new PaxosNode(world, { bug: 'none', electionMs: 100, snapshotAfter: 100, batch: 64 })
  world.pass(200)
  expect(world.sent).toEqual([])
  for (const then of syncs) then()
  expect(world.sent.map(([dest, { type }]) => [dest, type])).toEqual([
    ['n2', 'prepare'],
    ['n3', 'prepare'],
  ])
})

const write = (number: number): SlotValue => ({
  client: 'a',
  number,
  command: { f: 'write', key: 'x', value: number },
})
const ballot = (round: number, node = 'n1'): Ballot => ({ round, node })

describe('ballots', () => {
  test('are ordered by round, and within a round by node', () => {
    const ordered = [NO_BALLOT, ballot(1, 'n1'), ballot(1, 'n2'), ballot(2, 'n1')]
    const shuffled = [ordered[2]!, ordered[0]!, ordered[3]!, ordered[1]!]
    expect(shuffled.toSorted(compareBallots)).toEqual(ordered)
    expect(compareBallots(ballot(3), ballot(3))).toBe(0)
  })
})

describe('an acceptor', () => {
  test('keeps its promise and its accepted proposals when it is killed', () => {
    const disk = new SimDisk().storage((then) => then())
    const acceptor = new Acceptor(disk, 'none')
    expect(acceptor.promise(ballot(5))).toBe(true)
    expect(acceptor.promise(ballot(4))).toBe(false)
    acceptor.accept(1, { ballot: ballot(5), value: write(1) })
    const restarted = new Acceptor(disk, 'none')
    expect(restarted.promise(ballot(4))).toBe(false)
    expect(restarted.promise(ballot(5))).toBe(true)
    expect(restarted.from(1)).toEqual([[1, ballot(5), write(1)]])
  })

  test('keeps the slots after a snapshot', () => {
    const disk = new SimDisk().storage((then) => then())
    const acceptor = new Acceptor(disk, 'none')
    for (const slot of [1, 2, 3]) acceptor.accept(slot, { ballot: ballot(1), value: write(slot) })
    acceptor.trim({ index: 2, state: 'all of it' })
    const restarted = new Acceptor(disk, 'none')
    expect(restarted.snapshot).toEqual({ index: 2, state: 'all of it' })
    expect(restarted.from(1)).toEqual([[3, ballot(1), write(3)]])
  })
})

test('a new leader re-proposes the highest-ballot value in each slot, and fills gaps with no-ops', () => {
  const proposer = new Proposer(3, 'none')
  proposer.prepare(ballot(7))
  const accepted = (round: number, slot: number) => [slot, ballot(round), write(round)] as const
  const old = { ballot: ballot(7), accepted: [accepted(2, 11), accepted(5, 13)] }
  expect(proposer.receivePromise('n1', old)).toBe(false)
  const late = { ballot: ballot(7), accepted: [accepted(4, 11), accepted(3, 13)] }
  expect(proposer.receivePromise('n2', late)).toBe(true)
  expect(proposer.lead(10)).toEqual([
    [11, write(4)],
    [12, null],
    [13, write(5)],
  ])
  expect(proposer.propose(write(9))).toBe(14)
  expect([proposer.receiveAccepted(14, 'n1'), proposer.receiveAccepted(14, 'n1')]).toEqual([false, false])
  expect(proposer.receiveAccepted(14, 'n3')).toBe(true)
  expect(proposer.close(14)).toEqual(write(9))
})

test('a learner executes values in slot order, whatever order they arrive in', () => {
  const heard: number[] = []
  const learner = new Learner('none', (slot) => heard.push(slot))
  for (const slot of [2, 1, 4, 2, 3]) learner.learn(slot, write(slot))
  expect(heard).toEqual([1, 2, 3, 4])
  expect(learner.from(3, 10)).toEqual({ first: 3, values: [write(3), write(4)] })
})
