import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { expect, test } from 'vitest'

const bundle = join(import.meta.dirname, '../../../dist/browser')

test('a browser records and checks a history using only the browser bundle', async () => {
  const browser = await chromium.launch({ executablePath: '/usr/bin/chromium' })
  try {
    const page = await browser.newPage()
    await page.route('**/*', (route) => {
      const { pathname } = new URL(route.request().url())
      return route.fulfill(pathname === '/' ? { body: '', contentType: 'text/html' } : { path: join(bundle, pathname) })
    })
    await page.goto('http://127.0.0.1/')
    const outcomes = await page.evaluate(`(async () => {
      const { assertLinearizable, check, recorder } = await import('/check.js')
      const history = recorder()
      const client = history.client()
      await client.record({ f: 'write', value: new Date(1) }, () => {})
      await client.record({ f: 'read' }, () => new Date(1))
      const before = await check(history, { model: 'register', consistency: 'all' })
      await client.record({ f: 'read' }, () => new Date(2))
      return [before.outcome, await assertLinearizable(history, 'register').catch((error) => error.message)]
    })()`)
    expect(outcomes).toEqual(['valid', expect.stringMatching(/^VIOLATION.*\n.*read Date\(.*002Z\)[^\n]*$/)])
  } finally {
    await browser.close()
  }
})
