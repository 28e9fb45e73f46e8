import { NONE, OK } from '../core/history/history.ts';
import { defineOptions } from '../shared/checker-options.ts';
import { checkWorkLifecycle, graceOption } from '../shared/lifetime.ts';
import { defineRuleChecker, GRACE_MS, } from '../shared/rules.ts';
/**
 * - `step`: one step. `retry`: a step that throws in its first run. `parallel`: two steps at once. `sleep`: a durable timer.
 * - `child`: a child workflow with one step. `queued`: the same through the engine's queue, so any worker may run it.
 */
export const stageKinds = ['step', 'retry', 'parallel', 'sleep', 'child', 'queued'];
/** The names of a stage's steps, such as `2` or `2a`. */
const listStepNames = (kind, nth) => {
    if (kind === 'sleep')
        return [];
    return kind === 'parallel' ? [`${nth}a`, `${nth}b`] : [`${nth}`];
};
const states = ['unknown', 'running', 'completed', 'failed'];
const isRun = (run) => typeof run?.step === 'string' &&
    [run.seq, run.since].every(Number.isInteger) &&
    run.saw instanceof Object;
const isStatus = ({ state, runs, completedBy = 0 }) => states.includes(state) &&
    Number.isInteger(completedBy) &&
    Array.isArray(runs) &&
    runs.every(isRun);
const hasEnded = ({ state }) => state === 'completed' || state === 'failed';
const hasStages = ({ stages }) => Array.isArray(stages) && stages.every((kind) => stageKinds.includes(kind));
const describeRun = ({ step, by, seq }) => `run ${seq} of step ${step} on ${by}`;
const listSightings = (read, steps) => {
    const { runs, state, output, completedBy = Infinity } = read.value;
    const inRuns = runs.flatMap((run) => Object.entries(run.saw).map(([step, result]) => ({
        step,
        result,
        seq: run.seq,
        observer: describeRun(run),
        read,
    })));
    if (state !== 'completed')
        return inRuns;
    return [
        ...inRuns,
        ...steps.map((step) => ({
            step,
            result: output?.[step] ?? null,
            seq: completedBy,
            observer: 'the output',
            read,
        })),
    ];
};
const checkResults = ({ reads, updates, report, meter }) => {
    const steps = updates[0]?.value.stages.flatMap(listStepNames) ?? [];
    const firstSightings = new Map();
    for (const read of reads) {
        const runs = new Map(read.value.runs.map((run) => [run.seq, run]));
        for (const sighting of listSightings(read, steps)) {
            meter.step();
            const { step, result, seq, observer } = sighting;
            const saw = `${observer} saw ${JSON.stringify(result)} as the result of step ${step}`;
            const source = runs.get(result);
            if (source?.step !== step || source.seq >= seq)
                report('invented-result', `${saw}, which no earlier run of that step returned`, ...updates, read);
            const first = firstSightings.get(step) ?? sighting;
            if (seq <= first.seq)
                firstSightings.set(step, sighting);
            if (first.result !== result)
                report('changed-result', `${saw}, but ${first.observer} saw ${JSON.stringify(first.result)}`, ...updates, first.read, read);
        }
        for (const run of runs.values()) {
            const first = firstSightings.get(run.step);
            if (first !== undefined && first.seq < run.since)
                report('ran-again', `${describeRun(run)} began after ${first.observer} had seen the step's result`, ...updates, first.read, read);
        }
    }
};
const checkOutcome = ({ reads, updates, report, name, precedes }) => {
    const ended = reads.filter(({ value }) => hasEnded(value));
    for (const end of ended) {
        const { state, error } = end.value;
        if (state === 'failed')
            report('failed', `the workflow's code lets no error escape, but ${name(end)} found it failed: ${error}`, ...updates, end);
        const later = reads.find((read) => read.value.state !== state && read.value.state !== 'unknown' && precedes(end, read));
        if (later !== undefined)
            report('changed-outcome', `${name(end)} found the workflow ${state}, and ${name(later)} ${later.value.state}`, ...updates, end, later);
    }
};
/** Counts the steps that have run, and the workflow's end. An engine that only repeats a step makes no progress. */
export const countProgress = (status) => status && isStatus(status)
    ? new Set(status.runs.map(({ step }) => step)).size + Number(hasEnded(status))
    : 0;
/**
 * Finds the last read that showed progress of any workflow. An engine that works off a backlog is not stuck.
 * @returns the position of the read's completion, and whether any step ran
 */
const findProgress = (history) => {
    const { type, f, key, value } = history.columns;
    const countByKey = new Map();
    const found = { end: NONE, hasRuns: false };
    for (let position = 0; position < history.length; position++) {
        if (type[position] !== OK || history.fs[f[position]] !== 'read')
            continue;
        const status = value.at(position);
        const count = countProgress(status);
        if (count <= (countByKey.get(key[position]) ?? 0))
            continue;
        countByKey.set(key[position], count);
        found.end = position;
        found.hasRuns ||= status.runs.length > 0;
    }
    return found;
};
/** @returns the reason for an unknown verdict */
const judgeWorkflow = (workflow, graceMs, progress) => {
    const { reads, updates, isOverdue } = workflow;
    checkResults(workflow);
    checkOutcome(workflow);
    const isStuck = ({ end }, read, ms) => isOverdue({ end: Math.max(end, progress) }, read, ms);
    const reason = checkWorkLifecycle({ ...workflow, isOverdue: isStuck }, 'workflow', graceMs);
    // A fault may lose a workflow that has completed, and a start that timed out may have created one.
    const hasFinalRead = reads.some((read) => isOverdue({ end: NONE }, read, 0));
    const mayExist = updates.some(({ outcome }) => outcome !== 'fail');
    return (reason ?? (mayExist && !hasFinalRead ? 'no read succeeded after the last fault' : undefined));
};
const shapes = {
    start: [`{stages: […]} with ${stageKinds.join(', ')}`, hasStages],
    read: ['{state, runs: [{step, seq, by, since, saw}, …]}', isStatus],
};
export const createWorkflowStepsChecker = (graceMs) => (history, limits) => {
    const { end, hasRuns } = findProgress(history);
    const check = defineRuleChecker('workflow-steps', shapes, (workflow) => judgeWorkflow(workflow, graceMs, end));
    const verdict = check(history, limits);
    if (verdict.valid !== true || hasRuns)
        return verdict;
    return { ...verdict, valid: 'unknown', code: 'vacuous', reason: 'no step ran' };
};
export default {
    summary: 'every workflow completes, and each step keeps the one result that the engine recorded',
    check: createWorkflowStepsChecker(GRACE_MS),
    configurable: defineOptions(graceOption, (given) => createWorkflowStepsChecker(given['grace-ms'])),
};
