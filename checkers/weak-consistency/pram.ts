/**
 * PRAM, pipelined RAM or FIFO consistency (Lipton and Sandberg 1988): for every session there is one order
 * of all writes and of its own reads that holds the program order of every session, in which each of its
 * reads returns the last write of its key. Sessions may disagree on the order of writes of different ones.
 *
 * Decided exactly where each value of a key is written once; see `causality/session-orders.ts` for the cost.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkPram } from './causality/session-orders.ts'

export default {
  summary: 'each session sees the writes of another session in the order in which they were made',
  ...defineLevel(checkPram),
} satisfies CheckerPlugin
