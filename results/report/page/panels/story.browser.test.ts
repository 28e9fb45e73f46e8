import { expect, test } from 'vitest'
import { htmlReport } from '../../html.ts'
import { setUpReportBrowser } from '../../testing/browser.ts'
import { recordedDoubleCharge } from '../../testing/recorded-runs.ts'

const open = setUpReportBrowser()

test('the first screen of a double charge has both requests, and marks the late answer', async () => {
  const { page, complaints } = await open(await htmlReport(await recordedDoubleCharge()))
  const texts = (selector: string) => page.locator(`.story ${selector}`).allTextContents()
  const charges = (await texts('.log-text')).filter((text) => text.includes('POST /charges'))
  expect(charges).toHaveLength(2)
  expect(new Set(await texts('mark'))).toEqual(new Set(['order-16']))
  expect(await texts('.lost + .parting')).toEqual([expect.stringContaining('arrives at once')])
  await page.setViewportSize({ width: 390, height: 800 })
  expect((await page.locator('.story').boundingBox())!.width).toBeLessThan(390)
  expect(complaints).toEqual([])
})
