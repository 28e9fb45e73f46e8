import { defineLevel } from './causality/define-level.ts';
import { checkSessionGuarantee } from './causality/session-guarantees.ts';
export default {
    summary: 'a client that sees a session’s write also sees that session’s earlier writes; includes monotonic reads',
    ...defineLevel(checkSessionGuarantee('monotonic-writes')),
};
