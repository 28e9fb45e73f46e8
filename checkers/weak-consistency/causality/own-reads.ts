/**
 * Checks read your writes and monotonic reads (Terry et al. 1994). Both constrain the operations of one session on one
 * key, regardless of the other sessions.
 *
 * Each check makes one O(n) pass, session by session, with one table indexed by key and one by write. The tables are
 * never cleared; entries left by another session are ignored.
 *
 * Example: a session that reads 1, 2, 1 violates monotonic reads. A session that reads 1, writes 2 and reads 1 violates
 * read your writes.
 */
import { NONE } from '../../core/history/history.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { PROCESS, WR } from '../../shared/relations.ts'
import { bucketSort } from '../../shared/sorting.ts'
import { MAX_FINDINGS, type SessionSearchResult, type SessionViolation } from './finding.ts'
import { INITIAL, type ProofEdge } from './session-history.ts'
import { isWrite, type RegisterSessions } from './sessions.ts'

/**
 * Finds violations of monotonic reads: a session reads a new value, and then the initial value or a value that it had
 * read earlier.
 */
export const findNonMonotonicReads = (sessions: RegisterSessions, meter: ResourceMeter): SessionSearchResult => {
  const found = new ViolationsByKey()
  const { size, session, source, transactions } = sessions
  const { key, keys } = transactions
  /** The most recent read of each key, and the most recent read of each write. */
  const lastRead = new Int32Array(keys).fill(NONE)
  const lastReadOf = new Int32Array(size).fill(NONE)
  for (const op of bucketSort(session, sessions.sessions).items) {
    meter.step()
    const from = source[op]!
    if (from < 0 && from !== INITIAL) continue
    const last = lastRead[key[op]!]!
    if (isSameSession(sessions, last, op) && source[last] !== from) {
      const earlier = from === INITIAL ? NONE : lastReadOf[from]!
      if (from === INITIAL || isSameSession(sessions, earlier, op)) found.add(key[op]!, { read: op, by: last, earlier })
    }
    lastRead[key[op]!] = op
    if (from >= 0) lastReadOf[from] = op
  }
  return found.all(({ read, by, earlier }) => ({
    type: 'non-monotonic-read',
    ops: [source[by]!, ...evidenceOfEarlierRead(sessions, read, earlier), by, read],
    steps: [...(earlier === NONE ? [] : [programOrderStep(earlier, by)]), programOrderStep(by, read)],
    read,
    by,
  }))
}

/**
 * Finds violations of read your writes. After writing a key, a session reads its initial value, or a value that the
 * session had read or written earlier. Also finds reads of a value that the session writes only later.
 */
export const findReadYourWritesViolations = (sessions: RegisterSessions, meter: ResourceMeter): SessionSearchResult => {
  const found = new ViolationsByKey()
  const { size, session, source, transactions } = sessions
  const { key, keys } = transactions
  const lastWrite = new Int32Array(keys).fill(NONE)
  const firstReadOf = new Int32Array(size).fill(NONE)
  for (const op of bucketSort(session, sessions.sessions).items) {
    meter.step()
    const from = source[op]!
    const ownWrite = lastWrite[key[op]!]!
    if (from >= 0 && session[from] === session[op]) {
      if (from > op) found.add(key[op]!, { read: op, by: from, earlier: NONE })
      else if (from !== ownWrite) found.add(key[op]!, { read: op, by: ownWrite, earlier: from })
    } else if (from >= 0) {
      const earlier = firstReadOf[from]!
      if (!isSameSession(sessions, earlier, op)) firstReadOf[from] = op
      else if (isSameSession(sessions, ownWrite, op) && ownWrite >= earlier)
        found.add(key[op]!, { read: op, by: ownWrite, earlier })
    } else if (from === INITIAL && isSameSession(sessions, ownWrite, op))
      found.add(key[op]!, { read: op, by: ownWrite, earlier: NONE })
    if (isWrite(sessions, op)) lastWrite[key[op]!] = op
  }
  return found.all(({ read, by, earlier }) =>
    by > read
      ? {
          type: 'future-read',
          ops: [read, by],
          steps: [programOrderStep(read, by), { from: by, to: read, relation: WR, read }],
          read,
          by,
        }
      : {
          type: 'read-your-writes',
          ops: [...evidenceOfEarlierRead(sessions, read, earlier), by, read],
          steps: [
            ...(earlier === NONE || earlier === by ? [] : [programOrderStep(earlier, by)]),
            programOrderStep(by, read),
          ],
          read,
          by,
        },
  )
}

const isSameSession = ({ session }: RegisterSessions, other: number, op: number): boolean =>
  other !== NONE && session[other] === session[op]

const programOrderStep = (from: number, to: number): ProofEdge => ({
  from,
  to,
  relation: PROCESS,
  read: NONE,
})

/**
 * The operations that show that the session had seen the read's value before: the write of that value, and the earlier
 * read of it.
 */
const evidenceOfEarlierRead = ({ source }: RegisterSessions, read: number, earlier: number): number[] => [
  ...(source[read]! < 0 ? [] : [source[read]!]),
  ...(earlier === NONE ? [] : [earlier]),
]

interface Violation {
  readonly read: number
  readonly by: number
  /** The earlier operation in which the session wrote or read the same value, or NONE. */
  readonly earlier: number
}

/** Keeps only the first violation found for each key. */
class ViolationsByKey {
  private readonly byKey = new Map<number, Violation>()

  add(key: number, violation: Violation): void {
    if (!this.byKey.has(key)) this.byKey.set(key, violation)
  }

  all(finding: (violation: Violation) => SessionViolation): SessionSearchResult {
    const findings = [...this.byKey.values()].slice(0, MAX_FINDINGS).map(finding)
    return { findings, total: this.byKey.size }
  }
}
