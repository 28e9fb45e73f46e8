/**
 * `npx tsx scripts/docs/screenshots.ts [FOLDER]`: takes the documentation's screenshots of the report and of a hunt's
 * page, from recorded runs. Run it again whenever one of them changes.
 */
import { mkdir, mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { readHuntPage } from '../../results/hunt-page.ts'
import { htmlReport } from '../../results/report/render/html.ts'
import { renderHuntPage } from '../../results/report/render/hunt.ts'
import { launchChromium } from '../../results/report/testing/chromium.ts'
import { type RecordedRunName, recordedDoubleCharge, recordedRun } from '../../results/report/testing/recorded-runs.ts'

interface Picture {
  readonly name: string
  readonly run: RecordedRunName | 'shop'
  /** The URL fragment. */
  readonly address?: string
  /** The CSS selector of the section to capture. If absent, the first screen is captured. */
  readonly section?: string
  readonly height?: number
  /** A longer section loses its start, px. */
  readonly maxHeight?: number
}

const pictures: readonly Picture[] = [
  { name: 'violation', run: 'redis-sentinel-set', height: 900 },
  { name: 'story', run: 'shop', section: '.story', maxHeight: 760 },
  { name: 'timeline', run: 'redis-replica-reads', section: '#timeline' },
  { name: 'charts', run: 'redis-sentinel-set', section: '#charts' },
  { name: 'proof', run: 'redis-replica-reads', section: '#partial' },
  { name: 'logs', run: 'redis-sentinel-set', address: 'from=9&to=14', section: '#logs' },
]

const [folder = join(import.meta.dirname, '../../docs/report')] = process.argv.slice(2)
/** A tall viewport, because charts render only when they are in view. */
const HIGH = 4000
/** Larger screenshots would bloat the repository. */
const BYTES_MAX = 200_000

const take = async (browser: Browser, picture: Picture, scheme: 'light' | 'dark', html: string) => {
  const page = await browser.newPage({
    colorScheme: scheme,
    viewport: { width: 1160, height: picture.height ?? HIGH },
  })
  await page.goto(`file://${html}#${picture.address ?? ''}`)
  await page.waitForSelector('#rate canvas')
  // Views that follow the time window update only after a delay.
  await page.waitForTimeout(500)
  const path = join(folder, `${picture.name}-${scheme}.png`)
  await shoot(page, picture, path)
  await page.close()
  const { size } = await stat(path)
  console.log(`${path}: ${Math.round(size / 1000)} kB`)
  if (size > BYTES_MAX) throw new Error(`${path} is larger than ${BYTES_MAX / 1000} kB`)
}

const shoot = async (page: Page, { section, maxHeight = HIGH }: Picture, path: string): Promise<void> => {
  if (section === undefined) {
    await page.screenshot({ path })
    return
  }
  const box = (await page.locator(section).boundingBox())!
  const cut = Math.max(0, box.height - maxHeight)
  const clip = {
    x: box.x - 24,
    y: box.y + cut,
    width: box.width + 48,
    height: box.height - cut + 20,
  }
  await page.screenshot({ path, fullPage: true, clip })
}

const scratch = await mkdtemp(join(tmpdir(), 'schism-screenshots-'))
const browser = await launchChromium()
try {
  await mkdir(folder, { recursive: true })
  for (const run of new Set(pictures.map((picture) => picture.run))) {
    const html = join(scratch, 'report.html')
    await writeFile(html, await htmlReport(await (run === 'shop' ? recordedDoubleCharge() : recordedRun(run))))
    for (const picture of pictures.filter((one) => one.run === run))
      for (const scheme of ['light', 'dark'] as const) await take(browser, picture, scheme, html)
  }
  const page = await browser.newPage({ viewport: { width: 1160, height: 820 } })
  const hunt = readHuntPage(join(import.meta.dirname, '../../corpus/histories/recorded'), 'shop')
  await page.setContent((await renderHuntPage(hunt)).html)
  await page.screenshot({ path: join(folder, 'hunt.png') })
} finally {
  await browser.close()
  await rm(scratch, { recursive: true })
}
