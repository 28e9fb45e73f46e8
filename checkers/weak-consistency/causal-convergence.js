import { defineLevel } from './causality/define-level.ts';
import { checkConvergence } from './causality/patterns.ts';
export default {
    summary: 'causal consistency in which all replicas agree on one order of the writes',
    ...defineLevel(checkConvergence),
};
