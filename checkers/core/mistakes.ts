/**
 * The codes of ordinary mistakes in a test's set-up, with which neither a longer run nor a second attempt can help.
 * The code that notices one marks its error or its verdict, and `results/report/causes.ts` has the advice.
 */
import { fieldsOf } from './js-values.ts'
import { readHttpStatus } from './operation-errors.ts'

export const mistakes = [
  'needs-login',
  'no-route',
  'redirect',
  'bad-request',
  'server-error',
  'unpublished-address',
  'setup-too-early',
  'setup-refused',
  'no-data-folder',
  'listens-on-localhost',
  'wrong-port',
  'client-program',
  'program-protocol',
  'program-ended',
  'service-ended',
  'null-answers',
  'other-keys',
  'check-threw',
  'membership-hooks',
] as const
export type Mistake = (typeof mistakes)[number]

export const withMistake = <E extends Error>(error: E, mistake: Mistake | undefined): E =>
  mistake === undefined ? error : Object.assign(error, { mistake })

/** The mistake of a marked error or a reason, ready to be spread into another reason. */
export const pickMistake = (marked: unknown): { readonly mistake?: Mistake } => {
  const mistake = mistakes.find((one) => one === fieldsOf(marked).mistake)
  return mistake === undefined ? {} : { mistake }
}

/** Any error of an operation may also be a right answer, so this holds only for an operation that never succeeds. */
export const findOperationMistake = (end: {
  readonly error?: string
  readonly value?: unknown
}): Mistake | undefined => {
  // An action of a test file has its refusal as its value.
  const { error = typeof end.value === 'string' ? end.value : '' } = end
  const status = readHttpStatus(error)
  if (status === 401) return 'needs-login'
  if (status === 404 || status === 405) return 'no-route'
  if (status >= 301 && status <= 308) return 'redirect'
  if ([400, 403, 415, 422].includes(status)) return 'bad-request'
  if (status === 500) return 'server-error'
  const isUnpublished = /fetch failed.*(ECONNREFUSED (127\.0\.0\.1|::1):|ENOTFOUND|EAI_AGAIN)/.test(error)
  return isUnpublished ? 'unpublished-address' : undefined
}

/** The mistake behind the error with which a test's `setup` has ended. */
export const findSetupMistake = (error: string): Mistake | undefined => {
  const status = readHttpStatus(error)
  if (status >= 301 && status <= 308) return 'redirect'
  if (status >= 502 && status <= 504) return 'setup-too-early'
  return status >= 400 && status < 600 ? 'setup-refused' : undefined
}
