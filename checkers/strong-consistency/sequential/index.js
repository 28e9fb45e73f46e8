import casRegister from '../../models/cas-register.ts';
import { runWithinLimits, unlessOutOfLimits } from '../../shared/limits.ts';
import { restrictHistory } from '../../shared/minimize.ts';
import { decideSequential } from './decide-sequential.ts';
import { explainContradiction } from './explain-contradiction.ts';
import { minimizeContradiction } from './minimize-contradiction.ts';
/** Returns a sequential consistency checker for a model, such as `sequential(casRegister)`. */
export const sequential = (model) => (history, limits) => runWithinLimits(`the model ${model.name}`, () => {
    const outcome = decideSequential(history, model, limits);
    const { stats } = outcome;
    if (outcome.valid)
        return { valid: true, stats };
    const [first, ...rest] = outcome.contradictions;
    const prove = (one) => proveContradiction(history, model, one, limits);
    return { valid: false, anomalies: [prove(first), ...rest.map(prove)], stats };
});
/** Minimizes a contradiction, then checks the minimized history again to get the cycle that explains it. */
const proveContradiction = (history, model, { core }, limits) => {
    const proof = restrictHistory(history, minimizeContradiction(history, model, core, limits));
    const refuted = unlessOutOfLimits(() => {
        const again = decideSequential(proof.history, model, limits);
        return again.valid ? undefined : again.contradictions[0].refuted;
    }, () => undefined);
    return explainContradiction(history, proof, model, refuted);
};
export default {
    summary: 'all operations fit into one order that keeps the order of each process',
    check: sequential(casRegister),
    against: sequential,
};
