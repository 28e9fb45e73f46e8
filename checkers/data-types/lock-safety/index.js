import { defineOptions } from '../../shared/checker-options.ts';
import { defineChecker, makeVerdict } from '../../shared/define-checker.ts';
import { readHoldings } from './holdings.ts';
import { checkFencingTokens, findTwoHolders } from './violations.ts';
export const createLockSafetyChecker = ({ leaseMs, holders = 'one' }) => defineChecker('lock-safety', (history, meter) => {
    const held = readHoldings(history, meter, leaseMs);
    const overlaps = findTwoHolders(history, held, meter);
    const fencing = checkFencingTokens(history, held, meter);
    const withStringToken = held.find(({ token }) => typeof token === 'string');
    const stats = {
        acquired: held.length,
        twoHolders: overlaps.count,
        tokens: held.filter(({ token }) => token !== undefined).length,
        fencingOrder: fencing.count,
    };
    const isFenced = holders === 'fenced' && stats.tokens > 0;
    const untokened = stats.acquired - stats.tokens;
    return makeVerdict([isFenced ? undefined : overlaps.anomaly, fencing.anomaly], [
        isFenced && overlaps.count > 0 && untokened > 0
            ? `the lock had two holders, and ${untokened} of ${stats.acquired} acquires returned no fencing token`
            : undefined,
        withStringToken &&
            `whether fencing tokens such as ${withStringToken.token} grow cannot be told: expected whole numbers`,
    ], stats, held.length === 0 ? 'the lock was never acquired' : undefined);
});
export const lockSafetyChecker = createLockSafetyChecker({});
export default {
    summary: 'a lock has one holder at a time, and later holders have larger fencing tokens',
    check: lockSafetyChecker,
    configurable: defineOptions({
        'lease-ms': {
            type: 'integer',
            summary: 'longest time for which an acquire holds the lock, from its invocation',
            unit: 'ms',
            min: 0,
            max: 86400000,
            usually: 'its ttlMs, else until released',
        },
        holders: {
            type: 'choice',
            summary: 'one: two holders at a time are a violation; fenced: not if fencing tokens exclude one of them',
            choices: ['one', 'fenced'],
            default: 'one',
        },
    }, ({ 'lease-ms': leaseMs, holders }) => createLockSafetyChecker({ leaseMs, holders })),
};
