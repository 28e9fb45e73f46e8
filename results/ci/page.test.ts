import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { renderJobPage } from './page.ts'
import type { CiRecord } from './record.ts'
import { anyRecord, makeCase, makeRecord, sampleOutcomes } from './testing/sample.ts'

const render = (record: CiRecord): string =>
  renderJobPage(record, { script: '', worker: '', style: '' }, (path) => path).html.split('<main>')[1]!

const readText = (record: CiRecord): string =>
  render(record)
    .replaceAll(/(<[^>]*>|\s)+/g, ' ')
    .trim()

test('the page has new, known and fixed findings, the levels of a hunt, and the excuses', () => {
  const check = (state: 'known' | 'fixed') => makeCase({ findings: [{ state, says: `a ${state} bug`, file: state }] })
  const hunt = makeCase({
    ...sampleOutcomes.violation,
    name: 'hunt raft',
    levels: ['level 1: complete'],
    findings: [{ state: 'new', says: 'a lost write', file: '/ci/new-findings/a.json', copy: 'new-findings/a.json' }],
    excuses: [{ name: 'reused-result', count: 7 }],
  })
  const text = readText(makeRecord([check('fixed'), check('known'), hunt]))
  expect(text).toMatch(/^VIOLATION .* 1 violation, 2 passed \(1 known bug, 1 fixed bug\)/)
  expect(text).toContain('new a lost write new-findings/a.json known a known bug known fixed a fixed bug fixed')
  expect(text).toMatch(/Hunts .* violation hunt raft .* level 1: complete Excused excused for raft: 7×/)
})

test.each([
  ['UNFINISHED', {}],
  ['VIOLATION', sampleOutcomes.violation],
])('the page of a job that has not finished says so, under the label %s', (label, ending) => {
  const text = readText(makeRecord([makeCase(ending)], { problems: [{ code: 'run-lost', message: 'was killed' }] }))
  expect(text).toMatch(new RegExp(`^${label} .* Not finished\\. So far: .* passed was killed`))
  expect(text).not.toContain('exit code')
})

test('no text of the tested system becomes markup', async () => {
  await fc.assert(
    fc.property(anyRecord, (record) => {
      expect(render(record)).not.toMatch(/<script|<img|\u202e/)
    }),
    { numRuns: 20 },
  )
})

test('a failure whose report is left out says where to find it', () => {
  const cases = Array.from({ length: 52 }, () => makeCase({ ...sampleOutcomes.violation, detail: 'the proof' }))
  const text = readText(makeRecord(cases))
  expect([/the proof/g, /left out here. ci.json has it/g].map((what) => text.match(what)?.length)).toEqual([50, 2])
})
