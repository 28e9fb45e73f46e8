import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../core/checker.ts'
import { type EventInput, History } from '../core/history/history.ts'
import { parseHistoryLines, restrictToOperations } from '../testing/histories.ts'
import { interleavings } from '../testing/interleavings.ts'
import { propertyRuns } from '../testing/runs.ts'
import { listAnomalies } from '../testing/verdicts.ts'
import { electionSafetyChecker } from './election-safety.ts'

const numRuns = propertyRuns(600)
const observeLeader = (process: number, value: unknown): string[] => [
  `${process} invoke leader`,
  `${process} ok leader ${JSON.stringify(value)}`,
]
const judge = (...text: readonly string[]): Verdict => electionSafetyChecker(parseHistoryLines(...text), unlimited)

test('one leader per term is valid, even if it is observed repeatedly or late', () => {
  const text = [
    ...observeLeader(0, { term: 1, leader: 'n1' }),
    ...observeLeader(1, { term: 2, leader: 'n2' }),
    ...observeLeader(2, [
      { term: 1, leader: 'n1' },
      { term: 3, leader: null },
    ]),
  ]
  expect(judge(...text)).toEqual({ valid: true, stats: { observed: 3, terms: 2, twoLeaders: 0 } })
})

describe('a term with two leaders is a violation', () => {
  // Ongaro and Ousterhout 2014, figure 3: "at most one leader can be elected in a given term".
  test('when two clients observe them', () => {
    const text = [...observeLeader(0, { term: 4, leader: 'n1' }), ...observeLeader(1, { term: 4, leader: 'n3' })]
    expect(listAnomalies(judge(...text))).toEqual([
      {
        type: 'two-leaders',
        ops: [0, 2],
        elements: ['4'],
        summary:
          '1 term had two leaders: 4; in term 4 process 0 (asking at event 0) saw "n1" lead, and process 1 ' +
          '(asking at event 2) saw "n3" lead',
      },
    ])
  })

  test('when one response lists both', () => {
    const both = [
      { term: 4, leader: 'n1' },
      { term: 4, leader: 'n2' },
    ]
    expect(listAnomalies(judge(...observeLeader(0, both)))[0]?.ops).toEqual([0])
  })

  test('when the nemesis observes them', () => {
    const observed = (leader: string): EventInput => ({
      process: 'nemesis',
      type: 'info',
      f: 'observe',
      value: { kind: 'leader', term: 2, leader },
    })
    const history = History.from([observed('n1'), observed('n2')])
    expect(listAnomalies(electionSafetyChecker(history, unlimited))[0]?.ops).toEqual([0, 1])
  })
})

test('each key has its own terms, and a history without observations is unknown', () => {
  const at = (key: string, leader: string) => [
    `0 invoke leader@${key}`,
    `0 ok leader@${key} {"term":1,"leader":"${leader}"}`,
  ]
  expect(judge(...at('x', 'n1'), ...at('y', 'n2')).valid).toBe(true)
  expect(judge('0 invoke leader', '0 fail leader')).toMatchObject({
    reason: 'no leader of a term was observed',
  })
})

test('on random histories, the checker finds exactly the terms with two leaders', async () => {
  const call = fc.constant({ f: 'leader', value: null })
  const answer = (_: unknown, pick: number) => ({
    term: pick % 7,
    leader: pick % 9 < 7 ? pick % 7 : 8,
  })
  const findSplitTerms = (history: History): readonly string[] => {
    const all = [...history.operations()]
      .filter(({ outcome }) => outcome === 'ok')
      .map(({ completion }) => completion!.value as { term: number; leader: number })
    const terms = all.filter((a) => all.some((b) => a.term === b.term && a.leader !== b.leader))
    return [...new Set(terms.map(({ term }) => String(term)))].toSorted()
  }
  await fc.assert(
    fc.property(interleavings({ call, answer, maxEvents: 20 }), (history) => {
      const [anomaly] = listAnomalies(electionSafetyChecker(history, unlimited))
      expect([...(anomaly?.elements ?? [])].toSorted()).toEqual(findSplitTerms(history))
      if (anomaly === undefined) return
      expect(findSplitTerms(restrictToOperations(history, anomaly.ops))).toHaveLength(1)
      for (const op of anomaly.ops)
        expect(
          findSplitTerms(
            restrictToOperations(
              history,
              anomaly.ops.filter((o) => o !== op),
            ),
          ),
        ).toEqual([])
    }),
    { numRuns },
  )
})
