import { expect, test } from 'vitest'
import { History } from '../../../../checkers/core/history/history.ts'
import { htmlReport } from '../../render/html.ts'
import { sampleRun } from '../../sample.test-helper.ts'
import { setUpReportBrowser } from '../../testing/browser.ts'
import { recordedDoubleCharge } from '../../testing/recorded-runs.ts'

const open = setUpReportBrowser()

test('the first screen of a double charge has both requests, and marks the lost answer', async () => {
  const { page, complaints } = await open(await htmlReport(await recordedDoubleCharge()))
  const texts = (selector: string) => page.locator(`.story ${selector}`).allTextContents()
  const charges = (await texts('.log-text')).filter((text) => text.includes('POST /charges'))
  expect(charges).toHaveLength(2)
  expect(new Set(await texts('mark'))).toEqual(new Set(['order-24']))
  expect(await texts('.parting')).toEqual([expect.stringContaining('without this fault, the run passes')])
  expect(await texts('.lost')).toEqual([expect.stringContaining('201 Created')])
  await page.setViewportSize({ width: 390, height: 800 })
  expect((await page.locator('.story').boundingBox())!.width).toBeLessThan(390)
  expect(complaints).toEqual([])
})

test('the first screen of a crash says what its fault did', async () => {
  const { run, verdict, history } = sampleRun('set', { seconds: 20, rate: 5 })
  const crash = {
    checker: 'run',
    type: 'crash',
    summary: 'n1 ended',
    ops: [],
    node: 'n1',
    time: 9e9,
  }
  const { page } = await open(await htmlReport({ run, history, verdict: { ...verdict, anomalies: [crash] } }))
  expect(await page.locator('#verdict .meanwhile').allTextContents()).toEqual([expect.stringContaining('partition #1')])
})

test('a latency axis that starts just below 0.1 ms does not freeze the page', async () => {
  const read = { process: 0, f: 'read', value: null, time: 1e9 }
  const history = History.from([
    { ...read, type: 'invoke' },
    { ...read, type: 'ok', time: read.time + 128_000 },
  ])
  const { page, complaints } = await open(await htmlReport({ ...sampleRun('register', { seconds: 1 }), history }))
  await page.locator('#quantiles').scrollIntoViewIfNeeded()
  await page.waitForSelector('#quantiles canvas')
  expect(complaints).toEqual([])
})
