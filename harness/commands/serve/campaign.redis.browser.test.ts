/** A real campaign on a real queue, as the page of `schism serve` shows it. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { collectBrowserErrors, launchChromium } from '../../../results/report/testing/chromium.ts'
import { type SchismProcess, startQueue, startSchism, type TestQueue } from '../../testing/queue.ts'

const cwd = mkdtempSync(join(tmpdir(), 'schism-campaign-page-'))
const options = ['-o', 'bug=RA4', '-w', 'register', '--time-limit', '2', '--shrink-runs', '50', '--budget', '5m']
let queue: TestQueue
let browser: Browser
let campaign: SchismProcess
let server: SchismProcess

beforeAll(async () => {
  queue = await startQueue()
  browser = await launchChromium()
  campaign = startSchism(['hunt', 'raft', '--all', ...options, '--queue', queue.address], { cwd })
  await campaign.awaitText(/waiting for a worker/)
  server = startSchism(['serve', '--port', '0'], { cwd })
})

afterAll(async () => {
  for (const { child } of [campaign, server]) child.kill()
  await Promise.all([campaign.child, server.child, browser.close()])
  await queue.stop()
  rmSync(cwd, { recursive: true })
})

test('shows workers, findings and coverage live', async () => {
  await queue.startWorker('<b>one</b>', { cwd }, '--backend', 'sim', '--jobs', '1')
  await server.awaitText(/token=\S+\n/)
  const url = new URL(/http\S+/.exec(server.printed())![0])
  const page = await browser.newPage()
  page.setDefaultTimeout(90_000)
  const complaints = collectBrowserErrors(page, (address) => new URL(address).origin === url.origin)
  await page.goto(url.href)
  await page.click('a:text("campaigns")')
  await page.waitForSelector('h1:text("Campaign raft: running")')
  await page.waitForSelector('#workers-raft :text("<b>one</b>")')
  await page.waitForSelector('.trying li')
  await page.click('.finding summary')
  expect(await page.innerText('.finding')).toMatch(/^F1 .* found by /)
  expect(await page.innerText('.curves')).toMatch(/\d+ situations; the last new one after/)
  const report = await page.request.get(url.origin + (await page.getAttribute('.finding a', 'href')))
  expect([report.status(), complaints]).toEqual([200, []])
})
