export const readJobs = (effects) => {
    const jobs = new Map();
    for (const effect of effects) {
        const id = effect.value.job;
        const job = jobs.get(id) ?? { id, runs: [], outcomes: [] };
        jobs.set(id, job);
        if (effect.type === 'start')
            job.runs.push({ job, start: effect });
        else if (effect.type === 'state')
            job.outcomes.push(effect);
        else if (effect.type !== 'end')
            job[effect.type] ??= effect;
        else {
            const run = job.runs.find(({ start }) => start.seq === effect.value.start);
            if (run !== undefined)
                run.end = effect;
            if (effect.value.ok)
                job.success ??= effect;
        }
    }
    return [...jobs.values()];
};
/** Whether both effects exist, and `a` was recorded first. */
export const isBefore = (a, b) => a !== undefined && b !== undefined && a.seq < b.seq;
/** The jobs whose work the library has taken on but not finished, or whose state the report leaves open. */
export const listOwedJobs = ({ rules, states }, jobs) => {
    if (rules.merges === undefined)
        return jobs.filter(({ id, accepted, cancel, runs, success }) => {
            if (states[id] === 'pending')
                return true;
            if (accepted === undefined && runs.length === 0)
                return false;
            // Some libraries give a job up even if they refuse to cancel it, so any final state is enough after a cancel.
            return states[id] === undefined || (cancel === undefined && success === undefined);
        });
    if (jobs.some(({ cancel }) => cancel !== undefined))
        return [];
    const successes = jobs.flatMap(({ runs }) => runs).filter(({ end }) => end?.value.ok);
    const serves = ({ job, start }, { add }) => isBefore(add, start) && (rules.merges === 'runs-again' || !isBefore(job.accepted, add));
    return jobs.filter((job) => job.accepted && !successes.some((run) => serves(run, job)));
};
/** Whether a further read could still change the verdict on this group. */
export const isGroupSettled = (report) => listOwedJobs(report, readJobs(report.effects)).every(({ id }) => report.rules.merges === undefined && (report.states[id] ?? 'pending') !== 'pending');
