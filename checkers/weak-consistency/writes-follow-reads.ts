/**
 * Writes follow reads (Terry et al. 1994), or session causality: a session that sees a write also sees what its writer
 * had read before. A violation is observable only if reads are monotonic, so monotonic reads is checked too. Sessions
 * may see writes in different orders; `causality/session-guarantees.ts` has the definition.
 *
 * Decided exactly in O(n · sessions) if each value of a key is written once.
 */
import type { CheckerPlugin } from '../core/checker.ts'
import { defineLevel } from './causality/define-level.ts'
import { checkSessionGuarantee } from './causality/session-guarantees.ts'

export default {
  summary: 'a client that sees a write also sees what the writer had read before; includes monotonic reads',
  ...defineLevel(checkSessionGuarantee('writes-follow-reads'), 'writes-follow-reads'),
} satisfies CheckerPlugin
