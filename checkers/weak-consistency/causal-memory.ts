/**
 * Causal memory (Ahamad, Neiger, Burns, Kohli and Hutto 1995; CM in Bouajjani, Enea, Guerraoui and Hamza, POPL 2017): a
 * causal order extends program order, and each session can serialize its causal past in one order that explains all of
 * its reads. Sessions may disagree on the order of concurrent writes. It is stronger than causal consistency and
 * incomparable with causal convergence.
 *
 * Decided exactly if each value of a key is written once; see `causality/session-orders.ts` for the cost.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkCausalMemory } from './causality/session-orders.ts'

export default {
  summary: 'each session sees all writes in an order that respects causality',
  ...defineLevel(checkCausalMemory, 'causal'),
} satisfies CheckerPlugin
