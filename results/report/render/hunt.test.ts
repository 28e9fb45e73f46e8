import { expect, test } from 'vitest'
import type { HuntPage } from '../../contracts/hunt-page.ts'
import { renderHuntPage } from './hunt.ts'

test('no text of the tested system becomes markup on the page of a hunt', async () => {
  const text = '"></title><img src=x>\u202e'
  const rule = { checker: text, name: text, says: text, source: text, situation: text, status: 'held' } as const
  const cells = [{ counts: { broken: 1 }, links: [{ text, run: text }] }]
  const page: HuntPage = {
    version: 3,
    updatedAt: '2027-01-01T00:00:00Z',
    outcome: 'running',
    system: text,
    command: text,
    headline: text,
    totals: text,
    remarks: [text],
    coverage: [text],
    levels: [{ text, done: 0, total: 0 }],
    findings: [{ id: text, anomalies: [text], faults: [text], count: 1, run: text, summary: text, replay: text }],
    tables: [{ title: text, caption: text, columns: [text], rows: [{ label: text, cells }] }],
    rules: [rule],
    workers: [{ name: text, schism: text, runs: 0, now: text }],
  }
  const { html } = await renderHuntPage(page)
  expect(html).toContain('&#60;img src=x&#62;')
  expect(html).not.toMatch(/<img|\u202e/)
})
