/** What a reader sees of the charts: the values under the pointer, and labels that can be read at any size. */
import type { Page } from 'playwright-core'
import { beforeAll, expect, test } from 'vitest'
import { unlimited } from '../../../../checkers/core/checker.ts'
import { type EventInput, History } from '../../../../checkers/core/history/history.ts'
import { setChecker } from '../../../../checkers/data-types/set/index.ts'
import { makeVerdictRecord } from '../../../../harness/judge/record.ts'
import { htmlReport } from '../../render/html.ts'
import { setUpReportBrowser } from '../../testing/browser.ts'
import { pollOptions } from '../../testing/chromium.ts'

const open = setUpReportBrowser()
let page: Page
let complaints: readonly string[]

const nemesis = (atS: number, type: 'invoke' | 'ok' | 'info', f: string, value: unknown): EventInput => ({
  time: Math.round(atS * 1e9),
  process: 'nemesis',
  type,
  f,
  value,
})

const fault = (episode: number, f: string, fromS: number, toS: number): EventInput[] => [
  nemesis(fromS, 'invoke', f, { phase: 'inject', episode }),
  nemesis(fromS, 'ok', f, { phase: 'injected', episode, targets: ['replica-1', 'replica-2'] }),
  nemesis(toS, 'invoke', f, { phase: 'heal', episode }),
  nemesis(toS, 'ok', f, { phase: 'healed', episode }),
]

const call = (process: number, atS: number, ms: number, f: string, value: unknown, error?: string): EventInput[] => {
  const common = { process, f, node: `n${process}`, time: Math.round(atS * 1e9) }
  return [
    { ...common, type: 'invoke', value: f === 'read' ? null : value },
    { ...common, time: common.time + ms * 1e6, value, ...(error ? { type: 'fail', error } : { type: 'ok' }) },
  ]
}

const range = (length: number): number[] => [...Array(length).keys()]

/**
 * For 100 s, ten adds a second take 4 ms each. They fail during a partition from 40 to 60 s. Faults crowd the start.
 */
const makeHistory = (): History => {
  const isCut = (nth: number): boolean => nth >= 400 && nth < 600
  const added = range(1000).filter((nth) => !isCut(nth))
  const events = [
    ...range(1000).flatMap((nth) => call(0, nth / 10, 4, 'add', nth, isCut(nth) ? 'refused' : undefined)),
    ...call(1, 80, 9000, 'read', added.slice(0, 610)),
    ...call(2, 0.05, 1, 'read', [0]),
    ...call(2, 99.95, 1, 'read', added),
    ...range(12).flatMap((nth) => fault(nth, 'clock-jump', 2 + 2 * nth, 3 + 2 * nth)),
    ...fault(12, 'partition', 40, 60),
    ...fault(13, 'pause', 41, 45),
    ...fault(14, 'kill', 98, 99),
    ...range(15).map((nth) => nemesis(7 * nth, 'info', 'observe', { kind: 'primaries', primaries: [`n${nth % 3}`] })),
    ...[0, 1, -86_400_000, 0].map((ms, nth) =>
      nemesis(33 * nth, 'info', 'observe', { kind: 'clock', offsets: { n1: ms && 1250, n2: ms } }),
    ),
    nemesis(100, 'info', 'observe', { kind: 'phase', phase: 'end' }),
  ]
  return History.from(events.toSorted((a, b) => a.time! - b.time!))
}

const history = makeHistory()
const CHARTS = ['latency', 'quantiles', 'rate', 'availability', 'fate-plot', 'convergence', 'clocks']

/** Notes the box of each text on a canvas until the canvas is cleared, because the labels of axes are no elements. */
const RECORD_TEXTS = `{
  const { fillText, clearRect } = CanvasRenderingContext2D.prototype
  Object.assign(CanvasRenderingContext2D.prototype, {
    clearRect(...given) {
      this.canvas.texts = []
      clearRect.apply(this, given)
    },
    fillText(text, x, y) {
      const size = this.measureText(text)
      const [left, right] = [x - size.actualBoundingBoxLeft, x + size.actualBoundingBoxRight]
      const [top, bottom] = [y - size.actualBoundingBoxAscent, y + size.actualBoundingBoxDescent]
      this.canvas.texts?.push({ text, left, right, top, bottom, isTime: this.textAlign === 'center' })
      fillText.call(this, text, x, y)
    },
  })
}`

beforeAll(async () => {
  const verdict = makeVerdictRecord('x', { set: setChecker(history, unlimited) })
  ;({ page, complaints } = await open(await htmlReport({ run: undefined, verdict, history })))
  await page.addInitScript(RECORD_TEXTS)
  await page.reload()
})

/** Moves the pointer to a time of the whole run, and returns the lines of the box that appears. */
const pointAt = async (chart: string, atS: number, fromTop = 0.5): Promise<string[]> => {
  const plot = page.locator(`#${chart} .u-over`)
  await plot.scrollIntoViewIfNeeded()
  const { x, y, width, height } = (await plot.boundingBox())!
  await page.mouse.move(x + (width * atS) / 100, y + height * fromTop, { steps: 2 })
  return (await page.getByRole('tooltip').allInnerTexts()).flatMap((text) => text.split('\n'))
}

test.each([
  ['rate', 30.5, ['30 to 31 s', 'ok', '10', 'fail', '0', 'info', '0']],
  ['rate', 52.5, ['52 to 53 s', 'ok', '0', 'fail', '10', 'info', '0', 'partition #13 on replica-1, replica-2']],
  ['availability', 52.5, ['52 to 53 s', 'on time', '0 %', 'partition #13 on replica-1, replica-2']],
  ['availability', 75.5, ['75 to 76 s', 'on time', '100 %']],
  ['quantiles', 80.5, ['80 to 81 s', 'p50', '4.00 ms', 'p95', '9.00 s', 'p99', '9.00 s', 'max', '9.00 s']],
  ['quantiles', 52.5, expect.arrayContaining(['p50', 'no data'])],
  ['fate-plot', 30.25, ['30.0 to 30.5 s', 'ok', '5']],
  ['convergence', 95, ['as of 89.000 s', 'n1', '610', 'n2', '1']],
  ['clocks', 70, ['as of 66.000 s', 'n1', '+1.25 s', 'n2', '−1 d', 'leader changed n0 → n1 at 70.0 s']],
])('the chart %s shows its values under the pointer at %d s', async (chart, atS, lines) => {
  await expect.poll(() => pointAt(chart, atS)).toEqual(lines)
})

test('the latency chart names the operation under the pointer, until the pointer leaves', async () => {
  const slow = [...history].find(({ process }) => process === 1)!
  await expect
    .poll(() => pointAt('latency', 80, 0.07))
    .toEqual(['invoked at 80.000 s', `#${slow.index} read: ok`, '9.00 s'])
  await page.mouse.move(0, 0)
  await expect.poll(() => page.getByRole('tooltip').count()).toBe(0)
})

test('the latency chart draws each outcome in its colour, at its time and its latency', async () => {
  await page.locator('#latency').scrollIntoViewIfNeeded()
  // Returns the colours in a column of the plot, from the top down to a part of its height.
  const readColours = (atS: number, part: number) =>
    page.evaluate<string[]>(`{
      const [canvas, over] = ['canvas', '.u-over'].map((name) => document.querySelector('#latency ' + name))
      const { offsetLeft, offsetTop, offsetWidth, offsetHeight } = over
      const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext('2d')
      copy.drawImage(canvas, 0, 0)
      const { data } = copy.getImageData(offsetLeft + offsetWidth * ${atS / 100}, offsetTop, 1, offsetHeight * ${part})
      Array.from({ length: data.length / 4 }, (_, y) => data.subarray(4 * y, 4 * y + 4).join())
    }`)
  const [ok, fail] = ['47,111,178,255', '176,53,122,255']
  await expect.poll(() => readColours(80, 0.15), pollOptions).toContain(ok)
  expect(await readColours(70, 0.5)).not.toContain(ok)
  expect(await readColours(70, 1)).toContain(ok)
  expect(await readColours(50, 1)).toContain(fail)
  expect(await readColours(50, 1)).not.toContain(ok)
})

interface Label extends Record<'left' | 'right' | 'top' | 'bottom', number> {
  readonly text: string
  /** Undefined for the label of a fault or a leader change. */
  readonly isTime?: boolean
}

/** Returns a chart's labels, and those that cannot be read: they overlap, repeat a tick, or leave the chart. */
const readLabels = async (chart: string): Promise<{ labels: Label[]; flaws: string[] }> => {
  await page.locator(`#${chart}`).scrollIntoViewIfNeeded()
  const { width, height, labels } = await page.evaluate<{ width: number; height: number; labels: Label[] }>(`{
    const { x, y, width, height } = document.querySelector('#${chart}').getBoundingClientRect()
    const elements = [...document.querySelectorAll('#${chart} bdi')].filter((one) => one.checkVisibility())
    const boxes = elements.map((one) => {
      const { left, right, top, bottom } = one.getBoundingClientRect()
      return { text: one.textContent, left: left - x, right: right - x, top: top - y, bottom: bottom - y }
    })
    ;({ width, height, labels: [...(document.querySelector('#${chart} canvas').texts ?? []), ...boxes] })
  }`)
  const collide = (a: Label, b: Label): boolean =>
    (a.left + 1 < b.right && b.left + 1 < a.right && a.top < b.bottom && b.top < a.bottom) ||
    (a.isTime !== undefined && a.isTime === b.isTime && a.text === b.text)
  const flaws = labels.flatMap((one, at) => [
    ...(one.left < 0 || one.top < 0 || one.right > width || one.bottom > height ? [`${one.text} is cut off`] : []),
    ...labels
      .slice(at + 1)
      .flatMap((other) => (collide(one, other) ? [`${one.text} collides with ${other.text}`] : [])),
  ])
  for (const isTime of [true, false])
    if (labels.filter((one) => one.isTime === isTime).length < 2) flaws.push('an axis has fewer than two labels')
  return { labels, flaws }
}

const resize = async (width: number, chartHeight: number): Promise<void> => {
  await page.setViewportSize({ width, height: 800 })
  for (const chart of CHARTS) {
    await page
      .locator(`#${chart}`)
      .evaluate(({ style }, px) => Object.assign(style, { flex: 'none', height: `${px}px` }), chartHeight)
    const sizes = [`#${chart}`, `#${chart} canvas`].map((what) => page.locator(what))
    await expect
      .poll(
        async () => new Set(await Promise.all(sizes.map(async (one) => JSON.stringify(await one.boundingBox())))).size,
      )
      .toBe(1)
  }
}

test.each([
  [1280, 170],
  [400, 170],
  [400, 90],
])('no label covers another or is cut off at a width of %d px and a height of %d px', async (width, height) => {
  await resize(width, height)
  for (const chart of CHARTS) {
    await expect.poll(async () => (await readLabels(chart)).flaws, { message: chart }).toEqual([])
    expect((await readLabels(chart)).labels.map(({ text }) => text)).toContain('clock-jump #1')
  }
})

test('the values stay inside a narrow window', async () => {
  await resize(400, 90)
  for (const atS of [1, 43, 99]) {
    await expect.poll(() => pointAt('quantiles', atS)).toContain('p50')
    const { x, y, width, height } = (await page.getByRole('tooltip').boundingBox())!
    expect(Math.min(x, y, 400 - x - width, 800 - y - height)).toBeGreaterThanOrEqual(0)
  }
})

test('deep inside a fault, a narrow chart still names it, and its long times do not overlap', async () => {
  await resize(400, 90)
  await page.focus('#rate')
  for (let times = 0; times < 16; times++) await page.keyboard.press('+')
  const texts = async (): Promise<string[]> => (await readLabels('rate')).labels.map(({ text }) => text)
  await expect.poll(texts).toEqual(expect.arrayContaining(['partition #13', '50.0000 s']))
  await expect.poll(async () => (await readLabels('rate')).flaws).toEqual([])
  expect(complaints).toEqual([])
})
