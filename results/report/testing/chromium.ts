/** Launches headless Chromium for tests and screenshots, with its background network traffic disabled. */
import { type Browser, chromium, type Page } from 'playwright-core'

const quiet = [
  '--headless',
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

export const launchChromium = (): Promise<Browser> =>
  chromium.launch({ executablePath: '/usr/bin/chromium', args: quiet })

/** Options for `expect.poll`. Playwright's own polling evaluates strings, which the Content-Security-Policy forbids. */
export const pollOptions = { timeout: 30_000 }

/** Collects console messages, page errors and external requests from now on. The returned array keeps growing. */
export const collectBrowserErrors = (page: Page, isOwn: (address: string) => boolean): readonly string[] => {
  const complaints: string[] = []
  page.on('console', (message) => complaints.push(`${message.type()}: ${message.text()}`))
  page.on('pageerror', (error) => complaints.push(String(error)))
  page.on('request', (request) => {
    if (!isOwn(request.url())) complaints.push(`request: ${request.url()}`)
  })
  return complaints
}
