/** The error codes that programs reply with, numbered as in Maelstrom (jepsen-io/maelstrom, doc/protocol.md). */
import type { Body, Message } from '../../../plugin/program.ts'

/**
 * Maelstrom's error codes by name. After a `definite` error, the request certainly did not and will not take effect.
 */
export const errorCodes = {
  timeout: { code: 0, definite: false },
  'node-not-found': { code: 1, definite: true },
  'not-supported': { code: 10, definite: true },
  'temporarily-unavailable': { code: 11, definite: true },
  'malformed-request': { code: 12, definite: true },
  crash: { code: 13, definite: false },
  abort: { code: 14, definite: true },
  'key-does-not-exist': { code: 20, definite: true },
  'key-already-exists': { code: 21, definite: true },
  'precondition-failed': { code: 22, definite: true },
  'txn-conflict': { code: 30, definite: true },
} as const
export type ErrorName = keyof typeof errorCodes

/**
 * Builds the body of the error reply that a simulated node sends to refuse a request.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { refusal } from 'schism'
 *
 * const request = { src: 'c1', dest: 'n1', body: { type: 'read', msg_id: 7 } }
 * const body = refusal(request, 'temporarily-unavailable', 'not the leader')
 * assert.deepEqual(body, { in_reply_to: 7, type: 'error', code: 11, text: 'not the leader' })
 * ```
 */
export const refusal = ({ body }: Message, name: ErrorName, text: string): Body => {
  const error = { type: 'error', code: errorCodes[name].code, text }
  return body.msg_id === undefined ? error : { in_reply_to: body.msg_id, ...error }
}

/**
 * Whether an error code proves that the request did not and will not take effect. False for an unknown code.
 * @example
 * ```ts
 * import assert from 'node:assert/strict'
 * import { errorCodes, isDefinite } from 'schism'
 *
 * assert.equal(isDefinite(errorCodes.abort.code), true)
 * assert.equal(isDefinite(errorCodes.timeout.code), false)
 * ```
 */
export const isDefinite = (code: number): boolean =>
  Object.values(errorCodes).some((error) => error.code === code && error.definite)
