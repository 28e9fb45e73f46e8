import { createIsolationChecker, definePlugInIsolationLevels, } from './isolation/check-isolation.ts';
import { findCycles } from './isolation/cycles.ts';
import { formatKey, formatValue, toInvocationIndexes } from './isolation/describe.ts';
import { buildRegisterDependencies } from './isolation/register/dependencies.ts';
import { explainRegisterDependency } from './isolation/register/explain.ts';
import { inferRegisterVersionOrder, versionOrderSources, } from './isolation/register/order.ts';
import { provesRegisterDependency } from './isolation/register/proof.ts';
import { findWrongReads } from './isolation/register/reads.ts';
import { codeOfVersion, findRegisterVersions, } from './isolation/register/versions.ts';
const makeSearch = (chosen) => (transactions, tally, meter) => {
    const versions = findRegisterVersions(transactions, meter);
    findWrongReads(versions, tally, meter);
    const order = inferRegisterVersionOrder(versions, chosen, meter);
    for (const contradiction of order.contradictions)
        addContradiction(versions, contradiction, tally);
    const explainer = {
        reason: explainRegisterDependency.bind(undefined, order),
        proves: provesRegisterDependency.bind(undefined, transactions, chosen),
    };
    findCycles(transactions, buildRegisterDependencies(order, meter), explainer, tally, meter);
};
const addContradiction = (versions, { key, versions: cycle, sources: sourceNames }, tally) => tally.add('cyclic-versions', () => {
    const { transactions, version } = versions;
    const values = cycle.map((one) => formatValue(transactions, codeOfVersion(versions, one)));
    const members = new Set(cycle);
    const shown = Array.from(transactions.owner.keys()).filter((at) => members.has(version[at]));
    return {
        summary: `the values ${values.join(', ')} of ${formatKey(transactions, key)} each come before all the others, ` +
            `by ${sourceNames.join(', ')}`,
        ops: toInvocationIndexes(transactions, shown.map((at) => transactions.owner[at])),
    };
});
/**
 * Creates an rw-register checker for an isolation level.
 * @param chosen the sources from which to infer the version order
 * @param choice the initial values and the tolerated anomalies
 */
export const createRwRegisterChecker = (level, chosen = [], choice = {}) => createIsolationChecker('rw-register', { find: makeSearch(chosen), knowsVersions: chosen.length > 0 }, level, choice);
export default {
    summary: 'isolation levels for transactions that read and write registers (as Elle)',
    check: createRwRegisterChecker('strict-serializable'),
    isolation: definePlugInIsolationLevels('rw-register', versionOrderSources, createRwRegisterChecker),
};
