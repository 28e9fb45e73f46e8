/**
 * What the logs and the messages share: a list in time order that shows the rows around one moment, with marks for the
 * faults and the selection. That moment is the start of the selection, or else of the time window, or else the
 * violation.
 */
import type { VNode } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { PageData } from '../../render/page-data.ts'
import { formatSeconds } from '../../text.ts'
import { SCROLLABLE } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'
import { useSettledWindow, useView, type Window } from '../view-state.ts'

/** How many rows a list has on either side of its moment. */
export interface Reach {
  readonly before: number
  readonly after: number
}

/** The rows around a moment. */
export interface Excerpt<Line> {
  readonly moment: number
  readonly lines: readonly Line[]
  readonly hasEarlier: boolean
  readonly hasLater: boolean
}

interface Mark {
  readonly kind: 'fault' | 'proving' | 'selected'
  readonly at: number
  readonly text: string
}

/** A few screens of rows, because each click renders them anew. */
const FIRST_REACH: Reach = { before: 20, after: 40 }
const MORE_ROWS = 200
/** A run can have thousands of faults between two lines. The list marks those nearest to its moment. */
const MARKS_MAX = 200
/** The logs round their times to this many ns. */
export const PRECISION_NS = 1000

/** Returns the moment that a list shows, and how far it reaches. It is shortened again when `filters` change. */
export const useMoment = ({ data: { page }, view }: PanelProps, filters: readonly unknown[]) => {
  const window = useSettledWindow(view)
  const span = useView(view, (state) => state.span)
  const isZoomed = window.from > view.whole.from || window.to < view.whole.to
  const moment = span?.from ?? (isZoomed ? window.from : findViolationStart(page))
  const key = JSON.stringify([moment, filters])
  const [extended, setExtended] = useState({ key, reach: FIRST_REACH })
  const reach = extended.key === key ? extended.reach : FIRST_REACH
  const extend = (side: keyof Reach) => setExtended({ key, reach: { ...reach, [side]: reach[side] + MORE_ROWS } })
  return { moment, reach, extend }
}

const findViolationStart = ({ proofs, story }: PageData): number =>
  proofs[0]?.operations[0]?.fromNs ?? story?.rows.at(-1)?.at ?? 0

interface MomentListProps<Line> extends PanelProps {
  /** The plural of what the lines are. */
  readonly noun: string
  readonly excerpt: Excerpt<Line>
  readonly extend: (side: keyof Reach) => void
  /** @param isDuring whether the line falls within the selection */
  readonly renderLine: (line: Line, isDuring: boolean) => VNode
  readonly head?: VNode
  readonly note: string
}

export const MomentList = <Line extends { readonly at: number }>(props: MomentListProps<Line>) => {
  const { view, noun, excerpt, extend, renderLine, head, note } = props
  const { moment, lines, hasEarlier, hasLater } = excerpt
  const span = useView(view, (state) => state.span)
  const range = { from: hasEarlier ? lines[0]!.at : -Infinity, to: hasLater ? lines.at(-1)!.at : Infinity }
  // A mark comes before the lines of its own microsecond.
  const order = (row: Line | Mark) => ('kind' in row ? row.at - PRECISION_NS : row.at)
  const rows = [...listMarks(props, range, moment), ...lines].sort((a, b) => order(a) - order(b))
  const isDuring = ({ at }: Line) => span !== undefined && span.from - PRECISION_NS <= at && at <= span.to
  const split = rows.filter((row) => ('kind' in row ? row.at : row.at + PRECISION_NS) < moment).length
  const render = (row: Line | Mark) =>
    'kind' in row ? <MarkRow key={`${row.at} ${row.text}`} {...row} /> : renderLine(row, isDuring(row))
  const { box, onClickCapture } = useScrollToMoment(excerpt)
  const more = (side: keyof Reach, text: string) => (
    <button type="button" class={`more ${side}`} onClick={() => extend(side)}>{`Show ${text} ${noun}`}</button>
  )
  return (
    <div class="log log-window" ref={box} {...SCROLLABLE} onClickCapture={onClickCapture}>
      {head}
      {hasEarlier ? more('before', 'earlier') : null}
      {rows.map(render).toSpliced(split, 0, <div key="moment" class="moment" />)}
      {lines.length === 0 ? <p class="quiet">{`No ${noun} match.`}</p> : null}
      {hasLater ? more('after', 'later') : null}
      <p class="quiet">{note}</p>
    </div>
  )
}

/** Scrolls the list to its moment. After a click in the list, the rows stay where they were under the pointer. */
const useScrollToMoment = (excerpt: Excerpt<unknown>) => {
  const box = useRef<HTMLDivElement>(null)
  const clicked = useRef<{ readonly row: Element; readonly top: number }>(undefined)
  useLayoutEffect(() => {
    const list = box.current!
    const { row, top = 0 } = clicked.current ?? {}
    clicked.current = undefined
    const scroll = () => {
      list.scrollTop = list.querySelector<HTMLElement>('.moment')!.offsetTop - list.clientHeight * 0.35
    }
    if (row?.isConnected) {
      list.scrollTop += row.getBoundingClientRect().top - top
      return
    }
    // An observer reports once before the next paint, and again when the other panes change the list's size.
    const size = new ResizeObserver(scroll)
    size.observe(list)
    return () => size.disconnect()
  }, [excerpt])
  const onClickCapture = ({ target }: MouseEvent) => {
    const button = (target as Element).closest('button:not([aria-current=true])')
    // A button for more rows moves away, so the line beside it keeps its place.
    const times = [...box.current!.querySelectorAll('button.log-time')]
    const row = button?.matches('.more') ? times.at(button.matches('.before') ? 0 : -1) : button
    clicked.current = row ? { row, top: row.getBoundingClientRect().top } : undefined
  }
  return { box, onClickCapture }
}

const MarkRow = ({ kind, at, text }: Mark) => (
  <div class={`log-mark ${kind}`}>
    <span class="log-time">{`${formatSeconds(at)} s`}</span> <bdi>{text}</bdi>
  </div>
)

/** Marks the selection, and within `range` the faults and the operations of the proof. */
const listMarks = ({ data: { page }, view }: PanelProps, range: Window, moment: number): readonly Mark[] => {
  const { selection, span } = view.state
  const faults = page.timeline.faults.flatMap(({ actedNs, healedNs, name, targets }): Mark[] => {
    const kind = name === selection.fault ? 'selected' : 'fault'
    const begins = { kind, at: actedNs, text: `${name} on ${targets} begins` } as const
    return healedNs === undefined ? [begins] : [begins, { kind, at: healedNs, text: `${name} on ${targets} ends` }]
  })
  const proof = (page.proofs[0]?.operations ?? [])
    .filter(({ index }) => index !== selection.op)
    .map(({ fromNs, f, key, value, node }): Mark => {
      return { kind: 'proving', at: fromNs, text: `proof: ${f} ${key} ${value} begins${node && ` at ${node}`}` }
    })
  const own = (at: number, text: string): Mark => ({ kind: 'selected', at, text })
  const selected = span === undefined || selection.fault !== undefined ? [] : [span]
  const ends = selected.flatMap(({ from, to }) => {
    if (selection.op === undefined) return [own(from, 'the selected moment')]
    const begins = own(from, `operation #${selection.op} begins`)
    return to > from ? [begins, own(to, `operation #${selection.op} ends`)] : [begins]
  })
  return [...ends, ...faults, ...proof]
    .filter(({ at }) => at === moment || (range.from <= at && at <= range.to))
    .sort((a, b) => Math.abs(a.at - moment) - Math.abs(b.at - moment))
    .slice(0, MARKS_MAX)
}
