import { expect, test } from 'vitest'
import { chunkMessageLog } from '../../message-pieces.ts'
import { htmlReport } from '../../render/html.ts'
import { setUpReportBrowser } from '../../testing/browser.ts'
import { recordedRun } from '../../testing/recorded-runs.ts'

const open = setUpReportBrowser()

test('the diagram of 100,000 messages begins at the proof, and can be searched and zoomed', async () => {
  const lines = Array.from({ length: 100_000 }, (_, nth) => {
    const at = (nth / 10_000).toFixed(6)
    if (nth === 90_000) return `${at} r1 -x r3 (partition) vote {"for":"<b>me</b>"}\n`
    return `${at} r1 -> r2 (1.0 ms) ${nth % 2 === 0 ? `copy {"n":${nth}}` : 'heartbeat {}'}\n`
  })
  const messages = chunkMessageLog(Buffer.from(lines.join('')))
  expect(messages.length).toBeGreaterThan(3)
  const html = await htmlReport({ ...(await recordedRun('redis-sentinel-set')), messages })
  const { page, complaints } = await open(html)
  const rows = () => page.locator('.messages .message .log-text').allTextContents()
  const heartbeats = async () => (await rows()).filter((row) => row.includes('heartbeat')).length

  await expect.poll(rows).toHaveLength(200)
  expect((await page.locator('.messages .log-mark').allTextContents()).join()).toContain('proof: add')
  expect(await heartbeats()).toBe(1)
  await page.getByLabel('repeated messages').check()
  await expect.poll(heartbeats).toBe(100)

  await page.getByLabel('Messages with').fill('r1 -copy -heartbeat')
  await expect.poll(rows).toEqual(['r1 → r3 (lost: partition) vote {"for":"<b>me</b>"}'])
  await page.click('.messages .message.lost button')
  await page.getByLabel('Messages with').fill('copy')
  await expect.poll(async () => (await rows())[0]).toMatch(/"n":8950\d/)
  expect(complaints).toEqual([])
})
