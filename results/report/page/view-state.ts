/**
 * The state that all panels share: the time window, the selected operation and the filter. It is mirrored in the URL
 * fragment, so a link reproduces the sender's view.
 */

import { useEffect, useState } from 'preact/hooks'
import { omitUndefined } from '../../defined.ts'

/** A time range, in ns since the run began. */
export interface Window {
  readonly from: number
  readonly to: number
}

/** Selects the operations to show. An absent field matches everything. */
export interface Filter {
  /** The key as displayed. */
  readonly key?: string
  readonly process?: number
  readonly node?: string
  readonly f?: string
  readonly outcome?: 'ok' | 'fail' | 'info'
  /** Text to search for in values, keys and errors. */
  readonly query?: string
}

export interface ViewState {
  readonly window: Window
  /** The `index` of the selected operation's invocation. */
  readonly op: number | undefined
  readonly filter: Filter
}

/** The minimum window length. Clocks are not precise enough for further zooming to help. */
const SHORTEST_NS = 100

export class View {
  private current: ViewState
  /** The time range of the whole run. */
  readonly whole: Window
  private readonly listeners = new Set<() => void>()

  /** Restores the view from a URL fragment such as `#op=12&from=1.5`, if one is given. `shortest` limits the zoom. */
  constructor(
    { from, to }: Window,
    address = '',
    private readonly shortest = SHORTEST_NS,
  ) {
    this.whole = { from, to: Math.max(to, from + shortest) }
    this.current = { ...readAddress(address), window: this.whole }
    this.setWindow({ ...this.whole, ...readWindow(address) })
  }

  get state(): ViewState {
    return this.current
  }

  get showsAll(): boolean {
    const { from, to } = this.current.window
    return from <= this.whole.from && to >= this.whole.to
  }

  /** Sets the window, shifted and clamped to fit the run. */
  setWindow({ from, to }: Window): void {
    const { whole } = this
    const span = Math.min(whole.to - whole.from, Math.max(this.shortest, to - from))
    const start = Math.min(Math.max(whole.from, from), whole.to - span)
    if (Number.isFinite(start + span)) this.set({ window: { from: start, to: start + span } })
  }

  /**
   * Multiplies the window's length by `factor`. The time `around` (by default the middle) keeps its position on screen.
   */
  zoom(factor: number, around?: number): void {
    const { from, to } = this.current.window
    const still = around ?? (from + to) / 2
    this.setWindow({ from: still - (still - from) * factor, to: still + (to - still) * factor })
  }

  /** Pans by a fraction of the window's length; negative values pan left. */
  pan(part: number): void {
    const { from, to } = this.current.window
    const by = (to - from) * part
    this.setWindow({ from: from + by, to: to + by })
  }

  /** Selects an operation by the `index` of its invocation, or none. */
  select(op: number | undefined): void {
    this.set({ op })
  }

  /** Replaces the filter. */
  setFilter(filter: Filter): void {
    this.set({ filter })
  }

  /** Applies the state in a URL fragment. */
  follow(address: string): void {
    this.set(readAddress(address))
    const window = readWindow(address)
    if (Object.keys(window).length > 0) this.setWindow({ ...this.whole, ...window })
  }

  /** The URL fragment for the current state. Empty for the default view. */
  get address(): string {
    const { op, filter, window } = this.current
    const seconds = (ns: number) => Number((ns / 1e9).toFixed(9))
    const shown = this.showsAll ? {} : { from: seconds(window.from), to: seconds(window.to) }
    const fields = Object.entries(omitUndefined({ op, ...shown, ...filter }))
    const parameters = fields.map(([name, value]) => [name, String(value)])
    return String(new URLSearchParams(parameters.sort()))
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

  private set(change: Partial<ViewState>): void {
    this.current = { ...this.current, ...change }
    for (const listener of this.listeners) listener()
  }
}

/** Selects part of the view's state, and re-renders the component when that part changes (by `Object.is`). */
export const useView = <T>(view: View, select: (state: ViewState) => T): T => {
  const [, redraw] = useState<{ readonly part: T }>()
  const part = select(view.state)
  useEffect(() => {
    let known = part
    const check = () => {
      const now = select(view.state)
      if (Object.is(now, known)) return
      known = now
      redraw({ part: now })
    }
    check()
    return view.subscribe(check)
  }, [view])
  return part
}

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

const fieldsOf = (address: string): URLSearchParams => new URLSearchParams(address.replace(/^#/, ''))

const numberIn = (fields: URLSearchParams, name: string): number | undefined => {
  const text = fields.get(name)
  return text && Number.isFinite(Number(text)) ? Number(text) : undefined
}

const readWindow = (address: string): { from?: number; to?: number } => {
  const fields = fieldsOf(address)
  const ns = (name: string) => {
    const seconds = numberIn(fields, name)
    return seconds && seconds * 1e9
  }
  return omitUndefined({ from: ns('from'), to: ns('to') })
}

/**
 * Parses the selected operation and the filter from a URL fragment. Ignores invalid fields, because people edit URLs by
 * hand.
 */
const readAddress = (address: string): Pick<ViewState, 'op' | 'filter'> => {
  const fields = fieldsOf(address)
  const process = numberIn(fields, 'process')
  const outcome = fields.get('outcome') ?? ''
  const texts = ['key', 'node', 'f', 'query'].flatMap((name) => {
    const text = fields.get(name)
    return text === null ? [] : [[name, text]]
  })
  return {
    op: numberIn(fields, 'op'),
    filter: {
      ...Object.fromEntries(texts),
      ...(process === undefined ? {} : { process }),
      ...(['ok', 'fail', 'info'].includes(outcome) ? { outcome } : {}),
    },
  }
}
