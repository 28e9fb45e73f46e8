/**
 * Causal convergence (CCv; Bouajjani, Enea, Guerraoui and Hamza, POPL 2017): causal consistency, and
 * all replicas order the writes alike. There is one total order of all operations that holds the order
 * of cause and effect, and every read returns the value of the last write of its key, in that order,
 * among the operations that precede it causally. What Viotti and Vukolić (2016) call causal consistency
 * is this.
 *
 * Decided exactly in O(n · sessions) where each value of a key is written once.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkConvergence } from './causality/patterns.ts'

export default {
  summary: 'causal consistency in which all replicas agree on one order of the writes',
  ...defineLevel(checkConvergence),
} satisfies CheckerPlugin
