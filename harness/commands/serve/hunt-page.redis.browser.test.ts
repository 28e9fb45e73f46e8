/** The page of a running hunt on a real queue, as `schism serve` shows it. */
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

test('shows workers and findings while the hunt runs, and leads to their reports', async () => {
  await queue.startWorker('<b>one</b>', { cwd }, '--backend', 'sim', '--jobs', '1')
  await server.awaitText(/token=\S+\n/)
  const url = new URL(/http\S+/.exec(server.printed())![0])
  const page = await browser.newPage()
  page.setDefaultTimeout(90_000)
  // A report starts its worker from a blob.
  const isOwn = (address: string) => address.startsWith('blob:') || new URL(address).origin === url.origin
  const complaints = collectBrowserErrors(page, isOwn)
  await page.goto(url.href)
  await page.click('a:text("hunts")')
  await page.click('.hunt a')
  await page.waitForSelector('.badge:text("RUNNING")')
  await page.waitForSelector('td:text("<b>one</b>")')
  await page.click('.finding a')
  await page.waitForSelector('.badge:text("VIOLATION")')
  expect(complaints).toEqual([])
})
