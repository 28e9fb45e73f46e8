/** Records the shop's suites in pytest and in a browser. The tutorial records the one in `node:test`. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { installShop, recordShop, SHOP_SUITES } from '../testing/shop.ts'

/** No timer of the shop exceeds 2 s, and the usual wait would double the time. */
const TEST = `import { atomic, defineTest } from 'schism/test'
import * as visits from './schism-visits/index.js'
export default defineTest({ compose: 'compose.yaml', settle: '2s', visits, invariants: { atomic: atomic() } })`

const INDEX = "export const own = { visit: { home: (app) => app.get('/') }, reads: { home: (app) => app.get('/') } }"

test('unchanged suites in pytest and in a browser cover the routes of the shop', { timeout: 20 * 60_000 }, async () => {
  const folder = createTestFolder({ 'app.schism.js': TEST })
  await installShop(folder)
  mkdirSync(join(folder, 'schism-visits'))
  writeFileSync(join(folder, 'schism-visits/index.js'), INDEX)
  const { stdout, all } = await recordShop(folder, `${SHOP_SUITES.pytest} && ${SHOP_SUITES.browser}`)
  expect(stdout, all).toMatch(/^wrote 3 visits .*\ncovered +3 of 3 routes/)
  expect(all).not.toContain('exit code')
  const read = (name: string): string => readFileSync(join(folder, `schism-visits/${name}.js`), 'utf8')
  expect(read('postOrders')).toMatch(/idempotency-key.*reads: .*\/charges/s)
  expect(read('postTransfers')).toMatch(/reads: .*\/accounts/s)
  expect(read('putProducts')).toMatch(/price: 5.*app.get.*price: 7/s)
})
