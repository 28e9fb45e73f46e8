import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Selection, View } from './view-state.ts'

const END = 60e9
const RUN = { from: 0, to: END }

test('a view never starts before the run, whatever the URL asks for', () => {
  const view = new View({ from: 20e9, to: 60e9 }, '#to=30')
  expect(view.state.window).toEqual({ from: 20e9, to: 30e9 })
  view.setWindow({ from: 0, to: 60e9 })
  expect([view.state.window, view.showsAll, view.address]).toEqual([view.whole, true, ''])
  view.setWindow({ from: 5e9, to: 15e9 })
  expect(view.state.window).toEqual({ from: 20e9, to: 30e9 })
})

describe('a view', () => {
  test('never leaves the run, however it is moved', async () => {
    const number = fc.oneof(fc.double(), fc.double({ min: -1e11, max: 1e11, noNaN: true }))
    const moves = fc.oneof(
      fc.record({ from: number, to: number }).map((window) => (view: View) => view.setWindow(window)),
      number.map((part) => (view: View) => view.pan(part)),
      fc.tuple(number, number).map(
        ([factor, around]) =>
          (view: View) =>
            view.zoom(factor, around),
      ),
    )
    await fc.assert(
      fc.property(fc.array(moves), (all) => {
        const view = new View(RUN)
        for (const move of all) {
          move(view)
          const { from, to } = view.state.window
          expect(from).toBeGreaterThanOrEqual(0)
          expect(to).toBeLessThanOrEqual(END * 1.000001)
          expect(to).toBeGreaterThan(from)
        }
      }),
    )
  })

  test('round-trips through its URL fragment', async () => {
    const texts = fc.string({ minLength: 1 })
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.record({ op: fc.nat() }),
          fc.record({ fault: texts }),
          fc.record({ at: fc.integer({ min: 0, max: END }) }),
        ),
        fc.string(),
        fc.integer({ min: 0, max: END - 2e9 }),
        fc.record(
          { key: fc.string(), query: texts, process: fc.integer(), f: texts, node: texts },
          { requiredKeys: [] },
        ),
        (selection, text, from, filter) => {
          const view = new View(RUN)
          view.select(selection)
          view.choose('log-query', text)
          view.setWindow({ from, to: from + 1e9 })
          view.setFilter(filter)
          const again = new View(RUN, `#${view.address}`)
          expect(again.state.selection).toEqual(selection)
          expect(again.state.choices['log-query'] ?? '').toBe(text)
          expect(again.state.filter).toEqual(filter)
          expect(again.state.window.from).toBeCloseTo(from, 0)
          expect(again.address).toBe(view.address)
        },
      ),
    )
  })

  test('ignores the invalid fields of a URL fragment', () => {
    const view = new View(RUN, '#op=12&from=1.5&to=x&outcome=maybe&process=&more=1')
    expect(view.address).toBe('from=1.5&op=12&to=60')
    expect(new View(RUN, '#%E0%A4%A').state.selection).toEqual({})
    expect(new View(RUN, '#op=abc&from=-5&to=1e9').state.window).toEqual({ from: 0, to: END })
    expect(new View({ from: 0, to: 0 }, '#from=1').state.window.to).toBeGreaterThan(0)
  })

  /** Operation n takes 10 ms from second n on. */
  const locate = ({ op }: Selection) => (op === undefined ? undefined : { from: op * 1e9, to: op * 1e9 + 1e7 })

  test('zooms to the operation of a link that has no window, as soon as it is located', () => {
    const view = new View(RUN, '#op=7')
    expect([view.showsAll, view.address]).toEqual([true, 'op=7'])
    view.locateWith(locate)
    expect(view.address).toBe('from=6.755&op=7&to=7.255')
  })

  test('keeps the whole run in view after a reload, if it was so with a selection', () => {
    const view = new View(RUN)
    view.locateWith(locate)
    view.select({ op: 7 })
    const again = new View(RUN, view.address)
    again.locateWith(locate)
    expect([again.showsAll, again.state.selection]).toEqual([true, { op: 7 }])
  })

  test('zooms around the selection, unless the reader has moved away from it', () => {
    const view = new View(RUN, '#at=50&from=0&to=60')
    for (let times = 0; times < 3; times++) view.zoom(1 / 2)
    expect(view.state.window).toEqual({ from: 46.25e9, to: 53.75e9 })
    view.setWindow({ from: 10e9, to: 20e9 })
    view.zoom(1 / 2)
    expect(view.state.window).toEqual({ from: 12.5e9, to: 17.5e9 })
  })

  test('notifies a listener until it unsubscribes', () => {
    const view = new View(RUN)
    let heard = 0
    const leave = view.subscribe(() => heard++)
    view.select({ op: 1 })
    leave()
    view.select({ op: 2 })
    expect(heard).toBe(1)
  })
})

test('a view opens at the operations after a slow start, and an earlier moment and the whole run have addresses', () => {
  const [axis, opening] = [
    { from: 0, to: 200e9 },
    { from: 180e9, to: 200e9 },
  ]
  const openAt = (address: string) => new View(axis, address, undefined, opening)
  const view = openAt('')
  expect([view.state.window, view.address]).toEqual([opening, ''])
  view.setWindow(view.whole)
  expect(openAt(view.address).state.window).toEqual(axis)
  expect(openAt('#at=50').state.window).toEqual({ from: 40e9, to: 60e9 })
})
