/**
 * A query without a check passes if it returns nothing. That is right if it asserts, and wrong if it has lost its
 * verdict, as with a mistyped field. An experiment tells them apart: the query runs again on changed copies of the
 * answers that it has got.
 */
import { copyValue } from '../../../checkers/core/js-values.ts'
import { tryOr } from '../../../checkers/core/try-or.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { random } from '../../base/random.ts'
import { isLanguageError, listVariants } from './checks.ts'
import type { App, Query } from './types.ts'

/** An answer that a query has got: a body, or the parts of a `Response` that it has read. */
type Received = {
  readonly response?: { readonly status: number; readonly headers: Record<string, string> }
  body: Json
}

/** What a query has seen in a call that returned nothing. */
export type SilentCall = {
  readonly setup: Json
  /** In the order of the requests. */
  readonly answers: readonly Received[]
}

const METHODS = ['get', 'post', 'put', 'patch', 'delete'] as const

/** Calls a query, and notes the answers that it gets through `app`. */
export const watchQuery = async (query: Query, app: App) => {
  const answers: Received[] = []
  const keep = <T>(at: number, body: T): T => {
    answers[at]!.body = copyValue(body) as Json
    return body
  }
  const watched: Record<string, unknown> = {
    async fetch(...request: Parameters<App['fetch']>) {
      const at = answers.push({ body: null }) - 1
      const response = await app.fetch(...request)
      const { status, headers, json, text } = response
      answers[at] = { response: { status, headers: Object.fromEntries(headers) }, body: null }
      return Object.assign(response, {
        json: async () => keep(at, await json.call(response)),
        text: async () => keep(at, await text.call(response)),
      })
    },
  }
  for (const method of METHODS)
    watched[method] = async (...request: Parameters<App['get']>) => {
      const at = answers.push({ body: null }) - 1
      return keep(at, await app[method](...request))
    }
  const answer = await query(new Proxy(app, { get: (_, name: keyof App) => watched[name] ?? app[name] }))
  return { answer, silent: { setup: app.setup as Json, answers } }
}

/** So many of a call's requests get other answers, one at a time. */
const CHANGED_ANSWERS = 5
/** A query that has not ended after so many microtasks waits for something outside. */
const PATIENCE = 10_000

/** A real `Response` would read its body in a later task. */
const imitate = ({ response, body }: Received): unknown => {
  if (response === undefined) return copyValue(body)
  const { status, headers } = response
  return {
    status,
    ok: status >= 200 && status < 300,
    headers: new Headers(headers),
    json: async () => copyValue(body),
    text: async () => (typeof body === 'string' ? body : JSON.stringify(body)),
  }
}

/** Whether a query fails on these answers. No timer limits it, because a timer would let virtual time pass. */
const failsOn = async (query: Query, { setup, answers }: SilentCall): Promise<boolean> => {
  const left = [...answers]
  const request = async () => {
    if (left.length === 0) throw new TypeError('this request has no recorded answer')
    return imitate(left.shift()!)
  }
  const app = {
    setup,
    random: random(0),
    ...Object.fromEntries([...METHODS, 'fetch'].map((name) => [name, request])),
  }
  let fails: boolean | undefined
  void (async () => query(app as App))().then(
    (answer) => (fails = answer === false),
    (error) => (fails = !isLanguageError(error)),
  )
  for (let turn = 0; fails === undefined && turn < PATIENCE; turn++) await undefined
  return fails === true
}

/**
 * Yields an answer with other bodies, and only without a body with other statuses. A query that tests the status, and
 * then loses its verdict on the body, must not pass.
 */
function* listChanges(answer: Received, isBodyRead: boolean): Generator<Received> {
  const { response, body } = answer
  if (isBodyRead) for (const variant of listVariants(parseText(answer))) yield { ...answer, body: variant as Json }
  else if (response) for (const status of [200, 404, 500]) yield { body, response: { status, headers: {} } }
}

/** A query may parse the text of a response itself. */
const parseText = ({ response, body }: Received): unknown =>
  response && typeof body === 'string' ? tryOr(body, () => JSON.parse(body)) : body

/**
 * Whether some other answer makes the query fail. That stays unproven for a query that uses a driver. Call it only at
 * the end of a run, because the query may change its own variables.
 */
export const canFail = async (query: Query, calls: readonly SilentCall[]): Promise<boolean> => {
  for (const { setup, answers } of calls) {
    const isBodyRead = answers.some(({ response, body }) => !response || body !== null)
    for (const [at, answer] of answers.slice(0, CHANGED_ANSWERS).entries())
      for (const changed of listChanges(answer, isBodyRead))
        if (await failsOn(query, { setup, answers: answers.with(at, changed) })) return true
  }
  return false
}
