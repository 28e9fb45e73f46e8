import casRegister from '../../models/cas-register.ts';
import { runWithinLimits, unlessOutOfLimits } from '../../shared/limits.ts';
import { decideWithoutSearch } from './decide-without-search.ts';
import { explainRejectedStep } from './explain-step.ts';
import { minimizeViolation } from './minimize-violation.ts';
import { restrictProblem } from './problem.ts';
import { describeViolation } from './prove-violation.ts';
import { searchParts } from './search-parts.ts';
/** Returns a linearizability checker for a model, such as `linearizable(casRegister)`. */
export const linearizable = (model) => Object.assign((history, limits) => runWithinLimits(`the model ${model.name}`, () => {
    const decided = decideWithoutSearch(history, model, limits);
    const [first, ...more] = decided.anomalies;
    if (first !== undefined)
        return { valid: false, anomalies: [first, ...more], stats: getStats(decided, 0) };
    const heldBytes = history.length * BYTES_PER_EVENT;
    const { keys, undecided } = decided;
    const { configurations, violation, reason } = searchParts(undecided, model, limits, keys, heldBytes);
    const stats = getStats(decided, configurations);
    if (violation !== undefined) {
        const anomaly = proveViolation(history, model, violation, limits);
        return { valid: false, anomalies: [anomaly], stats };
    }
    return reason === undefined ? { valid: true, stats } : { valid: 'unknown', reason, stats };
}), { model: model });
const BYTES_PER_EVENT = 32;
const proveViolation = (history, model, { problem, search, }, limits) => {
    const { key, start } = problem.part;
    const kept = minimizeViolation(problem, search, limits);
    const anomaly = describeViolation(history, model, key, kept.map((op) => start[op]));
    if (model.describeExpected === undefined || limits.isProofUnread)
        return anomaly;
    return unlessOutOfLimits(() => ({ ...anomaly, ...explainRejectedStep(history, restrictProblem(problem, kept), limits) }), () => anomaly);
};
const getStats = ({ operations, keys, indeterminate, violations }, configurations) => ({
    operations,
    keys,
    configurations,
    indeterminate,
    ...(violations > 1 ? { violatingKeys: violations } : {}),
});
export default {
    summary: 'every operation takes effect at one moment between its invocation and its completion',
    check: linearizable(casRegister),
    against: linearizable,
};
