import { makeUnjudgedVerdict } from '../../results/unjudged.ts';
import { backends } from '../run/backends.ts';
/** Creates the job for one run of a hunt or campaign. A simulated run keeps no files, because its seed reproduces it. */
export const makeSearchJob = (spec) => ({
    spec,
    keep: backends[spec.cluster].isInMemory ? 'never' : 'unless-valid',
    isSearch: true,
});
/** The result of a run that failed before it got a verdict. */
export const failedResult = ({ spec }, reason, tookMs = 0) => ({
    verdict: makeUnjudgedVerdict(`${spec.system}, seed ${spec.seed}`, reason),
    tookMs,
});
/** The verdict in one line. */
export const describeResult = ({ verdict, report }) => report?.says ?? verdict.anomalies[0]?.summary ?? verdict.reasons[0]?.message ?? verdict.outcome;
/** A run in a few words, for progress lines. */
export const describeRun = (spec) => {
    const { workload, nodes, timeLimitS, concurrency, schedule } = spec;
    const faults = [...new Set(schedule.episodes.map(({ fault }) => fault))];
    const load = schedule.calls ? `${schedule.calls.length} operations` : `${concurrency} clients`;
    return `${workload}, ${nodes} nodes, ${load}, ${timeLimitS} s, ${faults.join(', ') || 'no faults'}`;
};
