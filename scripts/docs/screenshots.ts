/**
 * `npx tsx scripts/docs/screenshots.ts [FOLDER]`: takes the documentation's screenshots of the report and of a hunt's
 * page, from recorded runs. Run it again whenever one of them changes.
 */
import { mkdir, mkdtempDisposable, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { readHuntPage } from '../../results/contracts/hunt-page.ts'
import { htmlReport } from '../../results/report/render/html.ts'
import { renderHuntPage } from '../../results/report/render/hunt.ts'
import { launchChromium } from '../../results/report/testing/chromium.ts'
import { type RecordedRunName, recordedDoubleCharge, recordedRun } from '../../results/report/testing/recorded-runs.ts'

interface Picture {
  readonly name: string
  readonly run: RecordedRunName | 'shop'
  /** The URL fragment. */
  readonly address?: string
  /** The CSS selector of something to click first. */
  readonly click?: string
  /** The CSS selector of the part to capture. If absent, the whole window is captured. */
  readonly part?: string
}

const pictures: readonly Picture[] = [
  { name: 'violation', run: 'redis-sentinel-set' },
  { name: 'story', run: 'shop', part: '.story' },
  { name: 'selection', run: 'shop', click: '.story .lost' },
  { name: 'proof', run: 'redis-replica-reads', address: 'tab=proof', click: '#partial .marked button' },
  { name: 'charts', run: 'redis-sentinel-set', address: 'tab=faults&expand=charts' },
]

const [folder = join(import.meta.dirname, '../../docs/report')] = process.argv.slice(2)
/** Larger screenshots would bloat the repository. */
const BYTES_MAX = 300_000

const take = async (page: Page, picture: Picture, html: string): Promise<void> => {
  await page.goto('about:blank')
  await page.goto(`file://${html}#${picture.address ?? ''}`)
  await page.waitForSelector('#rate canvas')
  if (picture.click !== undefined) await page.click(picture.click)
  await page.mouse.move(0, 0)
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    // Views that follow the time window update only after a delay.
    await page.waitForTimeout(800)
    const path = join(folder, `${picture.name}-${colorScheme}.png`)
    await (picture.part === undefined ? page : page.locator(picture.part)).screenshot({ path })
    const { size } = await stat(path)
    console.log(`${path}: ${Math.round(size / 1000)} kB`)
    if (size > BYTES_MAX) throw new Error(`${path} is larger than ${BYTES_MAX / 1000} kB`)
  }
}

await using scratch = await mkdtempDisposable(join(tmpdir(), 'schism-screenshots-'))
await using browser = await launchChromium()
await mkdir(folder, { recursive: true })
const page = await browser.newPage({ viewport: { width: 1280, height: 800 } })
for (const run of new Set(pictures.map((picture) => picture.run))) {
  const html = join(scratch.path, 'report.html')
  await writeFile(html, await htmlReport(await (run === 'shop' ? recordedDoubleCharge() : recordedRun(run))))
  for (const picture of pictures.filter((one) => one.run === run)) await take(page, picture, html)
}
await page.goto('about:blank')
await page.setViewportSize({ width: 1160, height: 820 })
const hunt = readHuntPage(join(import.meta.dirname, '../../corpus/histories/recorded'), 'shop')
await page.setContent((await renderHuntPage(hunt)).html)
await page.screenshot({ path: join(folder, 'hunt.png') })
