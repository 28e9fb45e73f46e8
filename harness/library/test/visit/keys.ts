/** Gives a step the same idempotency key again, or a new one, whichever the test has written. */
import type { StepInput } from '../../../../checkers/data-types/invariants/visits/orders.ts'

const KEY_HEADER = /idempoten|^(paypal|repeatability)-request-id$/
/** A field of JSON, and one of a query or a form. */
const KEY_FIELD = /("[\w-]*idempoten[\w-]*"\s*:\s*"|(?:^|[?&])[\w-]*idempoten[\w-]*=)([^"&\\]+)/gi
/** A field of JSON whose value is a number. Its name must say more, because a number may be the key's lifetime. */
const NUMERIC_KEY_FIELD = /("[\w-]*idempoten[\w-]*(?:key|token|id)"\s*:\s*)(\d+)/gi
const KEY_NAME = /idempoten/i

export interface WriteRequest {
  readonly url: URL
  readonly headers: Headers
  body: RequestInit['body']
}

/** Replaces each idempotency key in the headers, the query and the body of a request. */
export const replaceKeys = (request: WriteRequest, replace: (key: string) => string): void => {
  const { url, headers, body } = request
  const inText = (text: string): string =>
    text
      .replace(KEY_FIELD, (_, name, key) => name + replace(key))
      .replace(NUMERIC_KEY_FIELD, (_, name, key) => name + replace(key).replace(/^0+(?=\d)/, ''))
  for (const [name, key] of [...headers]) if (KEY_HEADER.test(name)) headers.set(name, replace(key))
  if (url.search !== '') url.search = inText(url.search)
  if (typeof body === 'string') request.body = inText(body)
  if (body instanceof URLSearchParams) request.body = new URLSearchParams(inText(`${body}`))
  if (body instanceof FormData) {
    const form = new FormData()
    for (const [name, value] of body)
      form.append(name, typeof value === 'string' && KEY_NAME.test(name) ? replace(value) : value)
    request.body = form
  }
}

const ALPHABETS = ['0123456789', 'abcdef', 'ghijklmnopqrstuvwxyz'].flatMap((one) => [one, one.toUpperCase()])

/** Changes the last six letters and digits within their kinds, so that a UUID or a number stays one. */
const toOtherKey = (key: string): string =>
  key.replace(/(?<!%.?)[a-z\d](?=(?:[^a-z\d]*[a-z\d]){0,5}[^a-z\d]*$)/gi, (letter) => {
    const alphabet = ALPHABETS.find((one) => one.includes(letter))!
    return alphabet[(alphabet.indexOf(letter) + 1) % alphabet.length]!
  })

/** The keys of one run. A step and its twin get equal or different keys in either order, as their references need. */
export class StepKeys {
  private readonly first = new Map<string, { readonly key: string; readonly isShared: boolean }>()

  /** @param written the key that the step has computed for this call */
  choose(step: string, wanted: NonNullable<StepInput>['key'], written: string): string {
    if (wanted === 'new') return toOtherKey(written)
    const first = this.first.getOrInsert(step, { key: written, isShared: wanted === 'same' })
    return wanted === 'same' || first.isShared ? first.key : written
  }
}
