/**
 * Monotonic writes (Terry et al. 1994): a session that sees a write also sees the earlier writes of the same session. A
 * violation is observable only if reads are monotonic, so monotonic reads is checked too. Sessions may see writes of
 * different sessions in different orders; `causality/session-guarantees.ts` has the definition.
 *
 * Decided exactly in O(n · sessions) if each value of a key is written once.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkSessionGuarantee } from './causality/session-guarantees.ts'

export default {
  summary: 'a client that sees a session’s write also sees that session’s earlier writes; includes monotonic reads',
  ...defineLevel(checkSessionGuarantee('monotonic-writes'), 'monotonic-writes'),
} satisfies CheckerPlugin
