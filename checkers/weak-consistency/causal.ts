/**
 * Causal consistency, the weakest of the three that Bouajjani, Enea, Guerraoui and Hamza tell apart
 * (POPL 2017): there is an order of cause and effect that holds program order, and every read returns
 * what some order of the operations before it would return; each read may choose an order of its own.
 * So two concurrent writes may be seen now in one order, now in the other, even by one session.
 *
 * Decided exactly in O(n · sessions) where each value of a key is written once, by the absence of the
 * bad patterns in `causality/patterns.ts`.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkCausality } from './causality/patterns.ts'

export default {
  summary: 'causally related writes are seen in order; concurrent writes in any order',
  ...defineLevel(checkCausality),
} satisfies CheckerPlugin
