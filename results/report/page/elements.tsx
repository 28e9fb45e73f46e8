/**
 * Components shared by panels and pages. Strings may come from a tested system, so they are rendered as text, never as
 * HTML.
 */
import type { ComponentChildren, VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'

export const OUTCOMES = ['ok', 'fail', 'info'] as const
export type Outcome = (typeof OUTCOMES)[number]

/** The attributes of a box that may scroll. Without them, some browsers do not let the keyboard scroll it. */
export const SCROLLABLE = { tabIndex: 0 } as const

interface TableProps {
  readonly id?: string
  readonly heads: readonly string[]
  readonly rows: readonly (readonly ComponentChildren[])[]
  readonly rowClass?: (row: number) => string
  /** Renders a custom column header. */
  readonly head?: (name: string) => VNode
}

/** A table that scrolls horizontally. Empty columns are omitted; the other cells get the class `column-NAME`. */
export const Table = ({ id, heads, rows, rowClass, head }: TableProps) => {
  const used = heads.flatMap((name, at) => (rows.some((row) => row[at] !== '') ? [{ name, at }] : []))
  const plainHead = (name: string) => (
    <th key={name} scope="col">
      {name}
    </th>
  )
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard can only scroll a box that has the focus
    <div class="scroll" tabIndex={0}>
      <table id={id}>
        <thead>
          <tr>{used.map(({ name }) => (head ?? plainHead)(name))}</tr>
        </thead>
        <tbody>
          {rows.map((row, place) => (
            <tr key={place} class={rowClass?.(place)}>
              {used.map(({ name, at }) => (
                <td key={at} class={`column-${name.toLowerCase().replace(/\W+/g, '-')}`}>
                  {typeof row[at] === 'string' ? <bdi>{row[at]}</bdi> : row[at]}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

interface FactListProps {
  readonly class: string
  readonly facts: readonly { readonly name: string; readonly text: ComponentChildren }[]
}

export const FactList = (props: FactListProps) => (
  <dl class={props.class}>
    {props.facts.map(({ name, text }) => (
      <div key={name}>
        <dt>{name}</dt>
        <dd>{typeof text === 'string' ? <bdi>{text}</bdi> : text}</dd>
      </div>
    ))}
  </dl>
)

export const LineList = (props: { readonly class?: string; readonly texts: readonly string[] }) => (
  <ul class={props.class}>
    {props.texts.map((text) => (
      <li key={text}>
        <bdi>{text}</bdi>
      </li>
    ))}
  </ul>
)

interface LegendProps {
  readonly class?: string
  readonly entries: readonly (readonly [sign: ComponentChildren, text: ComponentChildren])[]
}

/** A list of symbols and their meanings. An entry with an empty symbol is a plain note. */
export const Legend = (props: LegendProps) => (
  <ul class={props.class ?? 'legend'}>
    {props.entries.map(([sign, text], at) => (
      <li key={at}>
        {sign}
        {text}
      </li>
    ))}
  </ul>
)

interface SelectProps {
  readonly label: string
  readonly name?: string
  readonly values: readonly (string | readonly [value: string, text: string])[]
  readonly value: string
  /** The label of the option with the empty value. If absent, that option is omitted. */
  readonly all?: string
  readonly onChange: (value: string) => void
}

export const Select = ({ label, name, values, value, all, onChange }: SelectProps) => (
  <label>
    {label}{' '}
    <select name={name} value={value} onChange={(event) => onChange(event.currentTarget.value)}>
      {all === undefined ? null : <option value="">{all}</option>}
      {values.map((one) => {
        const [choice, text] = typeof one === 'string' ? [one, one] : one
        return (
          <option key={choice} value={choice}>
            {text}
          </option>
        )
      })}
    </select>
  </label>
)

interface SearchFieldProps {
  readonly label?: string
  readonly name?: string
  readonly class?: string
  readonly placeholder?: string
  readonly 'aria-label'?: string
  readonly value: string
  /** Called when typing pauses. */
  readonly onChange: (value: string) => void
}

const TYPING_MS = 200

export const SearchField = ({ label, value, onChange, ...attributes }: SearchFieldProps) => {
  const [typed, setTyped] = useState(value)
  // The field's own text comes back as `value` a moment later, and must not replace the letters typed since then.
  const known = useRef(value)
  useLayoutEffect(() => {
    if (value !== known.current) setTyped(value)
    known.current = value
  }, [value])
  useEffect(() => {
    if (typed === known.current) return
    const timer = setTimeout(() => {
      known.current = typed
      onChange(typed)
    }, TYPING_MS)
    return () => clearTimeout(timer)
  }, [typed])
  return (
    <label>
      {label}{' '}
      <input
        {...attributes}
        type="search"
        value={typed}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
      />
    </label>
  )
}

const shapes: Readonly<Record<Outcome, VNode>> = {
  ok: <circle cx={5} cy={5} r={3.4} />,
  fail: <path d="M1.8 1.8 8.2 8.2M8.2 1.8 1.8 8.2" />,
  info: <path d="M5 1.2 9 8.6H1Z" />,
}

/** An outcome's symbol. Outcomes differ in shape as well as in colour. */
export const OutcomeIcon = ({ outcome }: { readonly outcome: Outcome }) => (
  <svg class={`sign ${outcome}`} viewBox="0 0 10 10" width={10} height={10} aria-hidden="true">
    {shapes[outcome]}
  </svg>
)

interface CheckboxProps {
  readonly label: string
  readonly isChecked: boolean
  readonly onChange: (isChecked: boolean) => void
}

export const Checkbox = ({ label, isChecked, onChange }: CheckboxProps) => (
  <label>
    <input type="checkbox" checked={isChecked} onChange={({ currentTarget }) => onChange(currentTarget.checked)} />{' '}
    {label}
  </label>
)
