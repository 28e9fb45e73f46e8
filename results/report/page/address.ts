/** The view of a report as data, and its form as a URL fragment, such as `#op=12&from=1.5&to=2&tab=proof`. */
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

/** What all panes show. It has one of these fields, or none if nothing is selected. */
export interface Selection {
  /** The `index` of an operation's invocation. */
  readonly op?: number
  /** The name of a fault, such as `partition #2`. */
  readonly fault?: string
  /** A moment, in ns since the run began. */
  readonly at?: number
}

const CHOICES = [
  ...(['tab', 'expand', 'chart', 'chart-f', 'chart-outcome'] as const),
  ...(['log-node', 'log-query', 'log-trouble', 'message-node', 'message-query', 'message-repeats'] as const),
]

/** The name of a control of the workspace or of one pane. */
export type ChoiceName = (typeof CHOICES)[number]

/** The values of the controls. A control with its default value is absent. */
export type Choices = Readonly<Partial<Record<ChoiceName, string>>>

export interface Address {
  /** An absent end is that of the run. */
  readonly window: Partial<Window>
  readonly selection: Selection
  readonly filter: Filter
  readonly choices: Choices
}

/** Returns the fragment without its `#`. */
export const writeAddress = ({ window, selection, filter, choices }: Address): string => {
  const seconds = (ns: number | undefined) => ns && Number((ns / 1e9).toFixed(9))
  const times = { at: seconds(selection.at), from: seconds(window.from), to: seconds(window.to) }
  const fields = Object.entries(omitUndefined({ ...selection, ...times, ...filter, ...choices }))
  return String(new URLSearchParams(fields.map(([name, value]) => [name, String(value)]).sort()))
}

/** Ignores invalid fields, because people edit URLs by hand. A single word, such as `#faults`, names a tab. */
export const readAddress = (address: string): Address => {
  const fields = new URLSearchParams(address.replace(/^#/, '').replace(/^[a-z]+$/, 'tab=$&'))
  const text = (name: string) => fields.get(name) ?? undefined
  const number = (name: string) => (text(name) && Number.isFinite(Number(text(name))) ? Number(text(name)) : undefined)
  const ns = (name: string) => number(name) && Math.round(number(name)! * 1e9)
  const texts = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, text(name)]))
  const selected = omitUndefined({ op: number('op'), fault: text('fault'), at: ns('at') })
  const outcome = (['ok', 'fail', 'info'] as const).find((one) => one === text('outcome'))
  return {
    window: omitUndefined({ from: ns('from'), to: ns('to') }),
    selection: Object.fromEntries(Object.entries(selected).slice(0, 1)),
    filter: omitUndefined({ ...texts(['key', 'node', 'f', 'query']), process: number('process'), outcome }),
    choices: omitUndefined(texts(CHOICES)),
  }
}
