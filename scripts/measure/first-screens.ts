/**
 * `npx tsx scripts/measure/first-screens.ts FOLDER RUN…`: measures whether the violations of these runs fit one screen,
 * in a terminal of 100 columns and in a browser at 1440 × 900. It saves a screenshot of each report in FOLDER.
 */
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import { renderPage } from '../../harness/judge/report.ts'
import { readStoredRun, verdictForReport } from '../../results/archive/stored.ts'
import { readStoredHistory } from '../../results/archive/stored-history.ts'
import { launchChromium } from '../../results/report/testing/chromium.ts'

const VIEWPORT = { width: 1440, height: 900 }

const [output = '.', ...runs] = process.argv.slice(2)
mkdirSync(output, { recursive: true })
const browser = await launchChromium()
const rows: Record<string, object> = {}
for (const name of runs) {
  const folder = realpathSync(name)
  const show = [join(import.meta.dirname, '../../bin/schism.mjs'), 'show', folder]
  // The paths in the result are as long as those of a user in the project's folder.
  const options = { cwd: join(folder, '../../..'), env: { COLUMNS: '100', NO_COLOR: '1' }, reject: false }
  const lines = (await execa(process.execPath, show, options)).stdout.split('\n')
  const stored = readStoredRun(folder)
  const { history, missing } = readStoredHistory(stored)
  const file = join(output, basename(name))
  writeFileSync(
    `${file}.html`,
    await renderPage({ ...stored, folder, verdict: verdictForReport(stored, missing) }, history),
  )
  const page = await browser.newPage({ viewport: VIEWPORT })
  await page.goto(pathToFileURL(`${file}.html`).href)
  const cause = (await page.locator('.story, .evidence').first().boundingBox())!
  await page.screenshot({ path: `${file}.png` })
  await page.close()
  const columns = Math.max(...lines.map((line) => [...line].length))
  rows[basename(name)] = { lines: lines.length, columns, 'the cause ends at, px': Math.ceil(cause.y + cause.height) }
}
await browser.close()
console.table(rows)
