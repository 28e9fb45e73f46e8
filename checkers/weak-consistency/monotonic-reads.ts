/**
 * Monotonic reads (Terry et al. 1994): the reads of a session never go back. In each session, and for each key,
 * a read must not return a value that the session read before it read another one, nor the initial value after
 * another one. Sessions may see writes in different orders, unlike in Viotti and Vukolić (2016); causal
 * convergence has one order for all.
 *
 * Decided exactly in O(n) if each value of a key is written once.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { both } from './causality/finding.ts'
import { findNonMonotonicReads } from './causality/own-reads.ts'
import { findThinAir } from './causality/patterns.ts'

export default {
  summary: 'the reads of a session never go back',
  ...defineLevel((sessions, meter) =>
    both(findThinAir(sessions), findNonMonotonicReads(sessions, meter)),
  ),
} satisfies CheckerPlugin
