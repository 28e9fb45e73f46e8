/**
 * Causal convergence (CCv; Bouajjani, Enea, Guerraoui and Hamza, POPL 2017): causal consistency in which all replicas
 * order the writes the same way. One total order of all operations extends the causal order, and every read returns the
 * write to its key that is last in that order among the writes in the read's causal past. Viotti and Vukolić (2016)
 * call this model causal consistency.
 *
 * Decided exactly in O(n · sessions) if each value of a key is written once.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkConvergence } from './causality/patterns.ts'

export default {
  summary: 'causal consistency in which all replicas agree on one order of the writes',
  ...defineLevel(checkConvergence, 'causal'),
} satisfies CheckerPlugin
