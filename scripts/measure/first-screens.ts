/**
 * `npx tsx scripts/measure/first-screens.ts FOLDER BUG…`: hunts these bugs of the benchmark with default options, and
 * measures whether each finding fits one screen, in a terminal of 100 columns and in a browser at 1440 × 900. It saves
 * the run, the text and a screenshot of each in FOLDER, and hunts only the bugs whose run is not there yet.
 */
import { cpSync, existsSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import { bugs } from '../../bench/hunting/bugs.ts'
import { visitBugs } from '../../bench/hunting/visits.ts'
import { Workbench } from '../../bench/hunting/workbench.ts'
import { requirePlugIn } from '../../harness/base/catalog.ts'
import { renderPage } from '../../harness/judge/report.ts'
import { readStoredRun, verdictForReport } from '../../results/archive/stored.ts'
import { readStoredHistory } from '../../results/archive/stored-history.ts'
import { launchChromium } from '../../results/report/testing/chromium.ts'

const VIEWPORT = { width: 1440, height: 900 }

const root = join(import.meta.dirname, '../..')
const [output = '.', ...names] = process.argv.slice(2)
const subjects = new Map([...bugs, ...visitBugs].map(({ name, subject }) => [name, subject]))
const workbench = new Workbench(root, new AbortController().signal)
const browser = await launchChromium()

const measure = async (name: string) => {
  const [subject, file] = [requirePlugIn('bug', subjects, name), resolve(output, name)]
  const folder = resolve(output, 'results/runs', name)
  if (!existsSync(folder)) {
    const { store } = await workbench.execute({ ...subject, argv: ['hunt', ...subject.argv, '--seed=1', '--jobs=1'] })
    cpSync(join(store, 'latest'), folder, { recursive: true, dereference: true })
  }
  // The paths in the result are as long as those of a user in the project's folder.
  const options = { cwd: output, env: { COLUMNS: '100', NO_COLOR: '1' }, reject: false }
  const { stdout } = await execa(process.execPath, [join(root, 'bin/schism.mjs'), 'show', folder], options)
  writeFileSync(`${file}.txt`, `${stdout}\n`)
  const stored = readStoredRun(folder)
  const { history, missing } = readStoredHistory(stored)
  const html = await renderPage({ ...stored, folder, verdict: verdictForReport(stored, missing) }, history)
  writeFileSync(`${file}.html`, html)
  const page = await browser.newPage({ viewport: VIEWPORT })
  await page.goto(pathToFileURL(`${file}.html`).href)
  const cause = (await page.locator('.story, .evidence').first().boundingBox())!
  await page.screenshot({ path: `${file}.png` })
  await page.close()
  const lines = stdout.split('\n')
  const columns = Math.max(...lines.map((line) => [...line].length))
  return { lines: lines.length, columns, 'the cause ends at, px': Math.ceil(cause.y + cause.height) }
}

try {
  const rows: Record<string, object> = {}
  for (const name of names) rows[name] = await measure(name)
  console.table(rows)
} finally {
  workbench.remove()
  await browser.close()
}
