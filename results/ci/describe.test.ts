import { expect, test } from 'vitest'
import { formatAnnotations } from './annotations.ts'
import { listFindingRows } from './describe.ts'
import { junit } from './junit.ts'
import { formatMarkdownSummary } from './summary.ts'
import { makeCase, makeRecord, sampleOutcomes } from './testing/sample.ts'

test('every report names the faults that belong to the proof of a violation', () => {
  const proofFaults = 'faults between the first and the last operation: kill 2 on n1'
  const record = makeRecord([makeCase({ ...sampleOutcomes.violation, proofFaults })])
  for (const text of [junit(record), formatMarkdownSummary(record), formatAnnotations(record).join('\n')])
    expect(text.replaceAll('%3A', ':')).toContain(proofFaults)
})

test('a saved finding that the hunt finds again is not new', () => {
  const saved = { state: 'open', says: 'charged twice', file: 'findings/pay/once-ac8b.json' } as const
  const listLabels = (file: string) => {
    const cases = [makeCase({ findings: [saved] }), makeCase({ findings: [{ ...saved, state: 'new', file }] })]
    return listFindingRows(makeRecord(cases)).map(({ label }) => label)
  }
  expect(listLabels('new-findings/pay/once-ac8b.json')).toEqual(['still there'])
  expect(listLabels('new-findings/pay/once-77f0.json')).toEqual(['new', 'still there'])
})
