/**
 * The page's API client. Strings in responses may come from the system under test, so they are only rendered as text.
 */
import { useEffect, useState } from 'preact/hooks'
import type { RunRow } from '../../../../results/archive/row.ts'
import type { RunRecord, VerdictRecord } from '../../../../results/contracts/run.ts'
import type { RunFile } from '../run-files.ts'

export interface RunDetails {
  readonly row: RunRow
  readonly run?: RunRecord
  readonly verdict?: VerdictRecord
  readonly missing: readonly string[]
  readonly files: readonly RunFile[]
  readonly changes: 'allowed' | 'refused'
}

/** The runs with the same configuration. */
export interface ConfigurationHistory {
  readonly row: RunRow
  readonly total: number
  /** Runs with a verdict, and how many of them are violations. */
  readonly judged: number
  readonly violations: number
  /** The most recent runs, oldest first. */
  readonly runs: readonly RunRow[]
}

export type RequestState<T> =
  | { readonly state: 'waiting' }
  | { readonly state: 'answered'; readonly answer: T }
  | { readonly state: 'failed'; readonly error: string }

/** @throws Error with the server's message */
export const request = async <T>(path: string, init: RequestInit = {}): Promise<T> => {
  const response = await fetch(path, init).catch(() => {
    throw new Error('the server does not answer: "schism serve" has ended')
  })
  const body = (await response.json()) as T & { readonly error?: string }
  if (!response.ok) throw new Error(body.error ?? `the server answered ${response.status}`)
  return body
}

/**
 * Fetches `path` whenever it changes, and polls if `everyMs` is given. Keeps the last response until the next arrives.
 */
export const useRequest = <T>(path: string, everyMs?: number): RequestState<T> => {
  const [response, setResponse] = useState<RequestState<T>>({ state: 'waiting' })
  useEffect(() => {
    let isCurrent = true
    let timer: ReturnType<typeof setTimeout> | undefined
    const send = async (): Promise<void> => {
      const next = await request<T>(path).then(
        (answer): RequestState<T> => ({ state: 'answered', answer }),
        (error: Error): RequestState<T> => ({ state: 'failed', error: error.message }),
      )
      if (!isCurrent) return
      setResponse(next)
      if (everyMs !== undefined) timer = setTimeout(() => void send(), everyMs)
    }
    void send()
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [path, everyMs])
  return response
}
