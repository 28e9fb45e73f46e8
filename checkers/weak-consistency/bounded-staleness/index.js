import casRegister from '../../models/cas-register.ts';
import { defineOptions } from '../../shared/checker-options.ts';
import { runWithinLimits } from '../../shared/limits.ts';
import { toRegisterColumns } from '../../shared/registers/registers.ts';
import { StalenessAnalysis } from './staleness-analysis.ts';
/** A checker that allows stale reads within `bounds`. A bound that is omitted is not enforced. */
export const boundedStaleness = (bounds, model = casRegister) => {
    const settings = model.registers;
    return (history, limits) => {
        if (settings === undefined)
            return { valid: 'unknown', reason: describeNoRegister(model) };
        return runWithinLimits(`the model ${model.name}`, () => new StalenessAnalysis(toRegisterColumns(history, settings), bounds, limits).verdict());
    };
};
const describeNoRegister = ({ name }) => `staleness is judged for registers, and ${name} is none`;
export default {
    summary: 'how many versions and milliseconds reads lag behind; a violation only if a limit is set',
    check: boundedStaleness({}),
    configurable: defineOptions({
        versions: {
            type: 'integer',
            summary: 'a read may return one of the last N values; 1: only the last one',
            min: 1,
            max: 1000000000,
            usually: 'any number',
        },
        milliseconds: {
            type: 'integer',
            summary: 'a read may return a value that was overwritten at most N ms ago',
            unit: 'ms',
            min: 0,
            max: 86400000,
            usually: 'any time',
        },
    }, (bounds) => boundedStaleness(bounds)),
    against: (model) => model.registers === undefined ? describeNoRegister(model) : boundedStaleness({}, model),
};
