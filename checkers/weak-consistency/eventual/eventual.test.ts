import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../core/checker.ts'
import { type EventInput, History } from '../../core/history/history.ts'
import { findEventualAnomalies, replicaHistories } from '../../testing/eventual.ts'
import { restrictToOperations } from '../../testing/histories.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { createEventualChecker, eventualChecker } from './index.ts'

const numRuns = propertyRuns(500)

/**
 * Parses a history from lines of the form `NODE PROCESS TYPE F[@KEY] VALUE`, where VALUE is JSON. Events are 100 ms
 * apart.
 */
const parseHistory = (...text: readonly string[]): History =>
  History.from(
    text.map((line, position): EventInput => {
      const [, node, process, type, f, key, value] = /^(\w+) (\d+) (\w+) (\w+)(?:@(\S+))?(?: (.*))?$/.exec(line)!
      return {
        node: node!,
        process: Number(process),
        type: type as EventInput['type'],
        f: f!,
        ...(key === undefined ? {} : { key }),
        value: value === undefined ? null : (JSON.parse(value) as unknown),
        time: position * 1e8,
      }
    }),
  )
const completed = (node: string, process: number, f: string, value: unknown): string[] => [
  `${node} ${process} invoke ${f} ${JSON.stringify(value)}`,
  `${node} ${process} ok ${f} ${JSON.stringify(value)}`,
]
const read = (node: string, process: number, value: unknown, key = ''): string[] => [
  `${node} ${process} invoke read${key}`,
  `${node} ${process} ok read${key} ${JSON.stringify(value)}`,
]
const judge = (...text: readonly string[]): Verdict => eventualChecker(parseHistory(...text), unlimited)

test('statistics count each type of anomaly under its name', () => {
  const { stats } = judge(...completed('n1', 0, 'add', 1), ...read('n1', 1, [1, 1, 2]))
  expect(stats).toMatchObject({ divergent: 0, lost: 0, resurrected: 0, phantom: 1, duplicated: 1 })
})

describe('replicas are eventually consistent when', () => {
  test('stale reads occur only before quiescence, and the final reads agree', () => {
    const text = [...completed('n1', 0, 'add', 1), ...read('n2', 1, []), ...completed('n1', 0, 'add', 2)]
    const final = [...read('n1', 0, [1, 2]), ...read('n2', 1, [2, 1])]
    expect(judge(...text, ...final)).toMatchObject({ valid: true, stats: { convergenceMs: 0 } })
  })

  // Vogels calls this lag the inconsistency window ("Eventually Consistent", 2009).
  test('a lagging replica has caught up by its last read', () => {
    const text = [...completed('n1', 0, 'write', 5), ...read('n2', 1, null), ...read('n1', 0, 5)]
    expect(judge(...text, ...read('n2', 1, 5))).toMatchObject({
      valid: true,
      stats: { convergenceMs: 100 },
    })
  })

  test('an element was removed and is absent everywhere', () => {
    const text = [...completed('n1', 0, 'add', 1), ...completed('n2', 1, 'remove', 1)]
    expect(judge(...text, ...read('n1', 0, []), ...read('n2', 1, [])).valid).toBe(true)
  })

  test('they agree on either of two concurrent writes', () => {
    const text = ['n1 0 invoke write 1', 'n2 1 invoke write 2', 'n1 0 ok write 1', 'n2 1 ok write 2']
    for (const value of [1, 2])
      expect(judge(...text, ...read('n1', 0, value), ...read('n2', 1, value)).valid).toBe(true)
  })

  test('the earlier write wins and the order option is "any"', () => {
    const text = [...completed('n1', 0, 'write', 1), ...completed('n2', 1, 'write', 2)]
    const history = parseHistory(...text, ...read('n1', 0, 1), ...read('n2', 1, 1))
    expect(createEventualChecker({ order: 'any' })(history, unlimited).valid).toBe(true)
    expect(listAnomalies(eventualChecker(history, unlimited))[0]?.type).toBe('lost')
  })
})

describe('replicas are not eventually consistent when', () => {
  // As in Dynamo (DeCandia et al., SOSP 2007, §4.4), where an item that was deleted from a shopping cart comes back.
  test('a removed element reappears (resurrected)', () => {
    const text = [...completed('n1', 0, 'add', 1), ...completed('n2', 1, 'remove', 1)]
    const [anomaly] = listAnomalies(judge(...text, ...read('n1', 0, [1]), ...read('n2', 1, [1])))
    expect(anomaly).toMatchObject({ type: 'resurrected', ops: [0, 2, 4], elements: [1] })
    expect(anomaly?.summary).toBe(
      "element 1 is resurrected: all 2 replicas agree and n1 holds element 1 (process 0's read of " +
        "0.400 s), but process 1's remove, begun at 0.200 s, after every add of it was over, was " +
        'acknowledged at 0.300 s',
    )
  })

  // As in Kingsbury's "Call me maybe: Cassandra" (2013), where acknowledged writes were missing from every replica.
  test('every replica lacks an acknowledged element (lost)', () => {
    const text = [...completed('n1', 0, 'add', 1), ...completed('n1', 0, 'add', 2)]
    const [anomaly] = listAnomalies(judge(...text, ...read('n1', 0, [1]), ...read('n2', 1, [1])))
    expect(anomaly).toMatchObject({ type: 'lost', ops: [2, 4], elements: [2] })
  })

  test('all replicas revert to an overwritten value (lost)', () => {
    const text = [...completed('n1', 0, 'write', 1), ...completed('n2', 1, 'write', 2)]
    const [anomaly] = listAnomalies(judge(...text, ...read('n1', 0, 1), ...read('n2', 1, 1)))
    expect(anomaly).toMatchObject({ type: 'lost', ops: [0, 2, 4], elements: ['the register'] })
    expect(anomaly?.summary).toContain(
      "the register = 1 (process 0's read of 0.400 s), but process 1's write of 2 was acknowledged " +
        'at 0.300 s and began after every write of 1 was over (0.100 s)',
    )
  })

  // Terry et al., "Managing Update Conflicts in Bayou", SOSP 1995, §1: replicas must converge.
  test('the final reads of two replicas differ (divergence)', () => {
    const text = [...completed('n1', 0, 'add', 1), ...read('n1', 0, [1]), ...read('n2', 1, [])]
    const [anomaly, ...others] = listAnomalies(judge(...text))
    expect(others).toEqual([])
    expect(anomaly).toMatchObject({ type: 'divergence', ops: [2, 4], elements: [1] })
    expect(anomaly?.summary).toBe(
      "the replicas differ in the end about element 1: n1 holds element 1 (process 0's read of " +
        "0.200 s), n2 lacks element 1 (process 1's read of 0.400 s)",
    )
  })

  test('a third replica diverges, although an indeterminate write explains the difference between the other two', () => {
    const text = [...completed('n0', 0, 'write', 2), 'n0 0 invoke write 3', 'n0 0 info write 3']
    const late = [...read('n0', 1, 3), ...read('n2', 3, 2)]
    expect(judge(...text, ...late).valid).toBe('unknown')
    const [anomaly] = listAnomalies(judge(...text, ...late, ...read('n1', 2, null)))
    expect(anomaly).toMatchObject({ type: 'divergence', ops: [4, 8] })
  })

  test('two replicas differ, even if the last reads of a third replica disagree with each other', () => {
    const unsettled = ['n3 3 invoke read', 'n3 4 invoke read', 'n3 3 ok read []', 'n3 4 ok read [1]']
    const text = [...completed('n1', 0, 'add', 1), ...unsettled, ...read('n1', 0, [1])]
    expect(judge(...text).valid).toBe('unknown')
    expect(listAnomalies(judge(...text, ...read('n2', 1, [])))[0]?.type).toBe('divergence')
  })

  test('a read returns an element that was never added (phantom), or one element twice (duplicated)', () => {
    const text = [...completed('n1', 0, 'add', 1), ...read('n1', 0, [1, 1, 7])]
    expect(listAnomalies(judge(...text))).toMatchObject([
      { type: 'phantom', ops: [2], elements: [7] },
      { type: 'duplicated', ops: [2], elements: [1] },
    ])
  })

  test('a write to one of several keys is lost; only that key is reported', () => {
    const write = (key: string) => [`n1 0 invoke write@${key} 1`, `n1 0 ok write@${key} 1`]
    const text = [...write('x'), ...write('y'), ...read('n1', 0, 1, '@x')]
    const [anomaly] = listAnomalies(judge(...text, ...read('n1', 0, null, '@y')))
    expect(anomaly).toMatchObject({ type: 'lost', ops: [2, 6], elements: ['y'] })
  })
})

describe('with the order "session", a register', () => {
  const inSessions = (...text: readonly string[]) =>
    createEventualChecker({ order: 'session' })(parseHistory(...text), unlimited)
  const [first, second] = [completed('n1', 0, 'write', 1), completed('n1', 1, 'write', 2)]

  test('may end with the earlier of two writes whose processes did not see each other', () => {
    expect(inSessions(...first, ...second, ...read('n1', 2, 1)).valid).toBe(true)
  })

  test('has lost a write if it ends with a value that the writing process had seen before that write', () => {
    for (const before of [[...first, ...read('n1', 1, 1)], completed('n1', 1, 'write', 1)])
      expect(listAnomalies(inSessions(...before, ...second, ...read('n1', 2, 1)))).toMatchObject([{ type: 'lost' }])
  })

  test('may end with an overwritten value if that value was written a second time', () => {
    const again = completed('n1', 1, 'write', 1)
    expect(inSessions(...again, ...second, ...again, ...read('n1', 2, 1)).valid).toBe(true)
  })
})

describe('the verdict is unknown when', () => {
  const fault: EventInput = {
    process: 'nemesis',
    type: 'invoke',
    f: 'partition',
    value: { phase: 'inject', episode: 1, planned: null },
  }
  const reasons: Record<string, readonly [readonly string[], string]> = {
    'nothing was read': [completed('n1', 0, 'add', 1), 'nothing was ever read'],
    'a replica has no final read': [
      [...read('n2', 1, []), ...completed('n1', 0, 'add', 1), ...read('n1', 0, [1])],
      'not read in the end: at n2',
    ],
    'concurrent last reads of a replica differ': [
      [...completed('n1', 0, 'add', 1), 'n1 0 invoke read', 'n1 1 invoke read', 'n1 0 ok read [1]', 'n1 1 ok read []'],
      'concurrent last reads of one replica differ: element 1',
    ],
    'an indeterminate update may have taken effect between two reads that differ': [
      ['n1 0 invoke add 1', 'n1 0 info add 1', ...read('n2', 1, []), ...read('n1', 2, [1])],
      'updates of unknown outcome may have come between reads that differ: element 1',
    ],
    'the operations belong to neither a register nor a set': [
      ['n1 0 invoke enqueue 1'],
      'eventual cannot read this history: operation 0: f "enqueue": expected read, write, cas or delete',
    ],
  }
  for (const [name, [text, reason]] of Object.entries(reasons))
    test(name, () => {
      expect(judge(...text)).toMatchObject({ valid: 'unknown', reason })
    })

  test('a fault was not healed', () => {
    const reads = parseHistory(...read('n1', 0, []))
    const history = History.from([fault, ...[...reads].map(({ index: _, ...event }) => event)])
    expect(eventualChecker(history, unlimited)).toMatchObject({
      reason: 'the fault partition #2 was not healed',
    })
  })

  test('the last reads come before the grace period ends', () => {
    const text = [...completed('n1', 0, 'add', 1), ...read('n1', 0, [1]), ...read('n2', 1, [])]
    const graceful = createEventualChecker({ graceMs: 1000 })
    expect(graceful(parseHistory(...text), unlimited)).toMatchObject({
      reason: 'not read in the end: at n1, at n2',
    })
  })

  test('a limit is exceeded', () => {
    const limits = { exceeded: () => 'beyond the memory limit' }
    expect(eventualChecker(parseHistory(...read('n1', 0, [])), limits)).toMatchObject({
      reason: 'beyond the memory limit',
    })
  })
})

const listAnomalyElements = (verdict: Verdict): readonly string[] =>
  listAnomalies(verdict).flatMap(({ type, elements }) => elements!.map((element) => `${type} ${element}`))

const orders = fc.constantFrom('any' as const, 'realtime' as const)

describe.each(['set', 'register'] as const)('on random histories of a %s', (kind) => {
  test('the checker finds exactly the anomalies that the definition gives, for the orders "any" and "realtime"', async () => {
    await fc.assert(
      fc.property(replicaHistories(kind), orders, (history, order) => {
        const verdict = createEventualChecker({ order })(history, unlimited)
        const expected = findEventualAnomalies(history, order)
        const certain = expected.filter((one) => one !== 'unknown')
        expect(listAnomalyElements(verdict).toSorted()).toEqual(certain)
        if (certain.length === 0)
          expect(verdict.valid).toBe(
            expected.length > 0 || ![...history.operations()].some(isOkRead) ? 'unknown' : true,
          )
      }),
      { numRuns },
    )
  })

  test('every proof is a violation by itself, and is minimal', async () => {
    await fc.assert(
      fc.property(replicaHistories(kind), (history) => {
        for (const { type, ops } of listAnomalies(eventualChecker(history, unlimited))) {
          const showsAnomaly = (some: readonly number[]): boolean =>
            findEventualAnomalies(restrictToOperations(history, some)).some((one) => one.startsWith(type))
          expect(showsAnomaly(ops)).toBe(true)
          for (const op of ops) expect(showsAnomaly(ops.filter((other) => other !== op))).toBe(false)
        }
      }),
      { numRuns },
    )
  })
})

const isOkRead = ({ invoke: { f }, outcome }: { invoke: { f: string }; outcome: string }): boolean =>
  f === 'read' && outcome === 'ok'
