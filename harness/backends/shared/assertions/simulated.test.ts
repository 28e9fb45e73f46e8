import { expect, test } from 'vitest'
import type { Observation } from '../../../../checkers/shared/fault-events.ts'
import { readExpectedAssertions } from '../../../../results/contracts/assertions.ts'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import type { RunningCluster } from '../../cluster.ts'
import { AssertionLog } from './log.ts'
import { SimulatedAssertions } from './simulated.ts'

const setUp = () => {
  const log = new AssertionLog()
  const time = { ms: 0 }
  const nodes = new SimulatedAssertions(log, () => time.ms)
  const bare = { uptimeMs: () => time.ms, saveLogs: async () => {} }
  const cluster = log.attach(bare as unknown as RunningCluster)
  const seen: Observation[] = []
  const watch = () => cluster.watchNodes!((one) => seen.push(one))
  const failures = () => seen.splice(0).map((one) => one.kind === 'assertion' && `${one.node}: ${one.message}`)
  return { time, nodes, cluster, seen, watch, failures }
}

test('only a false always and a reached unreachable fail, once per node, even before the run begins', () => {
  const { nodes, watch, failures } = setUp()
  const assert = nodes.start('n1', 0)
  assert.unreachable('early')
  watch()
  for (const condition of [true, false, false]) {
    assert.always(condition, 'always')
    assert.alwaysOrUnreachable(condition, 'optional')
    assert.sometimes(condition, 'sometimes')
    assert.always(true, 'holds')
    assert.reachable('reachable')
  }
  nodes.start('n2', 0).unreachable('early')
  expect(failures()).toEqual(['n1: early', 'n1: always', 'n1: optional', 'n2: early'])
})

test('a run saves which of its assertions it reached, and when', async () => {
  const { time, nodes, cluster, watch } = setUp()
  const folder = createTestFolder()
  const assert = nodes.start('n1', 0)
  time.ms = 100
  watch()
  time.ms = 130
  assert.announce('line', 'dead line', 'evaluated')
  assert.reachable('line')
  assert.always(true, 'evaluated')
  assert.alwaysOrUnreachable(true, 'optional')
  assert.sometimes(false, 'never')
  await cluster.saveLogs(folder)
  expect(readExpectedAssertions(folder)).toEqual([
    { message: 'line', isReached: true, atMs: 30 },
    { message: 'dead line', isReached: false },
    { message: 'evaluated', isReached: true },
    { message: 'never', isReached: false },
  ])
})

test('a second value for a key fails and names the first, but a copy of the first does not', () => {
  const { time, nodes, seen, watch } = setUp()
  watch()
  time.ms = 1500
  nodes.start('n1', 0).cluster.unique('entry', 7, { a: 1, b: 2, c: undefined })
  const { cluster } = nodes.start('n2', 0)
  cluster.unique('entry', 7, { b: 2, a: 1 })
  cluster.unique('entry', 8, 0)
  cluster.unique('other', 7, 0)
  expect(seen).toEqual([])
  cluster.unique('entry', 7, 0)
  const details = '{"key":7,"value":0,"earlier":{"value":{"a":1,"b":2},"node":"n1","atS":1.5}}'
  expect(seen).toEqual([{ kind: 'assertion', node: 'n2', message: 'entry', details }])
})

test('the invariants of a node survive its restart, but not the loss of its disk', () => {
  const { nodes, watch, failures } = setUp()
  watch()
  const { node } = nodes.start('n1', 0)
  for (const index of [5, 3]) node.raise('kept', '', index)
  node.atLeast('kept', '', 5)
  nodes.start('n2', 0).node.atLeast('kept', '', 0)
  nodes.start('n1', 1).node.atLeast('kept', '', 0)
  expect(failures()).toEqual([])
  nodes.start('n1', 0).node.atLeast('kept', '', 4)
  expect(failures()).toEqual(['n1: kept'])
})

test('a key may pass to another holder only after it has expired or was released', () => {
  const { time, nodes, watch, failures } = setUp()
  watch()
  const hold = (atMs: number, holder: string, ms: number) => {
    time.ms = atMs
    nodes.start(holder, 0).cluster.exclusive('lease', '', holder, ms)
  }
  hold(0, 'n1', 10)
  hold(5, 'n1', 10)
  hold(6, 'n2', 0)
  hold(14, 'n3', 10)
  hold(15, 'n2', 10)
  hold(16, 'n2', 0)
  hold(16, 'n1', 10)
  expect(failures()).toEqual(['n3: lease'])
})

test('arguments with which an assertion could never fail are refused', () => {
  const assert = setUp().nodes.start('n1', 0)
  const untyped = (value: unknown) => value as never
  expect(() => assert.always(untyped('swapped'), untyped(false))).toThrow('comes before the message')
  expect(() =>
    assert.always(
      untyped(() => false),
      'lazy',
    ),
  ).toThrow('found a function')
  expect(() => assert.cluster.unique('leader', untyped({ term: 1 }), 'n1')).toThrow('as its key')
  expect(() => assert.node.raise('term', '', untyped(undefined))).toThrow('found undefined')
  expect(() => assert.cluster.exclusive('lease', '', 'n1', NaN)).toThrow('found NaN')
})

test('invariants compare the contents of sets and maps, and a forgotten number is below any bound', () => {
  const { nodes, watch, failures } = setUp()
  watch()
  const { cluster } = nodes.start('n1', 0)
  for (const [first, second] of [
    [1n, 2n],
    [2n, 1n],
  ]) {
    cluster.unique('same set', '', new Set([first, second]))
    cluster.unique('set', '', new Set([first]))
    cluster.unique('map', '', new Map([['a', first]]))
  }
  cluster.raise('term', '', 3)
  cluster.atLeast('term', '', undefined as never)
  expect(failures()).toEqual(['n1: set', 'n1: map', 'n1: term'])
})
