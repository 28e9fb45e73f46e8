/**
 * `schism ci` on containers: `serve` shows the run while it goes on. An interrupt keeps the run's files, writes the
 * reports and removes the containers.
 */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { execa } from 'execa'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { ciRecord } from '../../results/ci/record.ts'
import { launchChromium } from '../../results/report/testing/chromium.ts'
import { startSchism } from '../testing/queue.ts'

const root = join(import.meta.dirname, '..', '..')
const folder = mkdtempSync(join(tmpdir(), 'schism-ci-'))
afterAll(() => rmSync(folder, { recursive: true }))

let browser: Browser
beforeAll(async () => {
  browser = await launchChromium()
})
afterAll(() => browser?.close())

/** Waits until the first run has recorded some operations, and returns its id. */
const begun = async (store: string): Promise<string> => {
  for (;;) {
    const [id] = existsSync(store) ? readdirSync(store).filter((name) => /^\d/.test(name)) : []
    const history = join(store, id ?? '', 'history.jsonl')
    if (id !== undefined && existsSync(history) && statSync(history).size > 2000) return id
    await sleep(200)
  }
}

/** Opens the only run of the job in `serve`, and sees it make progress. */
const watchLiveRun = async (): Promise<Page> => {
  const server = startSchism(['serve', '--port', '0', '--store', 'out/runs'], { cwd: folder })
  onTestFinished(async () => {
    server.child.kill()
    await server.child
  })
  await server.awaitText(/token=\S+\n/)
  const page = await browser.newPage()
  page.setDefaultTimeout(120_000)
  await page.goto(/http\S+/.exec(server.printed())![0])
  await page.goto(new URL('/#/', page.url()).href)
  await page.click('#runs a')
  await page.waitForSelector('#live-kinds tbody tr')
  expect(await page.innerText('main')).toMatch(/unfinished.*raft register.*in flight.* nodes, containers/s)
  // On a busy host, the operations may fail for a long time.
  const countEnded = async (): Promise<number> => {
    const cells = await page.locator('#live-kinds td:not(:first-child)').allInnerTexts()
    return cells.reduce((sum, text) => sum + Number(text.replaceAll(',', '')), 0)
  }
  await expect.poll(countEnded, { timeout: 120_000 }).toBeGreaterThan(await countEnded())
  return page
}

test('serve follows a run, and Ctrl-C exits with 130, keeps its files and removes its containers', async () => {
  const run = { system: 'raft', workload: 'register', backend: 'docker', timeLimit: 600, seeds: 2 }
  writeFileSync(join(folder, 'c.json'), JSON.stringify({ runs: [run] }))
  const command = [join(root, 'bin', 'schism.mjs'), 'ci', 'c.json', '--output', 'out', '--quiet']
  const running = execa('node', command, { reject: false, cwd: folder, all: true })
  onTestFinished(async () => {
    running.kill('SIGINT')
    await running
  })
  const tooEarly = running.then(({ all }) => Promise.reject(new Error(`it ended: ${all}`)))
  const id = await Promise.race([begun(join(folder, 'out', 'runs')), tooEarly])
  tooEarly.catch(() => {})
  const page = await watchLiveRun()
  running.kill('SIGINT')
  const { exitCode } = await running
  expect(exitCode).toBe(130)
  const record = ciRecord.parse(JSON.parse(readFileSync(join(folder, 'out', 'ci.json'), 'utf8')))
  expect(record.cases).toMatchObject([
    { outcome: 'interrupted', code: 130, run: `runs/${id}` },
    { result: 'not-run', code: 130 },
  ])
  const kept = readdirSync(join(folder, 'out', 'runs', id))
  expect(kept).toEqual(expect.arrayContaining(['history.jsonl', 'verdict.json', 'report.html']))
  expect(record.cases[0]!.environment).toHaveProperty('image digest')
  expect(readFileSync(join(folder, 'out', 'junit.xml'), 'utf8')).toContain('name="image digest"')
  const { stdout } = await execa('docker', ['ps', '-aq', '--filter', `label=schism.run=${id}`])
  expect(stdout).toBe('')

  await page.waitForSelector('h1 .outcome.interrupted')
  const [report] = await Promise.all([page.waitForEvent('popup'), page.click('a:text("Open the report")')])
  await expect.poll(() => report.innerText('body'), { timeout: 120_000 }).toMatch(/^INTERRUPTED/)
  await report.waitForSelector('#logs .log-line', { timeout: 120_000 })
})
