import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { View } from './view-state.ts'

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
        fc.integer({ min: 0 }),
        fc.integer({ min: 0, max: END - 2e9 }),
        fc.record(
          { key: fc.string(), query: texts, process: fc.integer(), f: texts, node: texts },
          { requiredKeys: [] },
        ),
        (op, from, filter) => {
          const view = new View(RUN)
          view.select(op)
          view.setWindow({ from, to: from + 1e9 })
          view.setFilter(filter)
          const again = new View(RUN, `#${view.address}`)
          expect(again.state.op).toBe(op)
          expect(again.state.filter).toEqual(filter)
          expect(again.state.window.from).toBeCloseTo(from, 0)
          expect(again.address).toBe(view.address)
        },
      ),
    )
  })

  test('ignores the invalid fields of a URL fragment', () => {
    const view = new View(RUN, '#op=12&from=1.5&to=x&outcome=maybe&process=&more=1')
    expect(view.state).toEqual({ op: 12, filter: {}, window: { from: 1.5e9, to: END } })
    expect(new View(RUN, '#%E0%A4%A').state.op).toBe(undefined)
    expect(new View(RUN, '#op=abc&from=-5&to=1e9').state.window).toEqual({ from: 0, to: END })
    expect(new View({ from: 0, to: 0 }, '#from=1').state.window.to).toBeGreaterThan(0)
  })

  test('notifies a listener until it unsubscribes', () => {
    const view = new View(RUN)
    let heard = 0
    const leave = view.subscribe(() => heard++)
    view.select(1)
    leave()
    view.select(2)
    expect(heard).toBe(1)
  })
})
