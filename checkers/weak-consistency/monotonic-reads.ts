/**
 * Monotonic reads (Terry et al. 1994): a session never sees a key go back in time. Once a session has read a new value
 * of a key, it must not read an earlier value or the initial value again. Different sessions may see writes in
 * different orders, unlike in Viotti and Vukolić (2016). To require one order for all sessions, use causal convergence.
 *
 * Decided exactly in O(n) if each value of a key is written once.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { mergeSessionSearchResults } from './causality/finding.ts'
import { findNonMonotonicReads } from './causality/own-reads.ts'
import { findThinAirReads } from './causality/patterns.ts'

export default {
  summary: 'the reads of a session never go back',
  ...defineLevel(
    (sessions, meter) => mergeSessionSearchResults(findThinAirReads(sessions), findNonMonotonicReads(sessions, meter)),
    'monotonic-reads',
  ),
} satisfies CheckerPlugin
