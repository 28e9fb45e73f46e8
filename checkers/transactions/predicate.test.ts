import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import { parseHistoryLines } from '../testing/histories.ts'
import { propertyRuns } from '../testing/runs.ts'
import { listAnomalyTypes } from '../testing/verdicts.ts'
import { createPredicateChecker, predicateChecker } from './predicate.ts'

const numRuns = propertyRuns(200)

describe('predicate', () => {
  test('reports two successful inserts for one key as G2', () => {
    const history = parseHistoryLines(
      '0 invoke insert@1 {"table":"a","row":2}',
      '1 invoke insert@1 {"table":"b","row":3}',
      '0 ok insert@1 {"table":"a","row":2}',
      '1 ok insert@1 {"table":"b","row":3}',
    )
    expect(predicateChecker(history, unlimited)).toMatchObject({
      anomalies: [
        {
          type: 'G2',
          ops: [0, 1],
          summary:
            'operation 0 and operation 1 each found no row of key 1 and inserted one: ' +
            'whichever came first, the other one must have found its row',
        },
      ],
    })
  })

  test('a scan that finds the row of a failed insert is an aborted read', () => {
    const judge = (outcome: string) =>
      createPredicateChecker('read-committed')(
        parseHistoryLines(
          '0 invoke insert@1 {"table":"a","row":2}',
          '1 invoke scan@1',
          '1 ok scan@1 [[2],[2]]',
          `0 ${outcome} insert@1 {"table":"a","row":2}`,
        ),
        unlimited,
      )
    expect(['fail', 'info', 'ok'].map(judge).map(listAnomalyTypes)).toEqual([['G1a'], [], []])
  })

  test('names only two of many conflicting inserts', () => {
    const inserts = Array.from({ length: 5 }, (_, at) => `${at} invoke insert@1`)
    const history = parseHistoryLines(...inserts, ...inserts.map((one) => one.replace('invoke', 'ok')))
    expect(predicateChecker(history, unlimited)).toMatchObject({
      anomalies: [
        {
          ops: [0, 1],
          summary: expect.stringMatching(/^operation 0 and operation 1 each .* \(and 3 more did\):/),
        },
      ],
    })
  })

  test('reports a row that appears within a transaction as a phantom', () => {
    const history = parseHistoryLines('0 invoke scan@1', '0 ok scan@1 [[],[2]]')
    expect(predicateChecker(history, unlimited)).toMatchObject({
      anomalies: [
        {
          type: 'phantom',
          ops: [0],
          summary: 'the scan of process 0 (operation 0, event 0) found 0 rows at first and 1 later: 2 new',
        },
      ],
    })
  })

  test('counts but does not report anomalies that the level allows', () => {
    const skew = parseHistoryLines(
      '0 invoke insert@1 {"table":"a","row":2}',
      '1 invoke insert@1 {"table":"b","row":3}',
      '0 ok insert@1 {"table":"a","row":2}',
      '1 ok insert@1 {"table":"b","row":3}',
    )
    const phantom = parseHistoryLines('0 invoke scan@1', '0 ok scan@1 [[],[2]]')
    const at = (level: string) => [skew, phantom].map((one) => createPredicateChecker(level)(one, unlimited))
    const [allowed, forbidden] = at('snapshot-isolation')
    expect(allowed).toMatchObject({ valid: true, stats: { G2: 1 } })
    expect(listAnomalyTypes(forbidden!)).toEqual(['phantom'])
    expect(at('read-committed').map(({ valid }) => valid)).toEqual([true, true])
    expect(at('strict-serializable').map(({ valid }) => valid)).toEqual([false, false])
  })

  test('explains why a malformed scan cannot be checked', () => {
    expect(predicateChecker(parseHistoryLines('0 invoke scan@1', '0 ok scan@1 [1]'), unlimited)).toMatchObject({
      reason: expect.stringContaining('value [1]: expected two lists of rows'),
    })
    expect(predicateChecker(parseHistoryLines('0 invoke scan'), unlimited)).toMatchObject({
      reason: expect.stringContaining('no key: expected that of the rows'),
    })
  })

  test('reports G2 and phantoms in random histories if and only if a direct check finds them', async () => {
    const step = fc.record({
      key: fc.nat(1),
      f: fc.constantFrom('insert', 'scan'),
      type: fc.constantFrom('ok', 'ok', 'fail', 'info'),
      table: fc.constantFrom('a', 'b'),
      otherTableOnly: fc.boolean(),
      first: fc.subarray([1, 2]),
      second: fc.subarray([1, 2]),
    })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 6 }), (steps) => {
        const history = parseHistoryLines(
          ...steps.flatMap(({ key, f, type, first, second, table, otherTableOnly }, process) => [
            `${process} invoke ${f}@${key} ${JSON.stringify({ table, otherTableOnly })}`,
            `${process} ${type} ${f}@${key} ${JSON.stringify(f === 'scan' ? [first, second] : null)}`,
          ]),
        )
        const ok = steps.filter(({ type }) => type === 'ok')
        const found = listAnomalyTypes(predicateChecker(history, unlimited))
        const inserts = ok.filter(({ f }) => f === 'insert')
        // Serially, an insert succeeds only if it precedes every insert whose row it would find.
        const precedes = (one: (typeof ok)[number], other: typeof one): boolean =>
          one !== other && one.key === other.key && !(one.otherTableOnly && one.table === other.table)
        const hasSerialOrder = (rest: typeof ok): boolean =>
          rest.length === 0 ||
          rest.some(
            (next) => !rest.some((one) => precedes(one, next)) && hasSerialOrder(rest.filter((one) => one !== next)),
          )
        expect(found.includes('G2')).toBe(!hasSerialOrder(inserts))
        expect(found.includes('phantom')).toBe(
          ok.some(({ f, first, second }) => f === 'scan' && first.join() !== second.join()),
        )
      }),
      { numRuns },
    )
  })
})
