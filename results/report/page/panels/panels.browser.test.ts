/** Tests the report's panels in a browser, on recorded runs and on each way in which a run can end. */

import type { Page } from 'playwright-core'
import { beforeAll, describe, expect, test } from 'vitest'
import { unlimited } from '../../../../checkers/core/checker.ts'
import { History } from '../../../../checkers/core/history/history.ts'
import { setChecker } from '../../../../checkers/data-types/set/index.ts'
import { createHistoryBuilders } from '../../../../checkers/testing/transactions.ts'
import { createListAppendChecker } from '../../../../checkers/transactions/list-append.ts'
import { makeVerdictRecord } from '../../../../harness/judge/record.ts'
import { conclusionFromReason, deriveConclusion } from '../../../contracts/outcome.ts'
import { logExcerpt } from '../../log-excerpt.ts'
import { htmlReport } from '../../render/html.ts'
import type { PageInput } from '../../render/page-data.ts'
import { sampleRun } from '../../sample.test-helper.ts'
import { isSeen, openTab, setUpReportBrowser, waitUntilDrawn } from '../../testing/browser.ts'
import { pollOptions } from '../../testing/chromium.ts'
import { type RecordedRunName, recordedRun } from '../../testing/recorded-runs.ts'

const opened = setUpReportBrowser()
let page: Page
let complaints: readonly string[]

/** Opens a report and collects its browser errors in `complaints`. */
const open = async (input: PageInput): Promise<void> => {
  const html = await htmlReport(input)
  await page?.close()
  ;({ page, complaints } = await opened(html))
  await waitUntilDrawn(page, input.history)
}

const openRecorded = async (name: RecordedRunName): Promise<void> => open(await recordedRun(name))

const texts = (selector: string): Promise<string[]> => page.locator(selector).allInnerTexts()
const count = (selector: string): Promise<number> => page.locator(selector).count()
const address = (): URLSearchParams => new URLSearchParams(new URL(page.url()).hash.slice(1))

/** Brings a chart into view and waits for its lines. */
const shown = async (chart: string): Promise<void> => {
  await page.locator(`#${chart}`).scrollIntoViewIfNeeded()
  await expect.poll(() => pixels(chart, 'ok'), pollOptions).toBeGreaterThan(100)
}

/** Counts a chart's pixels that are close to a colour from the style sheet. */
const pixels = (chart: string, colour: string): Promise<number> =>
  page.evaluate(`{
    const style = getComputedStyle(document.documentElement)
    const [r, g, b] = style.getPropertyValue('--${colour}').trim().match(/[\\da-f]{2}/g).map((part) => parseInt(part, 16))
    const canvas = document.querySelector('#${chart} canvas')
    const { width, height } = canvas
    const copy = new OffscreenCanvas(width, height).getContext('2d', { willReadFrequently: true })
    copy.drawImage(canvas, 0, 0)
    const { data } = copy.getImageData(0, 0, width, height)
    let near = 0
    for (let at = 0; at < data.length; at += 4)
      if (Math.abs(data[at] - r) + Math.abs(data[at + 1] - g) + Math.abs(data[at + 2] - b) < 40 && data[at + 3] > 200) near++
    near
  }`)

describe('the report of a Redis run that lost acknowledged writes', () => {
  beforeAll(() => openRecorded('redis-sentinel-set'))

  test('leads with the loss, its proof, the active faults and the repeat command', async () => {
    expect(await page.textContent('h1')).toContain('lost 615 of 833 acknowledged adds')
    expect(await texts('#verdict .claims dt')).toEqual(['Promised', 'Broken rule', 'Found', 'Notes'])
    expect(await page.textContent('#verdict')).toContain('the limit for late effects is settle=')
    expect(await count('#verdict svg.drawing .bar')).toBe(2)
    expect(await count('#verdict svg.drawing .contradicts .cross')).toBe(1)
    expect((await texts('#verdict .claims')).join()).toContain('218 is missing from the read')
    expect(await page.textContent('#verdict .meanwhile')).toContain('partition #1 on r1')
    expect(await page.textContent('.command code')).toContain('--workload set --faults partition')
    expect(complaints).toEqual([])
  })

  test.each([800, 1280, 1920])(
    'has the fault, the wrong read and the command on a first screen %d px wide, and does not cut off the read',
    async (width) => {
      await page.setViewportSize({ width, height: 800 })
      const boxOf = async (what: string) => (await page.locator(what).boundingBox())!
      await expect
        .poll(async () => {
          const frame = await boxOf('#verdict .evidence .scroll')
          const cross = await boxOf('#verdict .contradicts .cross')
          const name = await boxOf('#verdict .contradicts .bar-name')
          const right = frame.x + frame.width
          return [cross, name].every((box) => box.x + box.width <= right)
        }, pollOptions)
        .toBe(true)
      for (const what of ['.story .wrong', '.command', '.story :text("partition #1 on r1")'])
        expect(await isSeen(page.locator(what)), what).toBe(true)
      expect(await page.textContent('#verdict .contradicts .bar-name')).toBe('read without 218')
      await page.setViewportSize({ width: 1280, height: 800 })
    },
  )

  test('draws all charts, including the lost elements', async () => {
    expect(await page.locator('#charts h3').allTextContents()).toEqual([
      'Added elements and what became of them, by time of add',
      'Latency of each operation',
      'Latency quantiles',
      'Completions per second',
      'Availability',
      'Elements that the reads of each node returned',
    ])
    expect(await isSeen(page.locator('#fate-plot'))).toBe(true)
    expect(await texts('figure:has(#fate-plot) .legend li')).toEqual(['ok 218', 'lost 615'])
    await expect.poll(() => pixels('fate-plot', 'ok'), pollOptions).toBeGreaterThan(500)
    expect(await pixels('fate-plot', 'bad')).toBeGreaterThan(500)
    for (const chart of ['latency', 'quantiles', 'rate', 'availability']) await shown(chart)
    expect(await texts('#availability .band')).toEqual(['partition #1\nr1'])
  })

  test('lists a lost element first, with a button that selects its add', async () => {
    await openTab(page, 'Elements')
    const [first] = await texts('#fates tbody tr')
    expect(first).toMatch(/^218\t✕ lost\t#\d+\t8\.774 s\t8\.790 s\t\S+ s\t\S+ s$/)
    await page.click('#fates tbody tr:first-child button')
    await expect.poll(() => address().get('op'), pollOptions).toMatch(/^\d+$/)
  })

  test('shows node logs on the clock of the run, filtered by text and node', async () => {
    expect(await texts('#logs option')).toEqual(['all', 'r1', 'r2', 'r3', 's1', 's2', 's3'])
    expect(await page.textContent('#logs .log-mark.fault')).toContain('partition #1 on r1 begins')
    const lines = () => count('#logs .log-line')
    const all = await lines()
    await page.fill('#logs input[type=search]', '+sdown')
    await expect.poll(lines, pollOptions).toBeLessThan(all)
    const [said] = await texts('#logs .log-line')
    expect(said).toMatch(/^11\.\d{3} s\ns\d\n.*\+sdown/)
    await page.fill('#logs input[type=search]', '')
    await page.selectOption('#logs select', 'r2')
    await expect.poll(async () => new Set(await texts('#logs .log-node')), pollOptions).toEqual(new Set(['r2']))
    expect(complaints).toEqual([])
  })
})

describe('the report of a non-linearizable Redis run', () => {
  beforeAll(() => openRecorded('redis-replica-reads'))

  test('lists the satisfied and violated levels, with a proof for each violated one', async () => {
    expect(await texts('#verdict .claims dd')).toEqual([
      expect.stringContaining('linearizable'),
      expect.stringContaining('a read does not return a value that was overwritten'),
      'no level',
      'consistent-prefix, monotonic-reads, read-your-writes',
      expect.stringContaining('stale-read'),
    ])
    await openTab(page, 'Proof')
    expect(await texts('.levels article h3')).toHaveLength(3)
    expect(await count('.levels .session tr.marked')).toBeGreaterThan(2)
    expect(await count('.levels .drawing .edge')).toBeGreaterThan(1)
    expect(complaints).toEqual([])
  })

  test('shows the linearizable prefix with its states, and the operation that does not fit', async () => {
    const states = await texts('#partial tbody tr:not(.marked) td:nth-last-child(3)')
    expect(states.length).toBeGreaterThan(3)
    expect(states.every((state) => state !== '')).toBe(true)
    expect(await texts('#partial tr.marked td:nth-last-child(3)')).toEqual(['✕ does not fit'])
  })

  test('puts the longest valid order right after its own proof', async () => {
    const titles = await texts('#proof > article > h3')
    expect(titles.length).toBeGreaterThan(3)
    expect(titles.slice(0, 2)).toEqual(['stale-read', 'The longest valid order'])
  })

  test('tells a story with its wrong row, although the run has no logs and no messages', async () => {
    await openTab(page, 'Summary')
    expect(await isSeen(page.locator('.story .wrong:has-text("← wrong")'))).toBe(true)
  })

  test('has a legend whose shapes look like those of the drawing', async () => {
    const readLook = (selector: string) =>
      page
        .locator(`#verdict ${selector}`)
        .first()
        .evaluate((shape) => [shape.tagName, getComputedStyle(shape).fill, getComputedStyle(shape).stroke])
    expect(await readLook('.drawing-legend li:text-is("ok") svg > *')).toEqual(
      await readLook('.drawing .bar-group:not(.contradicts) .bar.ok'),
    )
    expect(await readLook('.drawing-legend li:has-text("contradicts") svg > *')).toEqual(
      await readLook('.drawing .cross'),
    )
  })

  test('supports the keyboard: Enter on a bar selects its operation and + zooms a chart', async () => {
    await openTab(page, 'Summary')
    await page.keyboard.press('Tab')
    await page.focus('#verdict .bar-group')
    await page.keyboard.press('Enter')
    await expect.poll(() => address().get('op'), pollOptions).toMatch(/^\d+$/)
    const outline = await page.evaluate(`getComputedStyle(document.activeElement).outlineStyle`)
    expect(outline).not.toBe('none')
    const from = Number(address().get('from'))
    await page.focus('#rate')
    await page.keyboard.press('+')
    await expect.poll(() => Number(address().get('from')), pollOptions).toBeGreaterThan(from)
  })
})

test('the report of a valid etcd run has no proof, and groups its errors', async () => {
  await openRecorded('etcd')
  expect(await page.textContent('.badge')).toBe('VALID')
  expect(await texts('#verdict .claims dt')).toEqual(['Promised', 'Keeps', 'Found'])
  expect(await texts('[role=tab]')).not.toContain('Proof')
  await openTab(page, 'Errors')
  await page.locator('#errors button', { hasText: 'Show all' }).first().click()
  await expect.poll(() => address().get('outcome'), pollOptions).toMatch(/^(fail|info)$/)
  expect(await texts('#errors tbody tr')).toHaveLength(4)
  expect(complaints).toEqual([])
})

test('a transaction cycle is drawn as a graph, with a reason for each edge', async () => {
  const history = createHistoryBuilders('list-append').concurrent('ax1ry1', 'ax2ay1', 'rx12ry1')
  const found = createListAppendChecker('serializable')(history, unlimited)
  const { run } = sampleRun('set')
  await open({ run, history, verdict: makeVerdictRecord('x', { 'list-append': found }) })
  expect(await page.locator('.graph .edge-name').allTextContents()).toEqual(['wr', 'ww'])
  expect(await page.locator('.graph .node text').allTextContents()).toEqual([
    'T1: append x 2 · append y 1',
    'T2: append x 1 · r y [1]',
  ])
  expect(await texts('.cycle > figcaption > .reasons-list li')).toEqual([
    "T1 → T2 (wr) T2's read of y = [1] saw T1's append of 1",
    "T2 → T1 (ww) T1 appended 2 to x behind T2's append of 1, as [1 2] shows",
  ])
  expect(await texts('#verdict .claims dd')).toEqual(
    expect.arrayContaining(['strong-read-uncommitted', 'read-committed']),
  )
  await page.locator('.graph .node').nth(1).click()
  await expect.poll(() => address().get('op'), pollOptions).toBe('0')
  expect(complaints).toEqual([])
})

test('a history without timestamps gets no times in any panel', async () => {
  const history = History.from([
    { process: 0, type: 'invoke', f: 'add', value: 1 },
    { process: 0, type: 'ok', f: 'add', value: 1 },
    { process: 0, type: 'invoke', f: 'add', value: 2 },
    { process: 0, type: 'fail', f: 'add', value: 2, error: 'refused' },
    { process: 1, type: 'invoke', f: 'read', value: null },
    { process: 1, type: 'ok', f: 'read', value: [] },
  ])
  const verdict = makeVerdictRecord('x', { set: setChecker(history, unlimited) })
  await open({ run: undefined, verdict, history })
  await openTab(page, 'Proof')
  await page.locator('#proof button.operation').first().click()
  await page.waitForSelector('#details dl')
  for (const tab of await texts('[role=tab]')) {
    await openTab(page, tab)
    expect(await page.innerText('#page')).not.toMatch(/0\.0|\d m?s\b|per second|AckS/)
  }
  expect(complaints).toEqual([])
})

test('hostile responses and log lines are rendered as text in every panel', async () => {
  const nasty = '</script><img src=x onerror="document.title=1"><b>\u202e\u0000שלום 😀'
  const call = (process: number, at: number, f: string, value: unknown, error?: string) => {
    const common = { process, f, key: nasty, node: nasty }
    return [
      { ...common, type: 'invoke' as const, value: f === 'read' ? null : value, time: at * 1e9 },
      error === undefined
        ? { ...common, type: 'ok' as const, value, time: at * 1e9 + 1e6 }
        : { ...common, type: 'fail' as const, value, error, time: at * 1e9 + 1e6 },
    ]
  }
  const history = History.from([
    ...call(0, 1, 'add', nasty),
    ...call(1, 2, 'add', 'x'.repeat(1_000_000)),
    ...call(2, 3, 'add', nasty, nasty.repeat(1000)),
    ...call(3, 4, 'read', [nasty]),
    ...call(4, 5, 'read', []),
  ])
  const index = [...history.operations()].map(({ invoke }) => invoke.index)
  const { run } = sampleRun('set')
  const edge = (from: number, to: number) => ({ from, to, relation: nasty, why: nasty })
  const verdict = {
    ...makeVerdictRecord('x', { set: setChecker(history, unlimited) }),
    notes: [nasty],
  }
  const anomaly = {
    type: nasty,
    summary: nasty,
    checker: nasty,
    ops: index,
    elements: [nasty, nasty],
    edges: [edge(index[0]!, index[3]!), edge(index[3]!, index[0]!)],
  }
  const anomalies = [anomaly, { ...anomaly, edges: [edge(index[0]!, index[3]!)] }]
  const logs = [
    {
      unreadBytes: 0,
      ...logExcerpt(nasty, `1.5 ${nasty}\n`.repeat(3), { origin: '', spans: [], linesMax: 9 }),
    },
  ]
  const odd = { ...run, id: nasty, command: nasty, environment: { [nasty]: nasty } }
  await open({
    run: odd,
    history,
    logs,
    verdict: {
      ...verdict,
      outcome: 'violation',
      anomalies,
      reasons: [{ code: 'infrastructure', message: nasty }],
    },
  })
  await expect.poll(() => texts('#logs .log-line'), pollOptions).toHaveLength(3)
  for (const tab of await texts('[role=tab]')) await openTab(page, tab)
  await expect.poll(() => texts('#errors tbody tr'), pollOptions).toHaveLength(1)
  expect(await count('#fates tbody tr')).toBeGreaterThan(1)
  for (const panel of ['verdict', 'proof', 'logs', 'errors', 'fates', 'facts'])
    expect(await page.textContent(`#${panel}`)).toContain('<img src=x onerror=')
  expect(await count('img, b')).toBe(0)
  expect(await page.title()).not.toBe('1')
  expect(complaints).toEqual([])
})

describe('a run without a verdict', () => {
  const { run, verdict, history } = sampleRun('register')
  const order = (): Promise<string[]> => texts('#verdict h2')

  test('shows the reason and then advice if the result is unknown', async () => {
    const late = conclusionFromReason('out-of-time', 'out of time: the limit is 60 s')
    await open({ run, history, verdict: { ...verdict, valid: 'unknown', ...late } })
    expect(await page.textContent('.badge')).toBe('UNKNOWN')
    expect(await order()).toEqual(['Why there is no verdict', 'What to do'])
    expect(await page.textContent('.advice')).toContain('--check-timeout 10m')
    expect(complaints).toEqual([])
  })

  test('is labelled PROVES NOTHING if its fault had no effect', async () => {
    const reason = 'the fault partition #1 had no effect: 0 of 4 links were cut'
    await open({
      run,
      history,
      verdict: {
        ...verdict,
        valid: 'unknown',
        ...conclusionFromReason('fault-without-effect', reason),
      },
    })
    expect(await page.textContent('.badge')).toBe('PROVES NOTHING')
    expect(await order()).toEqual(['What to do'])
    expect(await page.textContent('h1')).toContain(reason)
    expect(await page.textContent('.advice')).toContain('schism doctor')
  })

  test('shows the problems and then the last log lines if the harness failed', async () => {
    const problems = ['n2 was not ready within 60 s', 'the engine did not answer']
    const lines = [{ node: 'n2', number: 1, at: 3e9, text: 'panic: <b>no</b> space left', trouble: true }] as const
    const logs = [{ node: 'n2', total: 1, unreadBytes: 0, lines }]
    await open({
      run,
      history,
      logs,
      verdict: {
        ...verdict,
        ...deriveConclusion(problems.map((message) => ({ code: 'not-ready', message }))),
      },
    })
    expect(await page.textContent('.badge')).toBe('INFRASTRUCTURE FAILURE')
    expect(await order()).toEqual(['Harness problems', 'Last lines of the nodes', 'What to do'])
    expect(await texts('.reasons:first-of-type li')).toEqual(problems)
    expect(await page.textContent('#verdict .log')).toContain('panic: <b>no</b> space left')
    expect(complaints).toEqual([])
  })
})
