import { defineOptions } from '../../shared/checker-options.ts';
import { readEpisodes } from '../../shared/fault-events.ts';
import { graceOption } from '../../shared/lifetime.ts';
import { defineRuleChecker } from '../../shared/rules.ts';
import { describeEffects } from './effects.ts';
import { listOwedJobs, readJobs } from './jobs.ts';
import { checkSafety, isContended, isProtected } from './safety.ts';
import { isReport, shapes } from './shapes.ts';
/** The default grace period. It is long, because a claim must expire before another worker can take the job. */
export const JOB_GRACE_MS = 20000;
/** When a job last succeeded, on the clock of the effects. A queue that still works off its backlog is not stuck. */
const findLastSuccessMs = (history) => {
    let last = -Infinity;
    for (const { invoke, completion, outcome } of history.operations()) {
        const report = completion?.value;
        if (invoke.f !== 'read' || outcome !== 'ok' || !report || !isReport(report))
            continue;
        for (const { type, value, ms } of report.effects)
            if (type === 'end' && value.ok)
                last = Math.max(last, ms);
    }
    return last;
};
/** @returns the reason for an unknown verdict */
const judgeGroup = (context, around) => {
    const { graceMs, lastSuccessMs, trustsClocks, stats, contendedByMode } = around;
    const updates = context.updates.filter(({ outcome }) => outcome === 'ok');
    const read = context.reads.at(-1);
    // An add that timed out may have created a job.
    const mayHaveJobs = context.updates.some(({ outcome }) => outcome !== 'fail');
    if (read === undefined)
        return mayHaveJobs ? 'no read shows how its jobs ended' : undefined;
    const report = read.value;
    context.meter.step();
    const jobs = readJobs(report.effects);
    const flag = (type, summary, ...involved) => {
        const proof = context.updates.filter(({ value }) => involved.some(({ id }) => id === value.job));
        context.report(type, `in the mode ${report.mode}, ${summary}`, ...proof, read);
        context.explain(type, () => describeEffects(report, involved));
    };
    const group = { report, jobs, trustsClocks, flag };
    checkSafety(group);
    contendedByMode.set(report.mode, contendedByMode.get(report.mode) || isContended(group));
    const runs = jobs.flatMap((job) => job.runs);
    stats.jobs += jobs.filter(({ accepted }) => accepted).length;
    stats.runs += runs.length;
    stats.protectedRuns += runs.filter(({ job, start }) => isProtected(group, job, start)).length;
    stats.knownCompletions += jobs.filter(({ outcomes }) => outcomes.some(({ value }) => value.attempt !== undefined)).length;
    const isAfter = (ms) => updates.every((update) => context.isOverdue(update, read, ms));
    const isOverdue = updates.length > 0 && isAfter(graceMs) && report.ms - lastSuccessMs >= graceMs;
    const open = listOwedJobs(report, jobs);
    for (const job of open) {
        const state = report.states[job.id];
        if (report.rules.merges !== undefined) {
            if (isOverdue)
                flag('lost', `no run that began after the add of job ${job.id} has done its work`, job);
        }
        else if (state === 'pending') {
            if (isOverdue)
                flag('unfinished', `job ${job.id} is still pending, and no job has succeeded for ${graceMs / 1000} s`, job);
        }
        else if (state !== undefined && state !== 'failed' && isAfter(0))
            flag('lost', `job ${job.id} is ${state}, although no run of it has succeeded`, job);
    }
    const unseen = updates.find(({ f, value }) => f === 'add' && !jobs.some(({ id, accepted }) => id === value.job && accepted));
    if (unseen !== undefined)
        return `the last read lacks ${context.name(unseen)}`;
    const [job] = open;
    if (job === undefined)
        return undefined;
    const advice = report.states[job.id] === 'pending' ? '; lower the rate, or raise grace-ms' : '';
    return `no read shows how job ${job.id} ended${advice}`;
};
export const createJobQueueChecker = (graceMs) => (history, limits) => {
    const trustsClocks = !readEpisodes(history).some(({ fault }) => fault.startsWith('clock'));
    const stats = { jobs: 0, runs: 0, protectedRuns: 0, knownCompletions: 0 };
    const contendedByMode = new Map();
    const lastSuccessMs = findLastSuccessMs(history);
    const around = { graceMs, lastSuccessMs, trustsClocks, stats, contendedByMode };
    const check = defineRuleChecker('job-queue', shapes, (group) => judgeGroup(group, around));
    const verdict = check(history, limits);
    const idleModes = [...contendedByMode.keys()].filter((mode) => !contendedByMode.get(mode));
    const idle = `too few jobs were unfinished at once to test the rule of ${idleModes.join(', ')}`;
    const notes = [
        ...(idleModes.length > 0 ? [idle] : []),
        ...(trustsClocks
            ? []
            : ['overlaps and order were not judged, because clock faults can expire claims']),
        ...(stats.runs > 0 && stats.knownCompletions === 0
            ? [
                'runs after a completion were not judged, because the library never said which attempt completed a job',
            ]
            : []),
    ];
    const common = { stats: { ...verdict.stats, ...stats }, ...(notes.length > 0 && { notes }) };
    if (verdict.valid !== true)
        return { ...verdict, ...common };
    const vacuous = (reason) => ({ valid: 'unknown', code: 'vacuous', reason, ...common });
    if ((trustsClocks ? stats.protectedRuns : stats.runs) === 0)
        return vacuous('no job started within a lease of its add');
    return idleModes.length === contendedByMode.size ? vacuous(idle) : { ...verdict, ...common };
};
export default {
    summary: 'every accepted job succeeds, final states are final, and groups keep their limits and order',
    check: createJobQueueChecker(JOB_GRACE_MS),
    configurable: defineOptions({ 'grace-ms': { ...graceOption['grace-ms'], default: JOB_GRACE_MS } }, (given) => createJobQueueChecker(given['grace-ms'])),
};
