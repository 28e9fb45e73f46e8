import { expect, test } from 'vitest'
import { formatAnnotations } from './annotations.ts'
import { junit } from './junit.ts'
import { formatMarkdownSummary } from './summary.ts'
import { makeCase, makeRecord, sampleOutcomes } from './testing/sample.ts'

test('every report names the faults that belong to the proof of a violation', () => {
  const proofFaults = 'faults between the first and the last operation: kill 2 on n1'
  const record = makeRecord([makeCase({ ...sampleOutcomes.violation, proofFaults })])
  for (const text of [junit(record), formatMarkdownSummary(record), formatAnnotations(record).join('\n')])
    expect(text.replaceAll('%3A', ':')).toContain(proofFaults)
})
