import { describeProof } from './describe-proof.ts';
import { buildWeakLevelProof } from './proof.ts';
import { searchWeakLevel } from './search.ts';
const causal = { view: 'causal', sessions: true };
/**
 * Causal consistency without session order. This search is slow, because every transaction counts as its own session, so it
 * runs only on request or on short histories.
 */
const causalWithoutSessions = { view: 'causal', sessions: false };
const readAtomicWithSessions = { view: 'read-atomic', sessions: true };
/** The levels that are weaker than read atomic with sessions. */
const levelsBelowReadAtomic = [
    { view: 'read-committed', sessions: false },
    { view: 'read-committed', sessions: true },
    { view: 'monotonic-atomic-view', sessions: false },
    { view: 'monotonic-atomic-view', sessions: true },
    { view: 'read-atomic', sessions: false },
];
/** Histories with at most this many transactions are always checked for causal consistency without sessions. */
const MAX_SHORT_HISTORY = 1000;
/** The names of the levels that `findWeakLevelViolations` decides. */
export const weakLevels = new Set([
    'causal',
    'causal-cerone',
    'update-atomic',
    'strong-session-read-atomic',
    'strong-session-monotonic-atomic-view',
    'read-atomic',
    'monotonic-atomic-view',
]);
/**
 * Adds the violations of the weak levels to the tally.
 * @param requested the level that the user asked for
 * @returns the strongest levels that were searched
 * @throws OutOfLimits
 */
export const findWeakLevelViolations = (transactions, type, requested, tally, meter) => {
    const all = ['causal', 'update-atomic'];
    if (!tallyViolations(causal, transactions, type, tally, meter))
        return all;
    findFracturedReads(transactions, type, tally, meter);
    if (requested !== 'causal-cerone' && transactions.size > MAX_SHORT_HISTORY)
        return ['strong-session-read-atomic', 'update-atomic'];
    if (tally.of('causality-violation') === 0)
        tallyViolations(causalWithoutSessions, transactions, type, tally, meter);
    return all;
};
/** Adds the violations of the levels up to read atomic to the tally. @throws OutOfLimits */
const findFracturedReads = (transactions, type, tally, meter) => {
    if (!tallyViolations(readAtomicWithSessions, transactions, type, tally, meter))
        return;
    for (const level of levelsBelowReadAtomic)
        tallyViolations(level, transactions, type, tally, meter);
};
/**
 * Adds the violations of one level to the tally, and returns whether there were any. It skips violations that also break a
 * weaker level, because that level's search reports them.
 */
const tallyViolations = (level, transactions, type, tally, meter) => {
    const found = searchWeakLevel(transactions, level, meter);
    for (const finding of found.findings) {
        const proof = buildWeakLevelProof(found, finding, type, level, meter);
        const isSame = proof.level.sessions === level.sessions || level.view === 'causal';
        if (proof.level.view === level.view && isSame)
            tally.add(proof.type, () => describeProof(proof));
    }
    return found.total > 0;
};
