/**
 * Opens reports from `file://` in headless Chromium, as users do, and collects errors, Content-Security-Policy warnings
 * and network requests.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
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
}

/** Starts a browser for one test file and closes it afterwards. Returns a function that opens a report's HTML. */
export const setUpReportBrowser = () => {
  let browser: Browser
  let folder = ''
  let opened = 0
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'schism-page-'))
    browser = await launchChromium()
  })
  afterAll(async () => {
    await browser?.close()
    rmSync(folder, { recursive: true, force: true })
  })
  return async (
    html: string,
    { address = '', colorScheme = 'light' }: OpenReportOptions = {},
  ): Promise<OpenedReport> => {
    const file = join(folder, `report-${opened++}.html`)
    writeFileSync(file, html)
    const page = await browser.newPage({ colorScheme, viewport: { width: 1200, height: 900 } })
    const complaints = collectBrowserErrors(page, (address) => /^(file|blob):/.test(address))
    await page.goto(`file://${file}${address}`)
    return { page, complaints }
  }
}

/**
 * Waits until the page has drawn the operations: in its charts or, for a history without timestamps, on its timeline.
 */
export const waitUntilDrawn = async (page: Page, { timed }: History): Promise<void> => {
  await page.waitForSelector(timed ? '#rate canvas' : '.timeline-frame canvas')
}
