import { defineLevel } from './causality/define-level.ts';
import { checkSessionGuarantee } from './causality/session-guarantees.ts';
export default {
    summary: 'a client that sees a write also sees what the writer had read before; includes monotonic reads',
    ...defineLevel(checkSessionGuarantee('writes-follow-reads')),
};
