/**
 * Sequential models of locks. Each acquire must get a larger fencing token than all earlier acquires, so that a store
 * can reject former holders (Kleppmann, "How to do distributed locking", 2016). The holder of a reentrant lock may
 * acquire it again with the same token, and must release it once per acquire.
 *
 * A holder may lose the lock at any time after its lease expires. It may still call release afterwards, which has no
 * effect.
 */
import { type Model, type ModelSettings, type RecordedOperation, UnsupportedOperationError } from '../../core/model.ts'
import { type ExactNumber, parseExactNumber } from '../../shared/exact-numbers.ts'
import { type LockOp, type LockOwner, mayBeSameOwner, readLockOperation } from './operations.ts'

export interface LockState {
  readonly holder: LockOwner | undefined
  /** How often the holder has acquired the lock without releasing it. */
  readonly depth: number
  readonly token: ExactNumber | undefined
  /** The largest token issued so far. */
  readonly largest: ExactNumber
  /** When the holder's lease expires, in ns. */
  readonly until: number
  /** A lower bound on the current time, in ns: the expiry of the last lease that another owner took over. */
  readonly now: number
  /** Owners whose leases may have ended before they released the lock. */
  readonly lapsed: readonly LockOwner[]
}

type Release = Extract<LockOp, { f: 'release' }>
type Acquire = Extract<LockOp, { f: 'acquire' }> & { readonly token: ExactNumber | undefined }
type Op = Acquire | Release

const free: LockState = {
  holder: undefined,
  depth: 0,
  token: undefined,
  largest: Number.NEGATIVE_INFINITY,
  until: Number.POSITIVE_INFINITY,
  now: 0,
  lapsed: [],
}

export interface LockDefinition {
  readonly name: string
  readonly summary: string
  readonly reentrant: boolean
}

/** Returns the `configure` function of a lock model, reentrant or not. */
export const createLockModel = ({ reentrant, ...named }: LockDefinition) => {
  const configure = (settings: ModelSettings = {}): Model<LockState, Op> => {
    const init = initialState(settings.initial)
    return {
      ...named,
      configure,
      init,
      operation,
      stateKey,
      opKey,
      explains,
      describe: describeOperation,
      step: (state, op) => {
        if (op.answered < state.now) return undefined
        return op.f === 'release' ? release(state, op) : acquire(state, op, reentrant)
      },
      pure: () => false,
      partition: (_op, key) => key,
      // Operations are grouped by owner. Dropping all operations of one owner keeps an order legal, because the lock is
      // only free more often. The initial holder has no group, because the lock would never be released. An operation
      // of unknown outcome has no group, because its owner is uncertain.
      group: ({ owner, answered }) =>
        answered < Number.POSITIVE_INFINITY && owner !== init.holder ? owner : undefined,
    }
  }
  return configure
}

const operation = (recorded: RecordedOperation): Op | undefined => {
  const op = readLockOperation(recorded)
  if (op?.f !== 'acquire' || typeof op.token !== 'string') return op as Op | undefined
  throw new UnsupportedOperationError(
    `the fencing token ${op.token} is no whole number: expected one, for tokens must grow; ` +
      'the checker lock-safety judges the holders alone',
  )
}

/** Parses the `initial` setting: a holder, or an object with `holder` and `token`. @throws UnsupportedOperationError */
const initialState = (initial: unknown): LockState => {
  if (initial === undefined || initial === null) return free
  const given = typeof initial === 'object' ? initial : { holder: initial }
  const { holder, token: last } = given as { readonly holder?: unknown; readonly token?: unknown }
  const token = parseExactNumber(last)
  const isOwner = typeof holder === 'number' || typeof holder === 'string'
  if ((!isOwner && holder !== undefined) || (token === undefined && (last !== undefined || !isOwner)))
    throw new UnsupportedOperationError(
      `initial state ${JSON.stringify(initial)}: expected the process that holds the lock, or ` +
        '{"holder": process, "token": the last fencing token}',
    )
  const largest = token ?? free.largest
  return holder === undefined ? { ...free, largest } : { ...free, largest, holder, depth: 1, token }
}

const acquire = (state: LockState, op: Acquire, reentrant: boolean): LockState | undefined => {
  const { holder, depth, token, largest, until, now, lapsed } = state
  const mayBeOver = until < Number.POSITIVE_INFINITY && until <= op.answered
  if (holder !== undefined && reentrant && mayBeSameOwner(holder, op.owner)) {
    const isSame = op.token !== undefined && op.token === token
    if (isSame || (!mayBeOver && (op.token === undefined || token === undefined))) {
      if (!isSame && op.token !== undefined && op.token <= largest) return undefined
      return {
        holder: typeof holder === 'string' ? holder : op.owner,
        depth: depth + 1,
        lapsed,
        token: token ?? op.token,
        largest: isSame ? largest : (op.token ?? largest),
        until: op.until,
        now,
      }
    }
  }
  if (holder !== undefined && !mayBeOver) return undefined
  if (op.token !== undefined && op.token <= largest) return undefined
  return {
    holder: op.owner,
    depth: 1,
    token: op.token,
    largest: op.token ?? largest,
    until: op.until,
    ...(holder === undefined ? { now, lapsed } : { now: Math.max(now, until), lapsed: withOwner(lapsed, holder) }),
  }
}

const release = (state: LockState, { owner }: Release): LockState | undefined => {
  const { holder, depth, largest, now, lapsed } = state
  if (holder !== undefined && mayBeSameOwner(holder, owner))
    return depth > 1 ? { ...state, depth: depth - 1 } : { ...free, largest, now, lapsed }
  return lapsed.some((one) => mayBeSameOwner(one, owner)) ? state : undefined
}

const withOwner = (owners: readonly LockOwner[], owner: LockOwner): readonly LockOwner[] =>
  owners.includes(owner) ? owners : [...owners, owner].sort()

const stateKey = ({ holder, depth, token, largest, until, now, lapsed }: LockState): string =>
  JSON.stringify([holder, depth, String(token), String(largest), String(until), now, ...lapsed])

const opKey = (op: Op): string =>
  JSON.stringify(
    op.f === 'release'
      ? [op.owner, String(op.answered)]
      : [op.owner, String(op.answered), String(op.token), String(op.until)],
  )

const explains = (cause: Op, effect: Op): boolean =>
  cause.f === 'acquire' ? effect.f === 'release' && mayBeSameOwner(effect.owner, cause.owner) : effect.f === 'acquire'

const describeOperation = (op: Op): string => {
  if (op.f === 'release') return 'released the lock'
  return op.token === undefined ? 'acquired the lock' : `acquired the lock with token ${op.token}`
}
