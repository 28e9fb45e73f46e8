import { defineLevel } from './causality/define-level.ts';
import { mergeSessionSearchResults } from './causality/finding.ts';
import { findReadYourWritesViolations } from './causality/own-reads.ts';
import { findThinAirReads } from './causality/patterns.ts';
export default {
    summary: 'a session sees its own writes',
    ...defineLevel((sessions, meter) => mergeSessionSearchResults(findThinAirReads(sessions), findReadYourWritesViolations(sessions, meter))),
};
