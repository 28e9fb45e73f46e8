import { isBefore } from './jobs.ts';
const describeStart = ({ job, start }) => `attempt ${start.value.attempt} of job ${job.id} started on ${start.by} (effect ${start.seq})`;
/** Whether no claim on the job can have expired before the effect. */
export const isProtected = ({ report, trustsClocks }, { add }, { ms }) => trustsClocks && add !== undefined && ms < add.ms + report.leaseMs;
const checkJob = (group, job) => {
    const { flag } = group;
    for (const run of job.runs) {
        const { start } = run;
        if (!isBefore(job.add, start))
            flag('phantom', `${describeStart(run)}, but nobody had added it`, job);
        if (job.duplicate)
            flag('phantom', `${describeStart(run)}, but it was rejected as a duplicate`, job);
        if (isBefore(job.removed, start) && isProtected(group, job, start))
            flag('ran-after-removal', `${describeStart(run)} after its removal (effect ${job.removed.seq})`, job);
        // An earlier attempt may start late, because its worker was paused between the claim and the start.
        const completion = job.outcomes.find((outcome) => isBefore(outcome, start) && start.value.attempt >= (outcome.value.attempt ?? Infinity));
        if (completion)
            flag('ran-after-completion', `${describeStart(run)} after attempt ${completion.value.attempt} had completed it (effect ${completion.seq})`, job);
    }
    const [first] = job.outcomes;
    const other = job.outcomes.find(({ value }) => value.state !== first.value.state);
    if (first && other)
        flag('changed-outcome', `job ${job.id} was ${first.value.state} (effect ${first.seq}), and then ${other.value.state} (effect ${other.seq})`, job);
    const failure = job.outcomes.find(({ value }) => value.state === 'failed');
    if ((failure || group.report.states[job.id] === 'failed') && !job.cancel) {
        const why = job.success
            ? `its handler returned (effect ${job.success.seq})`
            : 'it had attempts left';
        const when = failure ? ` (effect ${failure.seq})` : '';
        flag('failed', `job ${job.id} failed for good${when}, although ${why}`, job);
    }
};
/** A run counts as under way only if it recorded an end, because otherwise its worker may have been dead. */
const checkOverlaps = (group) => {
    const { report, jobs, flag } = group;
    const { concurrency = Infinity } = report.rules;
    // Cancelling a job may free its slot while its handler still runs.
    const runs = jobs.filter(({ cancel }) => cancel === undefined).flatMap((job) => job.runs);
    for (const run of runs) {
        if (!isProtected(group, run.job, run.start))
            continue;
        const others = runs.filter(({ job, start, end }) => isBefore(start, run.start) &&
            isBefore(run.start, end) &&
            isProtected(group, job, run.start));
        const during = (some) => `${describeStart(run)} while ${some.map(({ job, start }) => `job ${job.id} ran on ${start.by}`).join(' and ')}`;
        const twin = others.find(({ job }) => job === run.job);
        if (twin)
            flag('concurrent-runs', `${during([twin])}, and no claim can have expired`, run.job);
        else if (others.length >= concurrency)
            flag('over-limit', `${during(others)}; the limit is ${concurrency}`, run.job, ...others.map(({ job }) => job));
    }
};
const checkPair = ({ report: { rules }, trustsClocks, flag }, a, b) => {
    if (a.cancel || b.cancel)
        return;
    const [run] = b.runs;
    if (rules.ordered &&
        trustsClocks &&
        run &&
        isBefore(a.accepted, b.add) &&
        !isBefore(a.success, run.start))
        flag('out-of-order', `${describeStart(run)} before the earlier job ${a.id} had succeeded`, a, b);
    if (rules.unique &&
        isBefore(a.accepted, b.accepted) &&
        ![a, b].some(({ success }) => isBefore(success, b.accepted)))
        flag('not-unique', `jobs ${a.id} and ${b.id} were both accepted before either had succeeded`, a, b);
};
/** A rejected job needs a rival: another job that may have been unfinished during its add. */
const checkRejection = ({ report, jobs, flag }, job) => {
    const isRival = ({ add, duplicate, removed, outcomes }) => !duplicate &&
        isBefore(add, job.duplicate) &&
        ![removed, ...outcomes].some((end) => isBefore(end, job.add));
    if (!report.rules.unique)
        flag('dropped', `job ${job.id} was rejected, although its group allows duplicates`, job);
    else if (!jobs.some(isRival))
        flag('dropped', `job ${job.id} was rejected as a duplicate, although its group had no unfinished job`, job);
};
/** Whether the group could have broken its rule: a job was added while as many others were unfinished as the rule allows. */
export const isContended = ({ report: { rules }, jobs }) => {
    const limit = rules.concurrency ?? (rules.ordered || rules.unique ? 1 : 0);
    const kept = jobs.filter(({ cancel }) => cancel === undefined);
    const countUnfinished = (at) => kept.filter(({ add, accepted, success }) => accepted && isBefore(add, at) && !isBefore(success, at)).length;
    return limit === 0 || kept.some(({ add }) => countUnfinished(add) >= limit);
};
export const checkSafety = (group) => {
    checkOverlaps(group);
    for (const job of group.jobs) {
        checkJob(group, job);
        if (job.duplicate)
            checkRejection(group, job);
        for (const other of group.jobs)
            if (other !== job)
                checkPair(group, job, other);
    }
};
