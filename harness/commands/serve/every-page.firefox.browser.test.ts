/** Each kind of page works in Firefox, and has no serious flaw of accessibility in Chromium, light or dark. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser as Chromium } from 'playwright-core'
import type { Browser as Firefox } from 'puppeteer-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { listHuntIds } from '../../../results/contracts/hunt-page.ts'
import { htmlReport } from '../../../results/report/render/html.ts'
import { sampleRun } from '../../../results/report/sample.test-helper.ts'
import { listSeriousViolations } from '../../../results/report/testing/axe.ts'
import { launchChromium } from '../../../results/report/testing/chromium.ts'
import { launchFirefox } from '../../../results/report/testing/firefox.ts'
import { recordedDoubleCharge } from '../../../results/report/testing/recorded-runs.ts'
import { createRunFolder, files, HistoryLog, writeRun, writeVerdict } from '../../../results/store.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { markRunAsLive } from '../../base/heartbeat.ts'
import { commandIn } from '../../testing/command.ts'
import { type SchismProcess, startSchism } from '../../testing/queue.ts'

const cwd = createTestFolder()
const store = join(cwd, 'job/runs')
const samples = {
  lost: sampleRun('set', { seconds: 16, rate: 3 }),
  valid: sampleRun('register', { seconds: 16, rate: 3 }),
}

/** Stores a sample. Without a verdict, it is a run that has not ended. */
const keep = (id: string, { run, verdict, history }: (typeof samples)['lost'], hasVerdict = true): string => {
  const folder = createRunFolder(store, id)
  writeRun(folder, { ...run, id })
  const log = new HistoryLog(join(folder, files.history))
  for (const event of history) log.append(event)
  log.close()
  if (hasVerdict) writeVerdict(folder, { ...verdict, input: folder })
  return folder
}

let server: SchismProcess
let mark: Disposable
let entrance: URL

beforeAll(async () => {
  const system = join(import.meta.dirname, '../../testing/simulated-store.mjs')
  const run = { system, backend: 'sim', faults: 'none', timeLimit: 1, rate: 50 }
  writerIn(cwd)('gate.json', JSON.stringify({ runs: [{ ...run, options: { mode: 'garbage' }, hunt: '1s' }, run] }))
  const schism = commandIn({ cwd, env: { GITHUB_ACTIONS: '', GITHUB_STEP_SUMMARY: '' } })
  expect((await schism('ci', 'gate.json', '--output', 'job', '--jobs', '1')).exitCode).toBe(1)
  writeFileSync(join(cwd, 'charge.html'), await htmlReport(await recordedDoubleCharge()))
  writeFileSync(join(cwd, 'valid.html'), await htmlReport(samples.valid))
  keep('lost', samples.lost)
  keep('valid', samples.valid)
  mark = markRunAsLive(keep('live', samples.valid, false))
  server = startSchism(['serve', '--port', '0', '--store', 'job', '--allow-changes'], { cwd })
  await server.awaitText(/token=\S+\n/)
  entrance = new URL(/http\S+/.exec(server.printed())![0])
})

afterAll(async () => {
  mark?.[Symbol.dispose]()
  server?.child.kill()
  await server?.child
})

const file = (path: string): string => pathToFileURL(join(cwd, path)).href
const served = (path: string): string => entrance.origin + path

interface PageKind {
  readonly name: string
  readonly locate: () => string
  /** What the page says once it has all its data. */
  readonly says: RegExp
  readonly isReport?: true
}

const KINDS: readonly PageKind[] = [
  {
    name: "a violation's report",
    locate: () => file('charge.html'),
    says: /VIOLATION.*POST \/charges/s,
    isReport: true,
  },
  { name: "a valid run's report", locate: () => file('valid.html'), says: /VALID.*etcd/s, isReport: true },
  { name: 'a served report', locate: () => served('/runs/lost/report'), says: /lost \d+ of \d+/, isReport: true },
  { name: "a hunt's page", locate: () => file(`job/runs/pages/${listHuntIds(store)[0]}.html`), says: /F1: .*tried/s },
  { name: "a CI job's page", locate: () => file('job/index.html'), says: /1 violation, 1 passed/ },
  { name: 'the served page of a job', locate: () => served('/job'), says: /all runs.*1 violation, 1 passed/s },
  { name: 'the table of runs', locate: () => served('/#/'), says: /Started.*redis-sentinel/s },
  { name: 'the view of a run', locate: () => served('/#/run/lost'), says: /Check again.*history\.jsonl/s },
  { name: 'the view of a live run', locate: () => served('/#/run/live'), says: /Operations in flight/ },
  { name: 'a comparison', locate: () => served('/#/compare?a=lost&b=valid'), says: /redis-sentinel\s+etcd/ },
  { name: "a configuration's history", locate: () => served('/#/history/valid'), says: /Oldest to newest/ },
  { name: 'the list of hunts', locate: () => served('/#/hunts'), says: /1 hunt/ },
]

/** Whether the timeline has a pixel in the colour of operations. They come from the worker, which unpacks them. */
const HAS_DRAWN_OPERATIONS = `[...document.querySelectorAll('#timeline canvas')].some((canvas) => {
  const hex = getComputedStyle(canvas).getPropertyValue('--ok').match(/[\\da-f]{2}/g)
  const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width || 1, canvas.height || 1)
  const colour = hex.map((part) => parseInt(part, 16))
  return data.some((_, at) => at % 4 === 0 && colour.every((part, nth) => Math.abs(data[at + nth] - part) < 8))
})`

const waitUntilShown = async (evaluate: (code: string) => Promise<unknown>, kind: PageKind): Promise<void> => {
  await expect.poll(() => evaluate('document.body.innerText'), { timeout: 90_000 }).toMatch(kind.says)
  if (kind.isReport) await expect.poll(() => evaluate(HAS_DRAWN_OPERATIONS), { timeout: 90_000 }).toBe(true)
}

describe('Firefox', { timeout: 600_000 }, () => {
  let firefox: Firefox
  const errors: string[] = []
  const visit = async (address: string) => {
    const [page] = await firefox.pages()
    await page!.goto(address, { timeout: 0 })
    return page!
  }
  afterAll(() => firefox?.close())
  beforeAll(async () => {
    firefox = await launchFirefox()
    const page = await visit(entrance.href)
    await page.setViewport({ width: 1280, height: 800 })
    page.on('console', (message) => errors.push(`${message.type()}: ${message.text()}`))
    page.on('pageerror', (error) => errors.push(String(error)))
    await page.evaluateOnNewDocument(
      `addEventListener('securitypolicyviolation', (event) => console.error('blocked ' + event.blockedURI))`,
    )
  })

  test.each(KINDS.map((kind) => [kind.name, kind] as const))('shows %s without an error', async (_, kind) => {
    const page = await visit(kind.locate())
    await waitUntilShown((code) => page.evaluate(code), kind)
    expect(errors.splice(0)).toEqual([])
  })

  test("shows a chart's values under the pointer", async () => {
    const page = await visit(file('valid.html'))
    const read = async (): Promise<unknown> => {
      await page.mouse.move(0, 0)
      await page.hover('#rate .u-over')
      return page.evaluate(`document.querySelector('[role=tooltip]')?.innerText ?? ''`)
    }
    await expect.poll(read, { timeout: 90_000 }).toMatch(/ s\s+ok\s+\d+\s+fail\s+\d+/)
    expect(errors.splice(0)).toEqual([])
  })
})

describe('axe-core', { timeout: 600_000 }, () => {
  /** Only the first tab differs much between reports, so each other one is checked once. */
  const checkedTabs = new Set<string>()
  let chromium: Chromium
  beforeAll(async () => {
    chromium = await launchChromium()
    const page = await chromium.newPage({ viewport: { width: 1280, height: 800 } })
    await page.goto(entrance.href)
  })
  afterAll(() => chromium?.close())

  test.each(KINDS.map((kind) => [kind.name, kind] as const))('finds nothing serious in %s', async (_, kind) => {
    const page = chromium.contexts()[0]!.pages()[0]!
    await page.goto(kind.locate())
    await waitUntilShown((code) => page.evaluate(code), kind)
    const found = await listSeriousViolations(page)
    for (const tab of (await page.getByRole('tab').all()).slice(1)) {
      const name = await tab.innerText()
      if (checkedTabs.has(name)) continue
      checkedTabs.add(name)
      await tab.click()
      found.push(...(await listSeriousViolations(page, '[role=tabpanel]')))
    }
    expect(found).toEqual([])
  })
})
