/** A violation of a consistency level, with the operations that prove it. */
import type { ResourceMeter } from '../../shared/limits.ts'
import type { ProofEdge } from './session-history.ts'
import type { RegisterSessions } from './sessions.ts'

export interface SessionViolation {
  readonly type:
    | 'thin-air-read'
    | 'cyclic-co'
    | 'write-co-init-read'
    | 'write-co-read'
    | 'cyclic-cf'
    | 'write-hb-init-read'
    | 'cyclic-hb'
    | 'non-monotonic-read'
    | 'future-read'
    | 'read-your-writes'
    | 'monotonic-writes'
    | 'writes-follow-reads'
    | 'pram'
  /** The operations that prove the violation. The list is unsorted and may contain duplicates. */
  readonly ops: readonly number[]
  /** The ordering edges that make up the proof. If there is a cycle, its edges come first. */
  readonly steps: readonly ProofEdge[]
  /** The read that returned a wrong value. */
  readonly read?: number
  /** The operation that rules out that value, such as a newer write that the read should have seen. */
  readonly by?: number
}

export interface SessionSearchResult {
  /** The first violations found, at most `MAX_FINDINGS` of each type. */
  readonly findings: readonly SessionViolation[]
  /** The number of violations, including those that `findings` omits. */
  readonly total: number
}

/** Searches sessions for violations of one consistency level. @throws LimitExceededError */
export type SessionSearch = (sessions: RegisterSessions, meter: ResourceMeter) => SessionSearchResult

/** The maximum number of findings reported per type. */
export const MAX_FINDINGS = 10

export const mergeSessionSearchResults = (
  one: SessionSearchResult,
  other: SessionSearchResult,
): SessionSearchResult => ({
  findings: [...one.findings, ...other.findings],
  total: one.total + other.total,
})
