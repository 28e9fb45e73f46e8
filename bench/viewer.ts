/**
 * Benchmarks the HTML report of a large run: generation time, file size and, in headless Chromium, the time to first
 * paint, the cost of clicks and the frame times of the timeline. `npm run bench -- viewer [OPERATIONS] [ROUNDS]`; needs
 * /usr/bin/chromium.
 */
import { mkdtempDisposableSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Browser, chromium, type Page } from 'playwright-core'
import { type History, HistoryBuilder } from '../checkers/core/history/history.ts'
import type { VerdictRecord } from '../results/contracts/run.ts'
import { htmlReport } from '../results/report/render/html.ts'
import { createRegisterService, type Random, type SimulatedService, simulateClients } from './histories.ts'
import { formatTable, median, runInChildProcess, startCpuClock } from './measure.ts'

const kinds = ['registers', 'transactions'] as const
type Kind = (typeof kinds)[number]

const CLIENTS = 20
const FRAMES = 90

const main = async (): Promise<void> => {
  const operations = Number(process.argv[3] ?? 1_000_000)
  const rounds = Number(process.argv[4] ?? 3)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-viewer-'))
  await using browser = await chromium.launch({
    executablePath: '/usr/bin/chromium',
    args: ['--headless', '--no-sandbox', '--disable-gpu', '--disable-background-networking'],
  })
  for (const kind of kinds) {
    const path = join(folder.path, `${kind}.html`)
    const made = runInChildProcess<Measures>(import.meta.filename, kind, String(operations), path)
    const opened: Measures[] = []
    for (let round = 0; round < rounds; round++) opened.push(await open(browser, path))
    const seen = Object.keys(opened[0]!).map((name) => [name, median(opened.map((one) => one[name]!))])
    const rows = [...Object.entries(made), ['report MB', statSync(path).size / 1e6], ...seen]
    console.log(`${formatTable([kind, String(operations)], rows)}\n`)
  }
}

/** Measurements by column heading. */
type Measures = Readonly<Record<string, number>>

const open = async (browser: Browser, path: string): Promise<Measures> => {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } })
  page.setDefaultTimeout(300_000)
  const readMainMs = await startMainThreadClock(page)
  const begun = performance.now()
  const before = await cpuSeconds(browser)
  await page.goto(`file://${path}`, { waitUntil: 'commit' })
  await page.waitForSelector('h1')
  const firstScreenCpu = await cpuSeconds(browser)
  await page.waitForSelector('.timeline-frame canvas[style*="height"]')
  const timelineSeconds = (performance.now() - begun) / 1000
  const cpuAtLoad = await cpuSeconds(browser)
  const paint = await page.evaluate<number>(
    `performance.getEntriesByName('first-contentful-paint')[0].startTime / 1000`,
  )
  const clicks = await measureClicks(page, readMainMs)
  const beforePan = await cpuSeconds(browser)
  const pan = await measureFrames(page, { deltaX: 25 })
  const panned = await cpuSeconds(browser)
  const zoom = await measureFrames(page, { deltaY: -60 })
  await page.close()
  return {
    'first paint s': paint,
    'first screen cpu s': firstScreenCpu - before,
    'timeline s': timelineSeconds,
    // The CPU time of all browser processes until the timeline appears. On a shared machine, it is more reliable than
    // wall-clock time.
    'until then cpu s': cpuAtLoad - before,
    ...clicks,
    'pan ms': median(pan),
    'pan cpu ms': ((panned - beforePan) * 1000) / FRAMES,
    'zoom ms': median(zoom),
  }
}

const cpuSeconds = async (browser: Browser): Promise<number> => {
  const session = await browser.newBrowserCDPSession()
  const { processInfo } = await session.send('SystemInfo.getProcessInfo')
  await session.detach()
  return processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0)
}

/** Returns a function that reads the processor time of the page's main thread, in ms. */
const startMainThreadClock = async (page: Page): Promise<() => Promise<number>> => {
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })
  return async () => {
    const { metrics } = await session.send('Performance.getMetrics')
    return 1000 * metrics.find(({ name }) => name === 'TaskDuration')!.value
  }
}

const CLICKS = {
  timeline: '.timeline-frame',
  'next operation': '[aria-label="Next operation"]',
  'zoom in': '[aria-label="Zoom in"]',
  'whole run': '[aria-label="Show the whole run"]',
  chart: '#latency .u-over',
  tab: '#tab-operations',
  'operation in a table': '.visible-operations button',
  deselect: '[aria-label=Deselect]',
}

/** Long enough for the charts and the address, which wait until the window has settled. */
const SETTLE_MS = 1000

/** Measures all the work of the main thread that follows each click, in ms of processor time. */
const measureClicks = async (page: Page, readMainMs: () => Promise<number>): Promise<Measures> => {
  const measures: Record<string, number> = {}
  for (const [name, selector] of Object.entries(CLICKS)) {
    const { x, y, width, height } = (await page.locator(selector).first().boundingBox())!
    await page.mouse.move(x + width / 2, y + height / 2)
    await page.waitForTimeout(SETTLE_MS)
    const before = await readMainMs()
    await page.mouse.down()
    await page.mouse.up()
    await page.waitForTimeout(SETTLE_MS)
    measures[`click: ${name}, cpu ms`] = (await readMainMs()) - before
  }
  return measures
}

/** Sends a wheel event in every frame, and returns the frame times in ms. */
const measureFrames = (page: Page, wheel: Readonly<Record<string, number>>): Promise<readonly number[]> =>
  page.evaluate<readonly number[]>(`new Promise((done) => {
    const canvas = document.querySelector('.timeline-frame canvas')
    const wheel = { ...${JSON.stringify(wheel)}, ctrlKey: true, bubbles: true, cancelable: true }
    const box = canvas.getBoundingClientRect()
    const at = { clientX: box.left + box.width / 2, clientY: box.top + box.height / 2 }
    // Zoom in to about half of the run first, so that there is room to pan.
    if (wheel.deltaX) canvas.dispatchEvent(new WheelEvent('wheel', { ...wheel, ...at, deltaX: 0, deltaY: -400 }))
    const times = []
    const step = (time) => {
      times.push(time)
      if (times.length > ${FRAMES}) return done(times.slice(1).map((one, n) => one - times[n]))
      canvas.dispatchEvent(new WheelEvent('wheel', { ...wheel, ...at }))
      requestAnimationFrame(step)
    }
    requestAnimationFrame(step)
  })`)

/** Generates one report. This runs in its own process, so that peak memory reflects this report alone. */
const generateReport = async (kind: Kind, operations: number, path: string): Promise<Measures> => {
  const history = generateHistory(kind, operations)
  const cpuSeconds = startCpuClock()
  writeFileSync(path, await htmlReport({ run: undefined, verdict, history }))
  return { 'make cpu s': cpuSeconds(), 'peak MB': process.resourceUsage().maxRSS / 1e3 }
}

const verdict: VerdictRecord = {
  version: 3,
  input: 'bench',
  valid: true,
  anomalies: [],
  checkers: {},
  outcome: 'valid',
  reasons: [],
  notes: [],
}

/** Transactions that read a list of up to five elements and append to the next one. */
const lists = (random: Random): SimulatedService => {
  let appended = 0
  return {
    nextCall: () => {
      const key = random(100)
      const value = [
        ['r', key, null],
        ['append', key + 1, ++appended],
      ]
      return { f: 'txn', key, value }
    },
    perform: ({ value }) => {
      const [[, key], append] = value as [[string, number], unknown]
      const list = Array.from({ length: random(6) }, (_, at) => appended - at * 7)
      return { type: 'ok', value: [['r', key, list], append] }
    },
  }
}

const generateHistory = (kind: Kind, operations: number): History => {
  const builder = new HistoryBuilder()
  const service = kind === 'registers' ? createRegisterService({ keys: 100 }) : lists
  const load = { operations, clients: CLIENTS, unknownPerMille: 1 }
  simulateClients(load, service, (event) => builder.add(event))
  return builder.build()
}

const [kind, operations, path] = process.argv.slice(2)
const found = kinds.find((one) => one === kind)
if (found !== undefined && path !== undefined)
  console.log(JSON.stringify(await generateReport(found, Number(operations), path)))
else await main()
