/** Tests the workspace by what a reader sees: whether a thing is in view, and what it says. */
import type { Page } from 'playwright-core'
import { afterEach, beforeAll, expect, test } from 'vitest'
import { chunkMessageLog } from '../../message-pieces.ts'
import { htmlReport } from '../../render/html.ts'
import { isSeen, type OpenReportOptions, openTab, setUpReportBrowser } from '../../testing/browser.ts'
import { pollOptions } from '../../testing/chromium.ts'
import { recordedDoubleCharge, recordedRun } from '../../testing/recorded-runs.ts'

const openHtml = setUpReportBrowser()
let lostWrites = ''
let page: Page
let complaints: readonly string[]

// Redis loses the add of 218 at 8.774 s, in a partition from 8.728 to 15.030 s. The read #1714 at 24.774 s lacks it.
beforeAll(async () => {
  const lines = Array.from({ length: 2500 }, (_, nth) => `${(nth / 100).toFixed(6)} r1 -> r2 (1.0 ms) copy ${nth}\n`)
  const messages = chunkMessageLog(Buffer.from(lines.join('')))
  lostWrites = await htmlReport({ ...(await recordedRun('redis-sentinel-set')), messages })
})

afterEach(async () => {
  await page.close()
  expect(complaints).toEqual([])
})

const open = async (options: OpenReportOptions = {}, html = lostWrites): Promise<void> => {
  ;({ page, complaints } = await openHtml(html, options))
  await page.waitForSelector('#rate canvas', { state: 'attached' })
}

const expectSeen = async (...selectors: readonly string[]): Promise<void> => {
  for (const message of selectors)
    await expect.poll(() => isSeen(page.locator(message)), { ...pollOptions, message }).toBe(true)
}

/** The times that the timeline shows, in seconds, as the frame on its overview of the run tells them. */
const readWindow = async (): Promise<readonly [number, number]> => {
  const [startS, endS] = [0, 24.99]
  const { left, width } = await page
    .locator('.minimap-window')
    .evaluate(({ style: { left, width } }) => ({ left, width }))
  const [from, length] = [left, width].map((percent) => (Number.parseFloat(percent) / 100) * (endS - startS))
  return [startS + from!, startS + from! + length!]
}

const expectWindowAround = async (atS: number, longestS: number): Promise<void> => {
  const isAround = ([from, to]: readonly [number, number]) => from < atS && atS < to && to - from < longestS
  await expect.poll(readWindow, pollOptions).toSatisfy(isAround)
}

const READ = [
  '#details h2:has-text("#1714 read")',
  '#logs :text("operation #1714 begins")',
  '#logs .log-line:has-text("24.781 s")',
  '#messages :text("operation #1714 begins")',
  '#messages :text("copy 2478")',
]
const PARTITION = [
  '#details h2:has-text("partition #1")',
  '#logs .selected:has-text("partition #1 on r1 begins")',
  '#messages .selected:has-text("partition #1 on r1 begins")',
  '#messages :text("copy 873")',
]

test('the first screen has the rule, the wrong row, the command and every pane, and the page does not scroll', async () => {
  await open()
  await expectSeen(':text("every acknowledged element is in the set")', '.story .wrong', '.command code')
  await expectSeen('.timeline-frame', '.keys :text("next, previous")', '#fate-plot', '#logs .log', '#messages .log')
  const size = '[document.documentElement.scrollWidth, document.documentElement.scrollHeight]'
  expect(await page.evaluate(size)).toEqual([1280, 800])
})

test('the wrong row stays on the first screen if the story is longer than that', async () => {
  await open({}, await htmlReport(await recordedDoubleCharge()))
  await page.setViewportSize({ width: 1000, height: 560 })
  await expectSeen('.story .wrong:has-text("← wrong")')
  expect(await isSeen(page.locator('.story .message').last())).toBe(false)
})

test.each([
  ['Summary', '.story .wrong'],
  ['Summary', '#verdict .contradicts .bar'],
  ['Proof', '#proof button:text("#1714")'],
])('a click on the wrong read in the tab %s (%s) shows it in all panes', async (tab, what) => {
  await open()
  await openTab(page, tab)
  await page.click(what)
  await expectSeen(...READ, what, '#fate-plot .chart-selection')
  await expectWindowAround(24.78, 3)
  expect(await page.locator(what).evaluate((one) => one.closest('[aria-current]')?.ariaCurrent)).toBe('true')
})

test('a click on a fault, an error or a row of the story moves the logs and the messages there', async () => {
  await open()
  await openTab(page, 'Faults')
  await page.click('#faults tbody button')
  await expectSeen(...PARTITION, '#faults [aria-current=true]', '#fate-plot .chart-selection')
  await openTab(page, 'Errors')
  const error = page.locator('#errors button.operation').first()
  const atS = Number.parseFloat(await error.innerText())
  await error.click()
  await expectSeen('#errors [aria-current=true]', '#details dt:text("error")')
  await expectSeen(...['#logs', '#messages'].map((pane) => `${pane} .selected:has-text("${atS.toFixed(3)} s")`))
  await openTab(page, 'Summary')
  await page.click('.story button:has-text("now claim to lead")')
  await expectSeen('#details h2:has-text("At 11.83")', '#details :text("r1, r3")', '#messages :text("copy 1184")')
  await expectWindowAround(11.839, 20)
})

test('a click on a chart or on the axis of the timeline selects that moment', async () => {
  await open()
  await expect.poll(() => page.locator('#messages .message').count(), pollOptions).toBeGreaterThan(1)
  const selectedS = async () =>
    Number(/At ([\d.]+) s/.exec((await page.locator('#details h2').allInnerTexts()).join())?.[1])
  await expect
    .poll(async () => {
      await page.click('#fate-plot .u-over')
      return selectedS()
    }, pollOptions)
    .toBeCloseTo(12.5, 0)
  await expectSeen('#logs :text("the selected moment")', '#messages :text("the selected moment")')
  await page.click('.timeline-frame canvas', { position: { x: 88, y: 10 } })
  await expect.poll(selectedS, pollOptions).toBeCloseTo(0.2, 0)
})

test('a reload, Back and Forward restore the selection, the zoom, the tab and the filters', async () => {
  await open()
  await page.selectOption('#charts [name=chart]', 'availability')
  await page.selectOption('#logs select', 'r1')
  await page.click('.story .wrong')
  await expectSeen(...READ)
  await page.keyboard.press('0')
  await openTab(page, 'Faults')
  await page.click('#faults tbody button')
  await page.getByLabel('Zoom in').click()
  const zoomed = await readWindow()
  await expect.poll(() => new URL(page.url()).hash, pollOptions).toMatch(/fault=partition\+%231&from=5\.6/)
  await page.reload()
  await expectSeen(...PARTITION, '#faults [aria-current=true]', '#availability')
  await expect.poll(readWindow, pollOptions).toEqual(zoomed)
  expect(await page.inputValue('#logs select')).toBe('r1')
  await page.goBack()
  await page.goBack()
  await page.reload()
  await expectSeen(...READ, '.story .wrong[aria-current=true]')
  await expect.poll(async () => (await readWindow())[0], pollOptions).toBeLessThan(0.1)
  await page.goForward()
  await page.goForward()
  await expectSeen(...PARTITION)
  await expect.poll(readWindow, pollOptions).toEqual(zoomed)
})

test('links that name only an operation, a time or a section open there', async () => {
  await open({ address: '#op=1714' })
  await expectSeen(...READ)
  await expectWindowAround(24.78, 3)
  await page.evaluate(`location.hash = 'from=11&to=12'`)
  await expectSeen('#logs .log-line:has-text("11.141 s")', '#messages :text("copy 1100")')
  await page.evaluate(`location.hash = 'faults'`)
  await expectSeen('#faults tbody button')
  await page.evaluate(`location.hash = 'fault=kill'`)
  await expectSeen('#details :text("There is no fault kill in this report.")')
})

test('+ zooms around the selection, also while the focus is in the story', async () => {
  await open({ address: '#at=8.774&from=0&to=30' })
  await page.focus('.story .wrong')
  for (let times = 0; times < 3; times++) await page.keyboard.press('+')
  await page.getByLabel('Zoom in').click()
  await expectWindowAround(8.774, 1.6)
})

test('the filters offer the kinds of operations, and no fault', async () => {
  await open()
  await page.getByRole('button', { name: 'Filter' }).click()
  const kinds = page.locator('#timeline-filters label:text-matches("^f") select')
  expect(await kinds.locator('option').allTextContents()).toEqual(['all', 'add', 'read'])
  await kinds.selectOption('add')
  await expectSeen('#timeline :text("833 of")')
  expect(await page.locator('#charts select:has-text("all operations") option').count()).toBe(3)
})

test('an expanded pane takes the room of the others, and the arrow keys move between tabs', async () => {
  await open()
  await page.getByLabel('Expand Charts').click()
  await expectSeen('#fate-plot', '#latency', '.story .wrong')
  expect(await page.locator('#logs').count()).toBe(0)
  await page.goBack()
  await expectSeen('#logs .log')
  await page.getByRole('tab', { name: 'Summary' }).press('ArrowRight')
  await expectSeen('#proof h3', '#tab-proof:focus')
})

test('at 400 px, a click scrolls to its details, the wheel scrolls the page, and messages are readable', async () => {
  await open({ width: 400 })
  await expectSeen('.story .wrong', '.command code')
  await page.click('.story .wrong')
  await expectSeen(READ[0]!, '.timeline-frame')
  await page.click('.timeline-frame canvas', { position: { x: 300, y: 10 } })
  const [before, window] = [await page.evaluate<number>('scrollY'), await readWindow()]
  await page.mouse.wheel(0, 100)
  await expect.poll(() => page.evaluate('scrollY'), pollOptions).toBeGreaterThan(before)
  expect(await readWindow()).toEqual(window)
  await page.locator('#messages').scrollIntoViewIfNeeded()
  const rights = await page
    .locator('#messages .log-text')
    .evaluateAll((texts) => texts.map((text) => text.getBoundingClientRect().right))
  expect(rights.length).toBeGreaterThan(10)
  expect(Math.max(...rights)).toBeLessThanOrEqual(400)
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(400)
})

test('the counts of the rules are in view, and the broken rule comes first in its own colour', async () => {
  await open()
  await openTab(page, 'Rules')
  await expectSeen('#rule-table tbody tr:first-child .column-times', '#rule-table .column-source')
  const results = await page
    .locator('#rule-table .column-result')
    .evaluateAll((cells) => cells.map((cell) => [cell.textContent, getComputedStyle(cell).color]))
  expect(results[0]).toEqual(['broken', 'rgb(179, 38, 30)'])
  expect(results).toContainEqual(['held', 'rgb(29, 34, 40)'])
})

test('the axis reaches the messages before the first event of the history, and after its last one', async () => {
  await open({ address: '#at=0.5' })
  await expectSeen('#fate-plot .chart-selection', '#messages :text("copy 50")')
  await page.evaluate(`location.hash = 'at=24.88'`)
  await expectSeen('#messages :text("copy 2488")', '#fate-plot .chart-selection')
})

test('the tab Operations lists more operations on request', async () => {
  await open({ address: '#tab=operations' })
  const countRows = () => page.locator('.visible-operations tbody tr').count()
  expect(await countRows()).toBe(25)
  await page.getByRole('button', { name: 'List more' }).click()
  await expect.poll(countRows, pollOptions).toBe(50)
  expect(await page.innerText('.visible-operations p')).toContain('Only the first 50 are listed')
})

test('a narrower window keeps the chosen chart, and shows the whole command', async () => {
  await open()
  await page.selectOption('select[name=chart]', 'availability')
  await page.setViewportSize({ width: 400, height: 800 })
  await page.locator('.charts').scrollIntoViewIfNeeded()
  await expectSeen('#availability')
  expect(page.url()).toContain('chart=availability')
  const code = page.locator('.subline .command code')
  expect(await code.evaluate(({ scrollHeight, clientHeight }) => scrollHeight - clientHeight)).toBeLessThan(2)
})
