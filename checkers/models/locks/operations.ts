/**
 * Parses the owner, fencing token and lease of a lock operation, in all supported history formats.
 *
 * The token is the result of the acquire, or the result's `token` or `fence` field. A `fence` of 0 means no token
 * (Hazelcast's locks, as Jepsen records them). Non-numeric tokens are unordered. The owner is the `client` field if
 * there is one, and otherwise the process. `ttlMs` is the length of the lease.
 */
import { fieldsOf } from '../../core/js-values.ts'
import { primitive, type RecordedOperation, UnsupportedOperationError } from '../../core/model.ts'
import { type ExactNumber, parseExactNumber } from '../../shared/exact-numbers.ts'

/** The owner of a lock: a client name or a process number. */
export type LockOwner = string | number

export type LockOp = {
  readonly owner: LockOwner
  /** When the operation was acknowledged, in ns. Infinite if its outcome is unknown. */
  readonly answered: number
} & (
  | {
      readonly f: 'acquire'
      readonly token: ExactNumber | string | undefined
      /** When the lease expires, ns; infinite without a lease. */
      readonly until: number
    }
  | { readonly f: 'release' }
)

/** Parses an acquire or a release. Returns undefined if it did not take effect. @throws UnsupportedOperationError */
export const readLockOperation = (recorded: RecordedOperation): LockOp | undefined => {
  const { f, outcome, value, result } = recorded
  if (f !== 'acquire' && f !== 'release')
    throw new UnsupportedOperationError(`f ${JSON.stringify(f)}: expected acquire or release`)
  // A result of false means that the request was refused.
  if (outcome === 'fail' || result === false) return undefined
  const { from = 0, to = 0 } = recorded
  const owner = readOwner(recorded)
  const answered = outcome === 'ok' ? to : Number.POSITIVE_INFINITY
  if (f === 'release') return { f, owner, answered }
  const ttlMs = readTtl(result) ?? readTtl(value) ?? Number.POSITIVE_INFINITY
  return {
    f,
    owner,
    answered,
    until: from + ttlMs * 1e6,
    token: outcome === 'ok' ? readToken(value, result) : undefined,
  }
}

/** Whether a release says that the lease was renewed, so that its owner held the lock until then. */
export const isRenewed = ({ result }: RecordedOperation): boolean => fieldsOf(result).renewed === true

export const readOwner = ({ process, value, result }: RecordedOperation): LockOwner =>
  readName(result) ?? readName(value) ?? process

/**
 * Whether two owners may be the same client. A process number may match any client name, because some histories name
 * the client only in responses.
 */
export const mayBeSameOwner = (one: LockOwner, other: LockOwner): boolean =>
  one === other || typeof one !== typeof other

/** Returns the token of an acquire, unless the result just echoes the invocation's value. */
const readToken = (value: unknown, result: unknown): ExactNumber | string | undefined => {
  const given = findToken(result)
  if (given === undefined || primitive(given) === primitive(findToken(value))) return undefined
  return parseExactNumber(given) ?? JSON.stringify(given)
}

const findToken = (value: unknown): unknown => {
  // A string without digits, such as "OK", is not a token.
  if (typeof value === 'number' || (typeof value === 'string' && /\d/.test(value))) return value
  const { token, fence } = fieldsOf(value)
  return token ?? (parseExactNumber(fence) === 0 ? undefined : (fence ?? undefined))
}

const readName = (value: unknown): string | undefined => {
  const { client } = fieldsOf(value)
  return client === undefined || client === null ? undefined : String(client)
}

const readTtl = (value: unknown): number | undefined => {
  const { ttlMs } = fieldsOf(value)
  return typeof ttlMs === 'number' ? ttlMs : undefined
}
