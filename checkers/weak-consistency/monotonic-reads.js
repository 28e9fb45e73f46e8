import { defineLevel } from './causality/define-level.ts';
import { mergeSessionSearchResults } from './causality/finding.ts';
import { findNonMonotonicReads } from './causality/own-reads.ts';
import { findThinAirReads } from './causality/patterns.ts';
export default {
    summary: 'the reads of a session never go back',
    ...defineLevel((sessions, meter) => mergeSessionSearchResults(findThinAirReads(sessions), findNonMonotonicReads(sessions, meter))),
};
