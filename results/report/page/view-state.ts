/**
 * The state that all panes share: the time window, the selection, the filter and the value of each control. It is
 * mirrored in the URL fragment, so a link reproduces the sender's view.
 */

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import {
  type Address,
  type ChoiceName,
  type Filter,
  readAddress,
  type Selection,
  type Window,
  writeAddress,
} from './address.ts'

export type { Filter, Selection, Window }

export interface ViewState extends Address {
  readonly window: Window
  /** When the selection begins and ends. Undefined if there is none, or if the report does not have it (yet). */
  readonly span: Window | undefined
  /** Counts the changes that the browser's Back undoes one by one. Moving the window and typing do not count. */
  readonly steps: number
}

/** Finds when an operation or a fault begins and ends. */
export type Locate = (selection: Selection) => Window | undefined

/** The minimum window length. Clocks are not precise enough for further zooming to help. */
const SHORTEST_NS = 100
/** The window that shows a selection is at most this many times as long, so that the selection is visible. */
const CLOSE = 50

export class View {
  private current: ViewState
  /** The time range of the whole run. */
  readonly whole: Window
  /** The window of an address that names none. */
  private readonly opening: Window
  private readonly listeners = new Set<() => void>()
  private locate: Locate = () => undefined
  /** Whether the window still has to move to the selection, once that is located. */
  private isSeeking = false

  /** Restores the view from a URL fragment such as `#op=12&from=1.5`, if one is given. `shortest` limits the zoom. */
  constructor(
    { from, to }: Window,
    address = '',
    private readonly shortest = SHORTEST_NS,
    opening?: Window,
  ) {
    this.whole = { from, to: Math.max(to, from + shortest) }
    this.current = { ...readAddress(''), window: this.whole, span: undefined, steps: 0 }
    this.opening = this.fit(opening ?? this.whole)
    this.follow(address)
  }

  get state(): ViewState {
    return this.current
  }

  get showsAll(): boolean {
    const { from, to } = this.current.window
    return from <= this.whole.from && to >= this.whole.to
  }

  /** Sets the window, shifted and clamped to fit the run. */
  setWindow(window: Window): void {
    this.isSeeking = false
    this.set({ window: this.fit(window) })
  }

  /**
   * Multiplies the window's length by `factor`. The time `around` keeps its position on screen. Without one, the
   * selection moves to the middle if it is in the window.
   */
  zoom(factor: number, around?: number): void {
    const { window, span = window } = this.current
    const { from, to } = window
    if (around !== undefined) {
      this.setWindow({ from: around - (around - from) * factor, to: around + (to - around) * factor })
      return
    }
    const shown = { from: Math.max(from, span.from), to: Math.min(to, span.to) }
    this.setWindow(centre(shown.from <= shown.to ? shown : window, (to - from) * factor))
  }

  /** Pans by a fraction of the window's length; negative values pan left. */
  pan(part: number): void {
    const { from, to } = this.current.window
    const by = (to - from) * part
    this.setWindow({ from: from + by, to: to + by })
  }

  /** Selects something and leaves the window alone, for a click on the time axis itself. `{}` selects nothing. */
  select(selection: Selection): void {
    this.isSeeking = false
    this.set({ selection, span: this.spanOf(selection), steps: this.current.steps + 1 })
  }

  /**
   * Selects something, and moves the window if it is outside or too short to be seen.
   * @param isStep false for a key that can be held down, which would flood the browser's history
   */
  show(selection: Selection, isStep = true): void {
    this.isSeeking = true
    this.set({ ...this.seek(selection, this.current.window), steps: this.current.steps + Number(isStep) })
  }

  /** Sets how selections are located. That changes once, when the operations have been read. */
  locateWith(locate: Locate): void {
    this.locate = locate
    this.set(this.seek(this.current.selection, this.current.window))
  }

  /** Replaces the filter. */
  setFilter(filter: Filter, isStep = true): void {
    this.set({ filter, steps: this.current.steps + Number(isStep) })
  }

  /** Sets a control. The empty string is its default. */
  choose(name: ChoiceName, value: string, isStep = true): void {
    const { [name]: _, ...others } = this.current.choices
    const choices = value === '' ? others : { ...others, [name]: value }
    this.set({ choices, steps: this.current.steps + Number(isStep) })
  }

  /** Applies the state in a URL fragment. If that has a selection and no window, the window moves to the selection. */
  follow(address: string): void {
    const { window, selection, ...rest } = readAddress(address)
    this.isSeeking = Object.keys(window).length === 0
    this.set({
      ...rest,
      ...this.seek(selection, this.isSeeking ? this.opening : this.fit({ ...this.whole, ...window })),
    })
  }

  /** The URL fragment for the current state. Empty for the default view. */
  get address(): string {
    const hasSelection = Object.keys(this.current.selection).length > 0
    const { from, to } = this.current.window
    const needsWindow = hasSelection ? !this.isSeeking : from !== this.opening.from || to !== this.opening.to
    return writeAddress(needsWindow ? this.current : { ...this.current, window: {} })
  }

  /** Calls back after every change until the returned function is called. */
  subscribe(listener: () => void): () => void {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  /** Like `subscribe`, but debounced, for work that is too slow to run on every frame of a pan. */
  subscribeSettled(listener: () => void, settledMs = 90): () => void {
    let timer: ReturnType<typeof setTimeout> | undefined
    const leave = this.subscribe(() => {
      clearTimeout(timer)
      timer = setTimeout(listener, settledMs)
    })
    return () => {
      clearTimeout(timer)
      leave()
    }
  }

  private fit({ from, to }: Window): Window {
    const { whole } = this
    const length = Math.min(whole.to - whole.from, Math.max(this.shortest, to - from))
    const start = Math.min(Math.max(whole.from, from), whole.to - length)
    return Number.isFinite(start + length) ? { from: start, to: start + length } : this.current.window
  }

  private spanOf(selection: Selection): Window | undefined {
    const { at } = selection
    return at === undefined ? this.locate(selection) : { from: at, to: at }
  }

  /** Locates a selection, and moves the window there if it still has to. */
  private seek(selection: Selection, window: Window): Pick<ViewState, 'selection' | 'span' | 'window'> {
    const span = this.spanOf(selection)
    if (span === undefined || !this.isSeeking) return { selection, span, window }
    this.isSeeking = false
    const [length, shown] = [span.to - span.from, window.to - window.from]
    const wanted = length === 0 ? shown : Math.min(shown, length * CLOSE)
    const isVisible = window.from <= span.from && span.to <= window.to && wanted === shown
    return { selection, span, window: isVisible ? window : this.fit(centre(span, Math.max(wanted, 1.4 * length))) }
  }

  private set(change: Partial<ViewState>): void {
    this.current = { ...this.current, ...change }
    for (const listener of this.listeners) listener()
  }
}

/** Returns the window of this length that has the same middle. */
const centre = ({ from, to }: Window, length: number): Window => ({
  from: (from + to - length) / 2,
  to: (from + to + length) / 2,
})

/** Selects part of the view's state, and re-renders the component when that part changes (by `Object.is`). */
export const useView = <T>(view: View, select: (state: ViewState) => T): T => {
  const [, redraw] = useState<object>()
  const part = select(view.state)
  const rendered = useRef({ select, part })
  rendered.current = { select, part }
  useLayoutEffect(() => {
    const check = () => {
      if (!Object.is(rendered.current.select(view.state), rendered.current.part)) redraw({})
    }
    check()
    return view.subscribe(check)
  }, [view])
  return part
}

/** Like `useState`, for a control whose value belongs in the address. */
export const useChoice = (view: View, name: ChoiceName): readonly [string, (value: string) => void] => [
  useView(view, ({ choices }) => choices[name] ?? ''),
  (value) => view.choose(name, value, !name.endsWith('query')),
]

/** Whether this operation, fault or moment is the selected one. */
export const useIsSelected = (view: View, { op, fault, at }: Selection): boolean =>
  useView(view, ({ selection }) => selection.op === op && selection.fault === fault && selection.at === at)

/** The window, updated when it has stopped moving. */
export const useSettledWindow = (view: View): Window => {
  const [settled, setSettled] = useState(view.state.window)
  useEffect(() => {
    const settle = () => setSettled(view.state.window)
    settle()
    return view.subscribeSettled(settle)
  }, [view])
  return settled
}
