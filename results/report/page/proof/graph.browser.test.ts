import { expect, test } from 'vitest'
import { History } from '../../../../checkers/core/history/history.ts'
import { htmlReport } from '../../render/html.ts'
import { sampleRun } from '../../sample.test-helper.ts'
import { openTab, setUpReportBrowser } from '../../testing/browser.ts'
import { pollOptions } from '../../testing/chromium.ts'

const open = setUpReportBrowser()
const SIZES = [2, 3, 13, 40]

/** Lists the boxes and edge names that overlap or leave their graph, and the labels that leave their box. */
const FIND_COLLISIONS = `[...document.querySelectorAll('[role=tabpanel]:not([hidden]) svg.graph')].flatMap((svg) => {
  const rect = (element) => element.getBoundingClientRect()
  const overlaps = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom
  const contains = (a, b) => a.left <= b.left && b.right <= a.right && a.top <= b.top && b.bottom <= a.bottom
  const parts = [...svg.querySelectorAll('.node rect, .edge-name')]
  return [
    ...parts.filter((a) => parts.some((b) => a !== b && overlaps(rect(a), rect(b)))),
    ...parts.filter((part) => !contains(rect(svg), rect(part))),
    ...[...svg.querySelectorAll('.node text')].filter((text) => !contains(rect(text.previousSibling), rect(text))),
  ].map((part) => part.outerHTML)
})`

test('boxes and edge names of cycles never collide, on wide and narrow screens', async () => {
  const value = Array.from({ length: 9 }, (_, key) => ['append', 1000 + key, 100])
  const history = History.from(
    Array.from({ length: 80 }, (_, at) => ({
      type: at % 2 === 0 ? ('invoke' as const) : ('ok' as const),
      process: 0,
      f: 'txn',
      value,
    })),
  )
  const anomalies = SIZES.map((size) => {
    const ops = Array.from({ length: size }, (_, at) => 2 * at)
    const edges = ops.map((from, at) => ({
      from,
      to: ops[(at + 1) % size]!,
      relation: 'realtime',
      why: '',
    }))
    return { checker: 'list-append', type: 'G2', summary: '', ops, edges }
  })
  const verdict = { ...sampleRun('set').verdict, anomalies }
  const { page, complaints } = await open(await htmlReport({ run: undefined, history, verdict }))
  await openTab(page, 'Proof')
  await expect.poll(() => page.locator('svg.graph').count(), pollOptions).toBe(SIZES.length)
  for (const width of [1400, 900, 390]) {
    await page.setViewportSize({ width, height: 900 })
    for (const tab of ['Summary', 'Proof']) {
      await openTab(page, tab)
      const isLaidOut = `[...document.querySelectorAll('[role=tabpanel]:not([hidden]) svg.graph')]
      .every((svg) => Math.abs(svg.viewBox.baseVal.width - svg.clientWidth) <= 1)`
      await expect.poll(() => page.evaluate(isLaidOut), pollOptions).toBe(true)
      expect(await page.evaluate(FIND_COLLISIONS)).toEqual([])
    }
  }
  expect(complaints).toEqual([])
  await page.close()
})
