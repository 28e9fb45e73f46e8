/**
 * Causal memory (Ahamad, Neiger, Burns, Kohli and Hutto 1995; CM in Bouajjani, Enea, Guerraoui and Hamza,
 * POPL 2017): there is an order of cause and effect that holds program order, and for every session one
 * order of what precedes its operations causally that explains all its reads together. Sessions may
 * disagree on the order of concurrent writes. Stronger than causal consistency; neither stronger nor weaker
 * than causal convergence.
 *
 * Decided exactly where each value of a key is written once; see `causality/session-orders.ts` for the cost.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkCausalMemory } from './causality/session-orders.ts'

export default {
  summary: 'each session sees all writes in an order that respects causality',
  ...defineLevel(checkCausalMemory),
} satisfies CheckerPlugin
