import { defineLevel } from './causality/define-level.ts';
import { checkPram } from './causality/session-orders.ts';
export default {
    summary: 'each session sees the writes of another session in the order in which they were made',
    ...defineLevel(checkPram),
};
