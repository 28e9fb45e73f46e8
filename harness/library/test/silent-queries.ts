/**
 * A query without a check passes if it returns nothing. That is right if it asserts, and wrong if it has lost its verdict, as with a
 * mistyped field. An experiment tells them apart: the query runs again on changed copies of the answers that it has got.
 */
import { copyValue } from '../../../checkers/core/js-values.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { isLanguageError, listVariants } from './checks.ts'
import type { App, Query } from './types.ts'

/** What a query has seen in a call that returned nothing. */
export type SilentCall = {
  readonly setup: Json
  /** The results of `app.get`, in the order of the requests. */
  readonly bodies: readonly Json[]
}

/** Calls a query. `silent` is absent if it has returned something, or has used more than `app.get` and `app.setup`. */
export const watchQuery = async (query: Query, app: App) => {
  const bodies: Json[] = []
  let isRepeatable = true
  const get = async (...request: Parameters<App['get']>) => {
    const at = bodies.push(null) - 1
    const body = await app.get<Json>(...request)
    bodies[at] = copyValue(body) as Json
    return body
  }
  const watched = new Proxy(app, {
    get: (_, name: keyof App) => {
      isRepeatable &&= name === 'get' || name === 'setup'
      return name === 'get' ? get : app[name]
    },
  })
  const answer = await query(watched)
  const isSilent = answer === undefined && isRepeatable && bodies.length > 0
  return { answer, silent: isSilent ? { setup: app.setup as Json, bodies } : undefined }
}

/** So many of a call's requests get other answers, one at a time. */
const CHANGED_BODIES = 5
/** A query that has not ended after so many microtasks waits for something outside. */
const PATIENCE = 10_000

/** Whether a query may fail on these answers. No timer limits it, because a timer would let virtual time pass. */
const mayFailOn = async (query: Query, { setup, bodies }: SilentCall): Promise<boolean> => {
  const left = [...bodies]
  const get = async () => {
    if (left.length === 0) throw new TypeError('this request has no recorded answer')
    return copyValue(left.shift())
  }
  let mayFail: boolean | undefined
  void (async () => query({ get, setup } as unknown as App))().then(
    (answer) => (mayFail = answer === false),
    (error) => (mayFail = !isLanguageError(error)),
  )
  for (let turn = 0; mayFail === undefined && turn < PATIENCE; turn++) await undefined
  return mayFail ?? true
}

/** Whether some other answer makes the query fail. Call it only at the end of a run, because the query may change its own variables. */
export const canFail = async (query: Query, calls: readonly SilentCall[]): Promise<boolean> => {
  for (const { setup, bodies } of calls)
    for (const [at, body] of bodies.slice(0, CHANGED_BODIES).entries())
      for (const variant of listVariants(body))
        if (await mayFailOn(query, { setup, bodies: bodies.with(at, variant as Json) })) return true
  return false
}
