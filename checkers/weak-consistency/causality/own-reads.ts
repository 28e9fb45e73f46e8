/**
 * Checks read your writes and monotonic reads (Terry et al. 1994). Both constrain the operations of one session on one key,
 * regardless of the other sessions.
 *
 * Each check makes one O(n) pass, session by session, with one table indexed by key and one by write. The tables are never
 * cleared; entries left by another session are ignored.
 *
 * Example: a session that reads 1, 2, 1 violates monotonic reads. A session that reads 1, writes 2 and reads 1 violates read
 * your writes.
 */
import { NONE } from '../../core/history/history.ts'
import type { Meter } from '../../shared/limits.ts'
import { PROCESS, WR } from '../../shared/relations.ts'
import { bucketSort } from '../../shared/sorting.ts'
import { type Finding, type Found, MAX_FINDINGS } from './finding.ts'
import { INITIAL, type Step } from './session-history.ts'
import { isWrite, type Sessions } from './sessions.ts'

/** Finds reads that go back to the initial value, or to an earlier read's value, after the session has read a different one. */
export const findNonMonotonicReads = (sessions: Sessions, meter: Meter): Found => {
  const found = new Violations()
  const { size, session, source, transactions } = sessions
  const { key, keys } = transactions
  /** The last read of each key, and of each write, so far. */
  const lastRead = new Int32Array(keys).fill(NONE)
  const lastReadOf = new Int32Array(size).fill(NONE)
  for (const op of bucketSort(session, sessions.sessions).items) {
    meter.step()
    const from = source[op]!
    if (from < 0 && from !== INITIAL) continue
    const last = lastRead[key[op]!]!
    if (isOwn(sessions, last, op) && source[last] !== from) {
      const earlier = from === INITIAL ? NONE : lastReadOf[from]!
      if (from === INITIAL || isOwn(sessions, earlier, op))
        found.add(key[op]!, { read: op, by: last, earlier })
    }
    lastRead[key[op]!] = op
    if (from >= 0) lastReadOf[from] = op
  }
  return found.all(({ read, by, earlier }) => ({
    type: 'non-monotonic-read',
    ops: [source[by]!, ...seenBefore(sessions, read, earlier), by, read],
    steps: [...(earlier === NONE ? [] : [then(earlier, by)]), then(by, read)],
    read,
    by,
  }))
}

/**
 * Finds reads that miss the session's own write: they return the initial value, or a value that the session had read or
 * written before that write. Also finds reads of a value that the session writes only later.
 */
export const findUnreadWrites = (sessions: Sessions, meter: Meter): Found => {
  const found = new Violations()
  const { size, session, source, transactions } = sessions
  const { key, keys } = transactions
  const lastWrite = new Int32Array(keys).fill(NONE)
  const firstReadOf = new Int32Array(size).fill(NONE)
  for (const op of bucketSort(session, sessions.sessions).items) {
    meter.step()
    const from = source[op]!
    const own = lastWrite[key[op]!]!
    if (from >= 0 && session[from] === session[op]) {
      if (from > op) found.add(key[op]!, { read: op, by: from, earlier: NONE })
      else if (from !== own) found.add(key[op]!, { read: op, by: own, earlier: from })
    } else if (from >= 0) {
      const earlier = firstReadOf[from]!
      if (!isOwn(sessions, earlier, op)) firstReadOf[from] = op
      else if (isOwn(sessions, own, op) && own >= earlier)
        found.add(key[op]!, { read: op, by: own, earlier })
    } else if (from === INITIAL && isOwn(sessions, own, op))
      found.add(key[op]!, { read: op, by: own, earlier: NONE })
    if (isWrite(sessions, op)) lastWrite[key[op]!] = op
  }
  return found.all(({ read, by, earlier }) =>
    by > read
      ? {
          type: 'future-read',
          ops: [read, by],
          steps: [then(read, by), { from: by, to: read, relation: WR, read }],
          read,
          by,
        }
      : {
          type: 'read-your-writes',
          ops: [...seenBefore(sessions, read, earlier), by, read],
          steps: [
            ...(earlier === NONE || earlier === by ? [] : [then(earlier, by)]),
            then(by, read),
          ],
          read,
          by,
        },
  )
}

const isOwn = ({ session }: Sessions, other: number, op: number): boolean =>
  other !== NONE && session[other] === session[op]

const then = (from: number, to: number): Step => ({ from, to, relation: PROCESS, read: NONE })

/** The evidence that the session had already seen the value: its write and the earlier read of it. */
const seenBefore = ({ source }: Sessions, read: number, earlier: number): number[] => [
  ...(source[read]! < 0 ? [] : [source[read]!]),
  ...(earlier === NONE ? [] : [earlier]),
]

interface Violation {
  readonly read: number
  readonly by: number
  /** The operation in which the session first wrote or previously read the value, or NONE. */
  readonly earlier: number
}

/** The first violation of each key. */
class Violations {
  private readonly byKey = new Map<number, Violation>()

  add(key: number, violation: Violation): void {
    if (!this.byKey.has(key)) this.byKey.set(key, violation)
  }

  all(finding: (violation: Violation) => Finding): Found {
    const findings = [...this.byKey.values()].slice(0, MAX_FINDINGS).map(finding)
    return { findings, total: this.byKey.size }
  }
}
