import { expect, test } from 'vitest'
import { Coverage } from '../../search/loop/coverage.ts'
import type { HuntReport } from '../hunt.ts'
import { recordHunt } from './hunt-case.ts'

test('a hunt with a finding reports the rules of all its runs, and how far it has got', () => {
  const rule = { name: 'order', status: 'held', tested: 7 }
  const least = { level: 0, hit: ['kill'], missing: ['pause'] }
  const coverage = Object.assign(new Coverage(), { rules: [rule], search: { least } })
  const summary = { outcome: 'violation', reasons: [] }
  const verdict = {
    ...summary,
    anomalies: [{ summary: 'lost' }],
    rules: [{ ...rule, status: 'not-tested', tested: 0 }],
  }
  const hunt = { system: 'shop', options: {} }
  const report = { hunt, coverage, summary, minimized: { run: hunt, verdict } } as unknown as HuntReport
  expect(recordHunt({ system: 'shop', parameters: {}, options: {} }, report)).toMatchObject({
    rules: [rule],
    levels: ['hit by kill, but not by pause'],
  })
})
