/**
 * Reads the operations of locks in every form that histories use: owner, fencing token and lease.
 *
 * The token is the value of the completed acquire, or its field `token` or `fence`, where 0 is none
 * (Hazelcast's locks, as Jepsen records them). A token that is no number has no order. A lock belongs to the
 * `client` that the history names, else to the process. `ttlMs` is the length of a lease.
 */
import { NotInModel, primitive, type Recorded } from '../../core/model.ts'
import { type Exact, parseExactNumber } from '../../shared/exact-numbers.ts'

/** A client by name, or a process by number. */
export type Owner = string | number

export type LockOp = {
  readonly owner: Owner
  /** When it was acknowledged, ns; infinite for an unknown outcome. */
  readonly answered: number
} & (
  | {
      readonly f: 'acquire'
      readonly token: Exact | string | undefined
      /** When the lease expires, ns; infinite without a lease. */
      readonly until: number
    }
  | { readonly f: 'release' }
)

/** Undefined if it did not happen. @throws NotInModel */
export const readLockOperation = (recorded: Recorded): LockOp | undefined => {
  const { f, outcome, value, result } = recorded
  if (f !== 'acquire' && f !== 'release')
    throw new NotInModel(`f ${JSON.stringify(f)}: expected acquire or release`)
  // An answer of false is a refusal.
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

export const readOwner = ({ process, value, result }: Recorded): Owner =>
  readName(result) ?? readName(value) ?? process

/** The name of a client is known from answers only, so a process without one may belong to any client. */
export const mayBeSameOwner = (one: Owner, other: Owner): boolean =>
  one === other || typeof one !== typeof other

/** The token of an acquire, unless the result only repeats the value of the invocation. */
const readToken = (value: unknown, result: unknown): Exact | string | undefined => {
  const given = findToken(result)
  if (given === undefined || primitive(given) === primitive(findToken(value))) return undefined
  return parseExactNumber(given) ?? JSON.stringify(given)
}

const findToken = (value: unknown): unknown => {
  // An answer without a digit, such as OK, is no token.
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

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {}
