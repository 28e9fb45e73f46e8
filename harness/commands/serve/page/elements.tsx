/** Components and formatters shared by several views. */
import type { ComponentChildren } from 'preact'
import type { RunRow } from '../../../../results/archive/row.ts'
import { formatCount, formatDuration } from '../../../../results/report/text.ts'
import type { RequestState } from './api.ts'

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

interface AwaitedProps<T> {
  readonly response: RequestState<T>
  readonly children: (answer: T) => ComponentChildren
}

/** Renders a response, a placeholder while it loads, or the error. */
export const WhenLoaded = <T,>({ response, children }: AwaitedProps<T>) => {
  if (response.state === 'waiting') return <p class="quiet">…</p>
  if (response.state === 'failed') return <p role="alert">{response.error}</p>
  return <>{children(response.answer)}</>
}
