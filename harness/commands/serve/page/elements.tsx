/** Components and formatters shared by several views. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import type { RunRow } from '../../../../results/archive/row.ts'
import { formatCount, formatDuration } from '../../../../results/report/text.ts'
import { PAGE_SIZE, type Paging } from '../paging.ts'
import type { RequestState } from './api.ts'
import { restoreScrolling } from './scroll.ts'

/** Each outcome has a symbol and a label, so readers do not depend on colour. */
export const outcomeSigns: Readonly<Record<RunRow['outcome'], string>> = {
  valid: '✓',
  violation: '✗',
  unknown: '?',
  error: '⚠',
  interrupted: '‖',
  unfinished: '…',
  damaged: '⚠',
}

export const OutcomeBadge = ({ of }: { readonly of: RunRow['outcome'] }) => (
  <span class={`outcome ${of}`}>
    <span aria-hidden="true">{outcomeSigns[of]}</span> {of}
  </span>
)

/** `2026-11-21 04:57:57`, UTC. */
export const formatStartTime = (row: RunRow): string => row.startedAt.slice(0, 19).replace('T', ' ')

export const formatMilliseconds = (ms: number | undefined): string => (ms === undefined ? '' : formatDuration(ms))

export const formatNumber = (n: number | undefined): string => (n === undefined ? '' : formatCount(n))

interface PageLinksProps {
  readonly path: string
  readonly query: URLSearchParams
  readonly page: Paging
}

export const PageLinks = ({ path, query, page: { from, matched } }: PageLinksProps) => {
  const linkTo = (start: number): string => {
    const next = new URLSearchParams(query)
    next.set('from', String(start))
    return `#${path}?${next}`
  }
  const end = Math.min(matched, from + PAGE_SIZE)
  return end - from === matched ? null : (
    <span>
      {from > 0 ? <a href={linkTo(Math.max(0, from - PAGE_SIZE))}>previous</a> : null} {from + 1}–{end}{' '}
      {end < matched ? <a href={linkTo(end)}>next</a> : null}
    </span>
  )
}

interface AwaitedProps<T> {
  readonly response: RequestState<T>
  readonly children: (answer: T) => ComponentChildren
}

/** Renders a response, a placeholder while it loads, or the error. */
export const WhenLoaded = <T,>({ response, children }: AwaitedProps<T>) => {
  useLayoutEffect(() => {
    if (response.state === 'answered') restoreScrolling()
  }, [response])
  if (response.state === 'waiting') return <p class="quiet">…</p>
  if (response.state === 'failed') return <p role="alert">{response.error}</p>
  return <>{children(response.answer)}</>
}
