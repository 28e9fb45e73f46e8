import { defineLevel } from './causality/define-level.ts';
import { checkCausality } from './causality/patterns.ts';
export default {
    summary: 'causally related writes are seen in order; concurrent writes in any order',
    ...defineLevel(checkCausality),
};
