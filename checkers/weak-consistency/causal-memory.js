import { defineLevel } from './causality/define-level.ts';
import { checkCausalMemory } from './causality/session-orders.ts';
export default {
    summary: 'each session sees all writes in an order that respects causality',
    ...defineLevel(checkCausalMemory),
};
