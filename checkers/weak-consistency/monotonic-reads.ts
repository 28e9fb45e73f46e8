/**
 * Monotonic reads (Terry et al. 1994): the reads of a session never go back. In each session, and for each key, once a read
 * has returned a new value, no later read may return an earlier one or the initial value. Sessions may see writes in
 * different orders, unlike in Viotti and Vukolić (2016); causal convergence has one order for all.
 *
 * Decided exactly in O(n) if each value of a key is written once.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { mergeFound } from './causality/finding.ts'
import { findNonMonotonicReads } from './causality/own-reads.ts'
import { findThinAir } from './causality/patterns.ts'

export default {
  summary: 'the reads of a session never go back',
  ...defineLevel((sessions, meter) =>
    mergeFound(findThinAir(sessions), findNonMonotonicReads(sessions, meter)),
  ),
} satisfies CheckerPlugin
