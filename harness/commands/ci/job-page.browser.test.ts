/** The page of a CI job, in a folder that has been downloaded from the machine that made it. */
import { cpSync, globSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { splitCommand } from '../../../results/command-line.ts'
import { collectBrowserErrors, launchChromium } from '../../../results/report/testing/chromium.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { commandIn } from '../../testing/command.ts'
import { startSchism } from '../../testing/queue.ts'

const [cwd, downloads] = [createTestFolder(), createTestFolder()]
const schism = commandIn({ cwd, env: { GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '' } })
const system = join(import.meta.dirname, '../../testing/simulated-store.mjs')
const store = { system, backend: 'sim', faults: 'none', timeLimit: 1, rate: 50 }
const folders = { job: join(downloads, 'the job #1'), merged: join(downloads, 'merged') }

let browser: Browser
beforeAll(async () => {
  const runs = [{ ...store, options: { mode: 'garbage' }, hunt: '1s' }, store]
  writerIn(cwd)('gate.json', JSON.stringify({ runs }))
  expect((await schism('ci', 'gate.json', '--output', 'shard', '--jobs', '1')).exitCode).toBe(1)
  expect((await schism('merge', 'shard', '--output', 'merged')).exitCode).toBe(1)
  renameSync(join(cwd, 'shard'), folders.job)
  renameSync(join(cwd, 'merged'), folders.merged)
  browser = await launchChromium()
})
afterAll(() => browser?.close())

const open = async (address: string, width = 1280): Promise<Page> => {
  const page = await browser.newPage({ viewport: { width, height: 800 } })
  await page.goto(address)
  return page
}

const openFile = (folder: string, width?: number): Promise<Page> =>
  open(`file://${folder.split('/').map(encodeURIComponent).join('/')}/index.html`, width)

const section = (page: Page, title: string) => page.locator(`section:has(h2:text-is("${title}"))`)

/** Follows each kind of link of the job's page. */
const visitAll = async (page: Page): Promise<void> => {
  const index = page.url()
  expect(await page.innerText('.badge')).toBe('VIOLATION')
  expect(await page.innerText('h1')).toBe('1 violation, 1 passed')
  const finding = section(page, 'Findings').locator('tbody tr').first()
  expect(await finding.innerText()).toMatch(/^new\s.*\snew-findings\/simulated-store\/\S+\.json$/s)
  expect((await finding.boundingBox())!.y).toBeLessThan(400)
  const follow = async (title: string, nth: number): Promise<void> => {
    await page.goto(index)
    await section(page, title).locator('a').nth(nth).click()
    await page.waitForURL((url) => url.href !== index)
  }
  await follow('Findings', 0)
  await expect.poll(() => page.title()).toMatch(/^VIOLATION/)
  await follow('Findings', 1)
  expect(await page.innerText('body')).toContain('"violates"')
  await follow('Runs', 0)
  expect(await page.innerText('body')).toMatch(/^VALID/)
  await follow('Hunts', 0)
  await page.click('.finding a')
  await expect.poll(() => page.title()).toMatch(/^VIOLATION/)
}

test.each(['job', 'merged'] as const)('the moved folder of a %s leads to each report', async (name) => {
  const page = await openFile(folders[name])
  const complaints = collectBrowserErrors(page, (address) => /^(file|blob):/.test(address))
  await visitAll(page)
  expect(complaints).toEqual([])
  expect(readFileSync(join(folders[name], 'summary.md'), 'utf8')).toMatch(/\| `new-findings\/simulated-store\/\S+` \|/)
})

test('serve opens the moved folder at the page of its job', async () => {
  const server = startSchism(['serve', '--port', '0', '--store', folders.job], { cwd })
  try {
    await server.awaitText(/token=\S+\n/)
    const page = await open(/http\S+/.exec(server.printed())![0])
    const index = page.url()
    await visitAll(page)
    await page.goto(index)
    await page.click('nav a:text("all runs")')
    await page.waitForSelector('#runs .outcome.violation')
    await page.click('nav a:text("CI job")')
    await page.waitForSelector('h2:text("Findings")')
  } finally {
    server.child.kill()
    await server.child
  }
})

test('the pages of the job and of its hunt fit a window of 400 pixels', async () => {
  const page = await openFile(folders.job, 400)
  await page.click('summary')
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(400)
  await section(page, 'Hunts').locator('a').click()
  await page.waitForSelector('.hunt-map')
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(400)
})

test('no page or text of a merged job names the folder of its shard', async () => {
  const page = await openFile(folders.merged)
  const texts = [await page.textContent('main')]
  await section(page, 'Hunts').locator('a').click()
  texts.push(await page.locator('.finding').first().innerText())
  await page.click('.finding a')
  await page.waitForSelector('text=npx schism')
  texts.push(await page.innerText('body'))
  for (const text of texts) expect(text).toMatch(/npx schism replay merged\//)
  const stored = globSync('**/*.{md,txt,xml}', { cwd: folders.merged })
  texts.push(...stored.map((name) => readFileSync(join(folders.merged, name), 'utf8')))
  expect(texts.join('\n').match(/.*\bshard\/.*/g)).toBeNull()
})

test('the command of a merged job runs as printed, with the folder where the page says', async () => {
  const page = await openFile(folders.merged)
  const failures = section(page, 'Did not pass')
  const place = join(cwd, await failures.locator('p.quiet code').innerText())
  cpSync(folders.merged, place, { recursive: true })
  const [, , ...args] = splitCommand(await failures.locator('pre').first().innerText())
  const { exitCode, stderr } = await schism(...args, '--runs', '1')
  rmSync(place, { recursive: true })
  expect(exitCode, stderr).toBe(1)
})
