import { describe, expect, test } from 'vitest'
import type { World } from '../../../harness/index.ts'
import { drawRun, huntFactory, listInvalidRuns, simulateRun } from '../../../harness/testing/trials.ts'
import type { Bug } from './bugs.ts'
import { Replica } from './replica.ts'
import { Ring } from './ring.ts'
import { dominates, merge, type VersionedObject } from './versions.ts'

/** The length of each run in seconds, long enough for a few faults. */
const TIME_LIMIT_S = 6

const target = huntFactory('dynamo', TIME_LIMIT_S)

describe('dynamo', () => {
  test('the correct build keeps its promises', async () => {
    expect(await listInvalidRuns(target({}), 4)).toEqual([])
  })

  test('DY3 is caught when nodes restart before they hand over their hinted writes', async () => {
    const halves = { shape: 'halves', left: ['n1', 'n2'], right: ['n3', 'n4', 'n5'] }
    const episodes = [
      { at: 0.5, for: 2, fault: 'partition', plan: halves },
      { at: 2.6, for: 0.5, fault: 'kill', plan: { targets: 'all' } },
    ]
    const runWithBug = async (bug: Bug | 'none') => {
      const hunted = target({ bug }, { workload: 'set', nodes: 5, timeLimitS: 4 })
      return simulateRun({ ...drawRun(hunted, 1), schedule: { episodes } })
    }
    expect((await runWithBug('DY3')).proof?.anomaly.type).toBe('lost')
    expect((await runWithBug('none')).outcome).toBe('valid')
  })
})

describe('merging versions', () => {
  const cart = (clock: Readonly<Record<string, number>>, ...value: number[]): VersionedObject => ({
    kind: 'siblings',
    siblings: [{ clock, value }],
  })

  test('concurrent versions are both kept, a superseded one is dropped', () => {
    const both = merge(cart({ a: 1 }, 1), cart({ b: 1 }, 2), dominates)
    expect(both).toMatchObject({ siblings: [{ value: [1] }, { value: [2] }] })
    const later = merge(both, cart({ a: 1, b: 1, c: 1 }, 1, 2, 3), dominates)
    expect(later).toEqual(cart({ a: 1, b: 1, c: 1 }, 1, 2, 3))
  })

  test('the latest stamp wins in any order of arrival, ties are broken by actor', () => {
    const one: VersionedObject = { kind: 'latest', stamp: [1, 'a'], value: 1 }
    const two: VersionedObject = { kind: 'latest', stamp: [1, 'b'], value: 2 }
    expect(merge(one, two, dominates)).toBe(two)
    expect(merge(two, one, dominates)).toBe(two)
  })
})

test('all keys of a partition share the same three home replicas', () => {
  const ring = new Ring(['n1', 'n2', 'n3', 'n4', 'n5'])
  expect(ring.homes('cells/0/17')).toHaveLength(3)
  expect(ring.homes('cells/0/17')).toEqual(ring.homes('cells/0'))
  expect([...ring.homes('cart/1'), ...ring.fallbacks('cart/1')].toSorted()).toEqual(['n1', 'n2', 'n3', 'n4', 'n5'])
})

test('a restarted replica answers no read before its objects are durable', () => {
  const stored: VersionedObject = { kind: 'latest', stamp: [1, 'a'], value: 7 }
  const syncs: (() => void)[] = []
  const storage = {
    get: (name: string) => (name === 'object/k' ? stored : undefined),
    put: () => {},
    entries: (log: string) => (log === 'object' ? ['k'] : []),
    append: () => {},
    truncate: () => {},
    sync: (then: () => void) => void syncs.push(then),
  }
  const replica = new Replica({ storage } as unknown as World, 'none')
  const answers: unknown[] = []
  replica.whenLoaded(() => answers.push(replica.read('k')))
  expect(answers).toEqual([])
  for (const then of syncs) then()
  expect(answers).toEqual([{ k: stored }])
})
