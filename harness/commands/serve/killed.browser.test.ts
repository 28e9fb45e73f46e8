/** What the pages show of a test, a hunt and a CI job that were killed with SIGKILL. */
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { PAGE_SILENCE_MS } from '../../../results/contracts/heartbeat.ts'
import { launchChromium } from '../../../results/report/testing/chromium.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { type SchismProcess, startSchism } from '../../testing/queue.ts'

const cwd = createTestFolder()
const system = join(import.meta.dirname, '../../testing/simulated-store.mjs')

let browser: Browser
beforeAll(async () => {
  browser = await launchChromium()
})
afterAll(() => browser?.close())

const kill = async ({ child }: SchismProcess): Promise<void> => {
  child.kill('SIGKILL')
  await child
}

const start = (...args: readonly string[]): SchismProcess => {
  const started = startSchism(args, { cwd, env: { GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '' } })
  onTestFinished(() => kill(started))
  return started
}

const openServed = async (...args: readonly string[]): Promise<Page> => {
  const server = start('serve', '--port', '0', ...args)
  await server.awaitText(/token=\S+\n/)
  const page = await browser.newPage()
  page.setDefaultTimeout(90_000)
  await page.goto(/http\S+/.exec(server.printed())![0])
  return page
}

test('serve starts before the first test, follows it, and shows it as interrupted once it is killed', async () => {
  const page = await openServed('--allow-changes')
  await page.waitForSelector('#empty')
  const running = start(...'test raft --backend sim --nodes 3 --rate 20 --time-limit 20h'.split(' '))
  await page.click('#runs a')
  await page.waitForSelector('#live-kinds tbody tr')
  expect(await page.innerText('h1')).toContain('unfinished')
  expect(await page.locator('#check').count()).toBe(0)
  await kill(running)
  await page.waitForSelector('h1 .outcome.interrupted')
  expect(await page.innerText('main')).toMatch(/was killed.*The history ends .* never ended/s)
  expect(await page.innerText('#live')).not.toMatch(/in flight|Active/)
  await page.click('nav a:text("all runs")')
  await page.waitForSelector('#runs .outcome.interrupted')
})

test('a job that is killed during a hunt keeps the finding, on its own page and on that of the hunt', async () => {
  const hunt = { system, backend: 'sim', faults: 'none', timeLimit: 1, rate: 50, options: { mode: 'garbage' } }
  writerIn(cwd)('gate.json', JSON.stringify({ runs: [{ ...hunt, hunt: '1h' }] }))
  const job = start('ci', 'gate.json', '--output', 'job', '--jobs', '1')
  await job.awaitText(/F1: /)
  await kill(job)

  const page = await browser.newPage()
  await page.clock.setFixedTime(Date.now() + PAGE_SILENCE_MS)
  await page.goto(`file://${cwd}/job/index.html`)
  expect(await page.innerText('h1')).toBe('Not finished. So far: 1 violation, 0 passed')
  expect(await page.innerText('section')).toMatch(/^Findings.*\snew\s/s)
  const served = await openServed('--store', 'job')
  for (const one of [page, served]) {
    await one.click('section:has(h2:text("Hunts")) a')
    await one.waitForSelector('.badge:text("INTERRUPTED")')
    expect(await one.innerText('main')).toMatch(/it was killed.*F1: /s)
  }
})
