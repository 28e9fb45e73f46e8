import { expect, test } from 'vitest'
import { chunkMessageLog } from '../../message-pieces.ts'
import { htmlReport } from '../../render/html.ts'
import { isSeen, setUpReportBrowser } from '../../testing/browser.ts'
import { pollOptions } from '../../testing/chromium.ts'
import { recordedRun } from '../../testing/recorded-runs.ts'

const open = setUpReportBrowser()

test('the diagram of 100,000 messages opens at the proof, and can be searched and extended', async () => {
  const lines = Array.from({ length: 100_000 }, (_, nth) => {
    const at = (nth / 10_000).toFixed(6)
    if (nth === 90_000) return `${at} r1 -x r3 (partition) vote {"for":"<b>me</b>"}\n`
    return `${at} r1 -> r2 (1.0 ms) ${nth % 2 === 0 ? `copy {"n":${nth}}` : 'heartbeat {}'}\n`
  })
  const messages = chunkMessageLog(Buffer.from(lines.join('')))
  expect(messages.length).toBeGreaterThan(3)
  const html = await htmlReport({ ...(await recordedRun('redis-sentinel-set')), messages })
  const { page, complaints } = await open(html)
  const rows = () => page.locator('#messages .message .log-text').allTextContents()
  const heartbeats = async () => (await rows()).filter((row) => row.includes('heartbeat')).length

  await expect.poll(() => isSeen(page.locator('#messages :text("proof: add")')), pollOptions).toBe(true)
  expect(await rows()).toHaveLength(60)
  expect(await heartbeats()).toBe(1)
  await page.getByLabel('repeated messages').check()
  await expect.poll(heartbeats, pollOptions).toBe(30)

  await page.getByLabel('Messages with').fill('r1 -copy -heartbeat')
  await expect.poll(rows, pollOptions).toEqual(['r1 → r3 (lost: partition) vote {"for":"<b>me</b>"}'])
  await page.click('#messages .message.lost button')
  await page.getByLabel('Messages with').fill('copy')
  const copies = (from: number, to: number) =>
    Array.from({ length: (to - from) / 2 + 1 }, (_, nth) => from + 2 * nth)
      .filter((n) => n !== 90_000)
      .map((n) => `r1 → r2 (1.0 ms) copy {"n":${n}}`)
  await expect.poll(rows, pollOptions).toEqual(copies(89_960, 90_080))
  await page.getByText('Show earlier messages').click()
  await expect.poll(rows, pollOptions).toEqual(copies(89_560, 90_080))
  expect(await isSeen(page.locator('#messages :text(\'"n":89960\')'))).toBe(true)
  expect(complaints).toEqual([])
})
