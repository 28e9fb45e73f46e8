import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../core/checker.ts'
import type { History, Operation } from '../../core/history/history.ts'
import { parseHistoryLines } from '../../testing/histories.ts'
import { expectMinimalProofs } from '../../testing/minimal-proofs.ts'
import { crdtHistories, toCanonicalState } from '../../testing/replicas.ts'
import { propertyRuns } from '../../testing/runs.ts'
import { listAnomalies } from '../../testing/verdicts.ts'
import { type CrdtDefinition, crdtDefinitions } from './crdts.ts'
import { createStrongEventualChecker, strongEventualChecker } from './index.ts'

const numRuns = propertyRuns(80)
const typeNamed = (wanted: string): CrdtDefinition => crdtDefinitions.find(({ name }) => name === wanted)!
const gCounter = typeNamed('g-counter')
const orSet = typeNamed('or-set')
const lwwRegister = typeNamed('lww-register')

const update = (process: number, f: string, value: object, chosen: object = {}): string[] => [
  `${process} invoke ${f} ${JSON.stringify(value)}`,
  `${process} ok ${f} ${JSON.stringify(chosen)}`,
]
const read = (process: number, updates: unknown, state: unknown): string[] => [
  `${process} invoke read`,
  `${process} ok read ${JSON.stringify({ updates, state })}`,
]

describe('without a data type', () => {
  test('reads that list the same updates, in any order, and show the same state are valid', () => {
    const text = ['0 invoke add 1', '0 ok add 1', '1 invoke add 2', '1 ok add 2']
    const reads = [...read(0, [1, 2], { a: 1, b: 2 }), ...read(1, [2, 1], { b: 2, a: 1 })]
    expect(strongEventualChecker(parseHistoryLines(...text, ...reads), unlimited).valid).toBe(true)
  })

  // This is "strong convergence" in Shapiro et al., SSS 2011, definition 2.3.
  test('reads of the same updates that show different states have diverged', () => {
    const text = ['0 invoke add 1', '0 ok add 1', ...read(0, [1], 'a'), ...read(1, [1], 'b')]
    expect(listAnomalies(strongEventualChecker(parseHistoryLines(...text), unlimited))).toMatchObject([
      {
        type: 'divergence',
        ops: [2, 4],
        summary:
          '1 read of the same updates as an earlier one shows another state: with {1}, process 0, reading at ' +
          'event 3, read "a", and process 1, reading at event 5, read "b"',
      },
    ])
  })

  test('divergence is also found when reads list their updates as version vectors', () => {
    const text = [...read(0, { n1: 2, n2: 1 }, 'a'), ...read(1, { n2: 1, n1: 2 }, 'b')]
    expect(listAnomalies(strongEventualChecker(parseHistoryLines(...text), unlimited))[0]?.type).toBe('divergence')
  })

  test('a listed update that was never invoked, or that failed, is a phantom', () => {
    const failed = ['0 invoke add 1', '0 fail add 1']
    for (const text of [[], failed])
      expect(
        listAnomalies(strongEventualChecker(parseHistoryLines(...text, ...read(1, [1], 0)), unlimited)),
      ).toMatchObject([{ type: 'phantom', ops: [text.length] }])
  })

  test('an acknowledged update that is missing from the final read of a replica is undelivered', () => {
    const text = ['0 invoke add 1', '0 ok add 1', ...read(0, [1], 'a'), ...read(1, [], 'b')]
    expect(listAnomalies(strongEventualChecker(parseHistoryLines(...text), unlimited))).toMatchObject([
      { type: 'undelivered', ops: [0, 4] },
    ])
  })

  test('malformed reads and duplicate update IDs are rejected with a reason', () => {
    const judged = (...text: readonly string[]) => strongEventualChecker(parseHistoryLines(...text), unlimited)
    expect(judged('0 invoke read', '0 ok read 1')).toMatchObject({
      reason: 'strong-eventual cannot read this history: the read 0 completed without {"updates", "state"}',
    })
    expect(judged('0 invoke add 1', '1 invoke add 1')).toMatchObject({
      reason: 'strong-eventual cannot read this history: operation 1: the id 1 is that of operation 0 as well',
    })
  })
})

describe('with a data type', () => {
  const judge = (crdt: CrdtDefinition, ...text: readonly string[]): Verdict =>
    createStrongEventualChecker({ crdt })(parseHistoryLines(...text), unlimited)

  // The example is from Shapiro et al., RR-7506, §3.3.5, figure 14.
  test('an or-set keeps the add that a concurrent remove had not observed', () => {
    const text = [
      ...update(0, 'add', { id: 'a', value: 1 }),
      ...update(1, 'add', { id: 'b', value: 1 }),
      ...update(0, 'remove', { id: 'r', value: 1 }, { observed: ['a'] }),
    ]
    const ids = ['a', 'b', 'r']
    expect(judge(orSet, ...text, ...read(0, ids, [1]), ...read(1, ids, [1])).valid).toBe(true)
    expect(listAnomalies(judge(orSet, ...text, ...read(0, ids, []), ...read(1, ids, [])))).toMatchObject([
      {
        type: 'wrong-state',
        ops: [0, 2, 4, 6],
        summary:
          '2 reads of a state that the updates do not lead to: process 0, reading at event 7, read [], but ' +
          'with the updates {"a", "b", "r"} the or-set is {1}',
      },
    ])
  })

  test('either write may win a timestamp tie, but all replicas must pick the same one', () => {
    const write = (process: number, value: number) => update(process, 'write', { id: `w${value}`, value, timestamp: 5 })
    const text = [...write(0, 1), ...write(1, 2)]
    const ids = ['w1', 'w2']
    for (const value of [1, 2]) expect(judge(lwwRegister, ...text, ...read(0, ids, value)).valid).toBe(true)
    const verdict = judge(typeNamed('lww-register'), ...text, ...read(0, ids, 1), ...read(1, ids, 2))
    expect(listAnomalies(verdict).map(({ type }) => type)).toEqual(['divergence'])
    expect(listAnomalies(judge(lwwRegister, ...text, ...read(0, ids, 3)))[0]?.summary).toContain(
      'the lww-register is 1 or 2',
    )
  })

  // Timestamps must agree with causal order (Shapiro et al., RR-7506, §3.2.1). A clock that jumps backwards violates
  // this.
  test('an update is reported if its client had already seen an update with a later timestamp', () => {
    const write = (process: number, id: string, timestamp: number) =>
      update(process, 'write', { id, value: id }, { timestamp })
    const own = [...write(0, 'a', 7), ...write(0, 'b', 3)]
    expect(listAnomalies(judge(lwwRegister, ...own, ...read(0, ['a', 'b'], 'a')))).toMatchObject([
      {
        type: 'reversed-timestamps',
        ops: [0, 2],
        summary:
          '1 update with a timestamp that is not later than that of an update before: process 0\'s write "b" ' +
          '(timestamp 3), acknowledged at event 3, came after write "a" (timestamp 7), which it had made, and loses ' +
          'against it',
      },
    ])
    const other = [...write(0, 'a', 7), ...read(1, ['a'], 'a'), ...write(1, 'b', 3)]
    expect(listAnomalies(judge(lwwRegister, ...other))).toMatchObject([{ ops: [0, 2, 4] }])
    expect(
      judge(typeNamed('lww-register'), ...write(0, 'a', 7), ...write(1, 'b', 3), ...read(0, [], null)),
    ).toMatchObject({
      stats: { reversedTimestamps: 0 },
    })
  })

  test('timestamps are compared as numbers, beyond 2^53 as well', () => {
    const [early, late] = ['9007199254740992', '9007199254740993']
    for (const timestamps of [
      [early, late],
      ['9', '10'],
      [9, late],
      [
        [1, early],
        [1, late],
      ],
    ]) {
      const text = timestamps.flatMap((timestamp, at) => update(at, 'write', { id: at, value: at, timestamp }))
      expect(judge(lwwRegister, ...text, ...read(0, [0, 1], 1)).valid).toBe(true)
      expect(judge(lwwRegister, ...text, ...read(0, [0, 1], 0)).valid).toBe(false)
    }
  })

  test('a state is not checked if it includes an indeterminate update whose timestamp is unknown', () => {
    const text = ['0 invoke write {"id":1,"value":7}', '0 info write {"id":1,"value":7}']
    expect(judge(lwwRegister, ...text, ...read(1, [1], 8))).toMatchObject({
      valid: true,
      stats: { judgedStates: 0 },
    })
  })

  test('an update that the data type does not support is rejected with a reason', () => {
    expect(judge(gCounter, '0 invoke remove {"id":1}')).toMatchObject({
      reason: 'strong-eventual cannot read this history: operation 0: f "remove": expected read, increment',
    })
  })
})

/** Brute-force divergence check over all pairs of reads. */
const hasDivergence = (history: History): boolean => {
  const reads = [...history.operations()].filter(({ invoke }) => invoke.f === 'read')
  const value = ({ completion }: Operation) => completion!.value as { updates: readonly number[]; state: unknown }
  return reads.some((a) =>
    reads.some(
      (b) =>
        toCanonicalState(value(a).updates) === toCanonicalState(value(b).updates) &&
        toCanonicalState(value(a).state) !== toCanonicalState(value(b).state),
    ),
  )
}

const hasUndeliveredUpdate = (history: History): boolean => {
  const all = [...history.operations()]
  const rest = all.findLastIndex(({ invoke: { f } }) => f !== 'read')
  return [0, 1, 2].some((node) => {
    const last = all.slice(rest + 1).findLast(({ invoke }) => invoke.node === `n${node}`)
    if (last === undefined) return false
    const { updates } = last.completion!.value as { updates: readonly number[] }
    return all.some(
      ({ invoke, outcome }) =>
        invoke.f !== 'read' && outcome === 'ok' && !updates.includes((invoke.value as { id: number }).id),
    )
  })
}

/**
 * Brute-force check for reversed timestamps. It compares each update with every update that its client had made or read
 * before.
 */
const hasReversedTimestamps = (history: History, { updates }: CrdtDefinition): boolean => {
  const all = [...history.operations()]
  const stampOf = ({ completion }: Operation) =>
    (completion!.value as { timestamp: readonly [number, number] }).timestamp
  const isUpdate = ({ invoke: { f }, outcome }: Operation) => f !== 'read' && outcome === 'ok'
  const idOf = ({ invoke }: Operation) => (invoke.value as { id: number }).id
  const entryOf = ({ invoke }: Operation) => (invoke.value as { entry: string }).entry
  return all.some((later, at) => {
    if (!isUpdate(later) || !updates[later.invoke.f]!.includes('timestamp')) return false
    const before = all.slice(0, at).filter(({ invoke }) => invoke.process === later.invoke.process)
    const seen = before.flatMap((one) =>
      one.invoke.f === 'read' ? (one.completion!.value as { updates: readonly number[] }).updates : [idOf(one)],
    )
    return all.some((earlier) => {
      if (!isUpdate(earlier) || !seen.includes(idOf(earlier))) return false
      const [[a, b], [c, d]] = [stampOf(earlier), stampOf(later)]
      return entryOf(earlier) === entryOf(later) && (a > c || (a === c && b >= d))
    })
  })
}

describe.each(crdtDefinitions)('on random histories of a $name', (crdt) => {
  test('exactly the wrong states are found, and every proof is minimal', async () => {
    await fc.assert(
      fc.property(crdtHistories(crdt.name), ({ history, wrong }) => {
        const check = createStrongEventualChecker({ crdt })
        const verdict = check(history, unlimited)
        const types = listAnomalies(verdict).map(({ type }) => type)
        const judged = [...history.operations()].filter(
          ({ invoke, completion }) => invoke.f === 'read' && isJudged(history, completion!.value),
        )
        const expected = judged.filter(({ invoke }) => wrong.has(invoke.index))
        if (verdict.stats !== undefined) {
          expect(verdict.stats.judgedStates).toBe(judged.length)
          expect(verdict.stats.wrongState).toBe(expected.length)
        }
        expect(types.includes('divergence')).toBe(hasDivergence(history))
        expect(types.includes('undelivered')).toBe(hasUndeliveredUpdate(history))
        expect(types.includes('reversed-timestamps')).toBe(hasReversedTimestamps(history, crdt))
        expectMinimalProofs(history, check)
      }),
      { numRuns },
    )
  })

  const isJudged = (history: History, value: unknown): boolean =>
    (value as { updates: readonly number[] }).updates.every((id) =>
      [...history.operations()].some(
        ({ invoke, completion }) =>
          (invoke.value as { id?: number } | null)?.id === id &&
          (completion!.type === 'ok' ||
            (crdt.updates[invoke.f] ?? []).every((field) => Object.hasOwn(invoke.value as object, field))),
      ),
    )
})
