/** Each control of `schism serve` does what it says, in a store with many runs and hunts. */
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readHuntPage } from '../../../results/contracts/hunt-page.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { sampleRun } from '../../../results/report/sample.test-helper.ts'
import { launchChromium } from '../../../results/report/testing/chromium.ts'
import { files, HistoryLog } from '../../../results/store.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { type SchismProcess, startSchism } from '../../testing/queue.ts'

const store = createTestFolder()
const write = writerIn(store)
const { run, verdict, history } = sampleRun('register', { seconds: 2 })

const keep = (id: string, change: Partial<RunRecord>, hasHistory = false): void => {
  write(`${id}/${files.run}`, JSON.stringify({ ...run, id, ...change }))
  write(`${id}/${files.verdict}`, JSON.stringify(verdict))
  if (!hasHistory) return
  const log = new HistoryLog(join(store, id, files.history))
  for (const event of history) log.append(event)
  log.close()
}

let browser: Browser
let server: SchismProcess
beforeAll(async () => {
  for (let seed = 1; seed <= 60; seed++) keep(`old-${seed}`, { seed, startedAt: '2026-01-05T10:00:00.000Z' })
  const faults = Array.from({ length: 20 }, (_, nth) => `a-fault-with-a-name-${nth}`)
  const schedule = { episodes: [{ fault: 'kill', at: 1, for: 1, plan: {} }] }
  const options = { hidden: 'zebra', long: 'x'.repeat(300) }
  keep('wide', { seed: 700, startedAt: '2026-03-01T00:00:00.000Z', faults, options, nodes: 1, timeLimitS: 7, schedule })
  keep('weaker', { seed: 800, startedAt: '2026-02-28T23:59:00.000Z', claim: { ...run.claim, model: 'sequential' } })
  keep('own', { seed: 900, startedAt: '2026-01-01T00:00:00.000Z', checkers: ['mine'], plugIns: ['mine.mjs'] }, true)
  cpSync(join(store, 'wide'), join(store, 'latest'), { recursive: true })
  const hunt = JSON.stringify(readHuntPage(join(import.meta.dirname, '../../../corpus/histories/recorded'), 'shop'))
  mkdirSync(join(store, 'pages'))
  for (let nth = 100; nth <= 200; nth++) write(`pages/${nth}.json`, hunt)
  server = startSchism(['serve', '--port', '0', '--store', store, '--allow-changes'], { cwd: store })
  browser = await launchChromium()
  await server.awaitText(/token=\S+\n/)
})
afterAll(async () => {
  server.child.kill()
  await Promise.all([server.child, browser?.close()])
})

const open = async (place: string, width = 1280): Promise<Page> => {
  const page = await browser.newPage({ viewport: { width, height: 800 } })
  await page.goto(`${/http\S+/.exec(server.printed())![0]}#${place}`)
  return page
}

const expectSeeds = (page: Page, seeds: readonly string[]): Promise<void> =>
  expect.poll(() => page.locator('#runs td.column-seed').allInnerTexts()).toEqual(seeds)

test('a copy of the link "latest" is no further run', async () => {
  expect(await (await open('/')).innerText('#counts')).toBe('63 of 63 runs')
})

test('the filters Since and Seed select what they say', async () => {
  const page = await open('/')
  await page.fill('input[name=since]', '2026-03-01')
  await expectSeeds(page, ['700'])
  await page.fill('input[name=since]', '2026-02-28')
  await expectSeeds(page, ['700', '800'])
  await page.fill('input[name=seed]', '800 ')
  await expectSeeds(page, ['800'])
  await page.fill('input[name=seed]', '80o')
  await expectSeeds(page, [])
})

test('the search finds the date in the table, and an option only by its name', async () => {
  const page = await open('/')
  const found = { '2026-02-28 23:59': ['800'], zebra: [], 'hidden=zebra': ['700'] }
  for (const [words, seeds] of Object.entries(found)) {
    await page.fill('input[name=search]', words)
    await expectSeeds(page, seeds)
  }
})

test('the search field keeps a letter that is typed while the address changes', async () => {
  const page = await open('/')
  await page.waitForSelector('input[name=search]')
  // The letter arrives after the page has heard of the new address, and before it has drawn it.
  await page.evaluate(
    `addEventListener('hashchange', () => document.execCommand('insertText', false, 't'), { once: true })`,
  )
  await page.type('input[name=search]', 'e')
  await page.waitForURL(/search=et$/)
  expect(await page.inputValue('input[name=search]')).toBe('et')
  await page.goBack()
  await expect.poll(() => page.inputValue('input[name=search]')).toBe('e')
})

test.each(['/', '/history/wide', '/compare?a=wide&b=weaker'])(
  'no table of %s is wider than the window',
  async (place) => {
    const page = await open(place)
    await page.waitForSelector('table')
    const rights = `[...document.querySelectorAll('table')].map((table) => table.getBoundingClientRect().right)`
    expect(Math.max(...(await page.evaluate<number[]>(rights)))).toBeLessThanOrEqual(1280 - 24)
  },
)

test('Back returns to the same rows, with their ticks', async () => {
  const page = await open('/')
  const box = page.locator('input[aria-label="compare old-11"]')
  await box.check()
  const before = await box.boundingBox()
  expect(await page.evaluate('scrollY')).toBeGreaterThan(500)
  await page.click('a[href="#/run/old-11"]')
  await page.waitForSelector('#files')
  expect(await page.evaluate('scrollY')).toBe(0)
  await page.goBack()
  await expect.poll(() => box.boundingBox()).toEqual(before)
  expect(await box.isChecked()).toBe(true)
})

test('the list of hunts says how many there are, and leads to the oldest', async () => {
  const page = await open('/hunts', 400)
  expect(await page.innerText('#counts')).toBe('101 hunts')
  await page.click('a:text-is("next")')
  await page.click('.hunt a[href="/pages/100.html"]')
  await page.waitForSelector('.hunt-map')
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(400)
})

test('the runs of a configuration have one promise', async () => {
  expect(await (await open('/history/weaker')).innerText('#shares')).toMatch(/ in 1 run with a verdict$/)
})

test('a comparison names its fields in words, and one of a kind in the singular', async () => {
  const plan = await (await open('/compare?a=wide&b=weaker')).innerText('#plan')
  expect(plan).toMatch(/time limit \(s\)\s+7\s/)
  expect(plan).toMatch(/1 episode: kill/)
  expect(await (await open('/run/wide')).innerText('.facts')).toContain('1 node,')
})

test.each([
  ['old-1', /^Not checked: this run has no history/],
  ['own', /^Not checked: .*mine/],
])('"Check again" shows why it refuses the run %s', async (id, refusal) => {
  const page = await open(`/run/${id}`)
  await page.click('#check')
  await expect.poll(() => page.innerText('#checked')).toMatch(refusal)
  expect(await page.innerText('h1')).toContain(verdict.outcome)
})
