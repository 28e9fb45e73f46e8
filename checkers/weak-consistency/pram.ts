/**
 * PRAM, also called pipelined RAM or FIFO consistency (Lipton and Sandberg 1988): each session can arrange all writes
 * and its own reads in one order that respects every session's program order, so that each read returns the last write
 * to its key. Sessions may disagree on the order of writes that come from different sessions.
 *
 * Decided exactly if each value of a key is written once; see `causality/session-orders.ts` for the cost.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkPram } from './causality/session-orders.ts'

export default {
  summary: 'each session sees the writes of another session in the order in which they were made',
  ...defineLevel(checkPram, 'pram'),
} satisfies CheckerPlugin
