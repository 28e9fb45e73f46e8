/**
 * Opens reports from `file://` in headless Chromium, as users do, and collects errors, Content-Security-Policy warnings
 * and network requests.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser, BrowserContext, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll } from 'vitest'
import type { History } from '../../../checkers/core/history/history.ts'
import { collectBrowserErrors, launchChromium } from './chromium.ts'

export interface OpenedReport {
  readonly page: Page
  readonly complaints: readonly string[]
}

export interface OpenReportOptions {
  /** The URL fragment, including `#`. */
  readonly address?: string
  readonly colorScheme?: 'light' | 'dark'
  /** The width of the window in px. It is 800 px high. */
  readonly width?: number
}

/** Starts a browser for one test file and closes it afterwards. Returns a function that opens a report's HTML. */
export const setUpReportBrowser = () => {
  let browser: Browser
  let context: BrowserContext
  let folder = ''
  let opened = 0
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'schism-page-'))
    browser = await launchChromium()
    // A report stores nothing, so its pages can share a window. A new window costs more than most tests.
    context = await browser.newContext({ viewport: { width: 1280, height: 800 } })
    await context.newPage()
  })
  afterAll(async () => {
    await browser?.close()
    rmSync(folder, { recursive: true, force: true })
  })
  return async (
    html: string,
    { address = '', colorScheme = 'light', width = 1280 }: OpenReportOptions = {},
  ): Promise<OpenedReport> => {
    const file = join(folder, `report-${opened++}.html`)
    writeFileSync(file, html)
    const page = await context.newPage()
    await Promise.all([page.emulateMedia({ colorScheme }), page.setViewportSize({ width, height: 800 })])
    const complaints = collectBrowserErrors(page, (address) => /^(file|blob):/.test(address))
    await page.goto(`file://${file}${address}`)
    return { page, complaints }
  }
}

export const openTab = (page: Page, name: string): Promise<void> => page.getByRole('tab', { name }).click()

/** Whether the reader sees the middle of an element: it is in the window, and nothing clips or covers it. */
export const isSeen = async (element: Locator): Promise<boolean> =>
  (await element.count()) > 0 &&
  element.first().evaluate((one) => {
    const { x, y, width, height } = one.getBoundingClientRect()
    const top = one.ownerDocument.elementFromPoint(x + width / 2, y + height / 2)
    // The pointer passes through a mark in a chart, and hits its parent.
    return width > 0 && top !== null && (one.contains(top) || top === one.parentElement)
  })

/**
 * Waits until the page has drawn the operations: in its charts or, for a history without timestamps, on its timeline.
 */
export const waitUntilDrawn = async (page: Page, { timed }: History): Promise<void> => {
  await page.waitForSelector(timed ? '#rate canvas' : '.timeline-frame canvas')
}
