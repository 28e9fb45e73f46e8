/**
 * Read your writes (Terry et al. 1994): the reads of a session see its earlier writes. In each session, and for each
 * key, a read that follows the session's write w must return w or a possibly newer value: not the initial value, and
 * not a value that the session read or wrote before w. A read must never return a value that the session only wrote
 * later.
 *
 * The formula of Viotti and Vukolić (2016) is weaker: it leaves the order of the writes to other guarantees, so that a
 * session may write 1, then 2, and read 1.
 *
 * Decided exactly in O(n) if each value of a key is written once.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { mergeSessionSearchResults } from './causality/finding.ts'
import { findReadYourWritesViolations } from './causality/own-reads.ts'
import { findThinAirReads } from './causality/patterns.ts'

export default {
  summary: 'a session sees its own writes',
  ...defineLevel(
    (sessions, meter) =>
      mergeSessionSearchResults(findThinAirReads(sessions), findReadYourWritesViolations(sessions, meter)),
    'read-your-writes',
  ),
} satisfies CheckerPlugin
