/**
 * Causal consistency (CC), the weakest of the three variants in Bouajjani, Enea, Guerraoui and Hamza (POPL 2017): a
 * causal order extends program order, and every read is explained by some serialization of its causal past. Each read
 * may use a different serialization, so even a single session may see two concurrent writes first in one order and then
 * in the other.
 *
 * Decided exactly in O(n · sessions) if each value of a key is written once, by searching for the bad patterns in
 * `causality/patterns.ts`.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkCausality } from './causality/patterns.ts'

export default {
  summary: 'causally related writes are seen in order; concurrent writes in any order',
  ...defineLevel(checkCausality, 'causal'),
} satisfies CheckerPlugin
