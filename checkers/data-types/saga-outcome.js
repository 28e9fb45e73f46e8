import { defineOptions } from '../shared/checker-options.ts';
import { checkWorkLifecycle, graceOption } from '../shared/lifetime.ts';
import { defineRuleChecker, GRACE_MS, } from '../shared/rules.ts';
const states = ['unknown', 'running', 'completed', 'compensated'];
const isStatus = ({ state, steps }) => states.includes(state) && Array.isArray(steps) && steps.every(Array.isArray);
/** Whether any step of the saga has been done and not compensated. */
export const hasUncompensatedStep = ({ steps }) => steps.some(([done, undone]) => done > undone);
/**
 * The verdict is unknown if no saga completes and at least this many are compensated needlessly. Compensating every saga is
 * legal, but such a run tests nothing.
 */
const MAX_NEEDLESS_COMPENSATIONS = 20;
export const createSagaOutcomeChecker = (graceMs) => Object.assign((history, limits) => {
    const ended = { completed: 0, givenUp: 0 };
    const verdict = checkSagas(graceMs, ended)(history, limits);
    if (verdict.valid !== true ||
        ended.completed > 0 ||
        ended.givenUp < MAX_NEEDLESS_COMPENSATIONS)
        return verdict;
    const reason = `no saga completed; ${ended.givenUp} were compensated although no service had to refuse`;
    return { ...verdict, valid: 'unknown', reason, code: 'vacuous' };
}, checkSagas(graceMs, { completed: 0, givenUp: 0 }));
/**
 * Checks each saga.
 * @param ended counts the sagas that completed, and those that were compensated needlessly
 */
const checkSagas = (graceMs, ended) => defineRuleChecker('saga-outcome', { start: ['any value', () => true], read: ['{state, steps: [[done, undone], …]}', isStatus] }, (saga) => {
    const { reads, updates, report, name, isOverdue } = saga;
    for (const read of reads)
        checkSteps(saga, read);
    const [completed, compensated] = states
        .slice(2)
        .map((state) => reads.find(({ value }) => value.state === state));
    if (completed)
        ended.completed++;
    if (compensated && updates.every(({ value }) => value.refusedAt === null))
        ended.givenUp++;
    if (completed && compensated)
        report('changed-outcome', `${name(completed)} found the saga completed, and ${name(compensated)} compensated`, completed, compensated);
    const [first, last] = [reads.find(({ value }) => hasUncompensatedStep(value)), reads.at(-1)];
    const isOrphan = last?.value.state === 'unknown' && hasUncompensatedStep(last.value);
    if (isOrphan && isOverdue(first, last, graceMs))
        report('uncompensated', `${name(last)} still found a step done, and the coordinator has no such saga`, ...updates, first, last);
    return (checkWorkLifecycle(saga, 'saga', graceMs) ??
        (isOrphan ? 'no read shows how the saga ended' : undefined));
});
const checkSteps = ({ updates, report, name, meter }, read) => {
    const { state, steps } = read.value;
    for (const [nth, [done, undone]] of steps.entries()) {
        meter.step();
        const reportStep = (type) => report(type, `${name(read)} found the saga ${state}, and step ${nth} done ${done}× and undone ${undone}×`, ...updates, read);
        if (done > 1 || undone > done)
            reportStep('duplicated');
        else if (state === 'completed' &&
            (done === undone || updates.some(({ value }) => value.refusedAt === nth)))
            reportStep('incomplete');
        else if (state === 'compensated' && done > undone)
            reportStep('uncompensated');
    }
};
export default {
    summary: 'every saga ends with all its steps done, or with all of them compensated',
    check: createSagaOutcomeChecker(GRACE_MS),
    configurable: defineOptions(graceOption, (given) => createSagaOutcomeChecker(given['grace-ms'])),
};
