import { getObjectModel } from '../../../core/model.ts';
import { checkLimits } from '../../../shared/limits.ts';
import { minimize } from '../../../shared/minimize.ts';
import { restrictPart } from '../../../shared/part.ts';
import { filterIndices } from '../../../shared/sorting.ts';
import { explainViolation } from '../explain-violation.ts';
import { minimizeViolation } from '../minimize-violation.ts';
import { createProblem, createSearch, runSearch } from '../problem.ts';
import { findPartOrderError } from '../verify-order.ts';
import { decideOrderedCollection } from './decide-ordered.ts';
import { describeCollectionViolation } from './describe-violation.ts';
import { PeekHeuristics } from './peeks.ts';
import { decideSetByElement } from './set-elements.ts';
import { decideGrowOnlySet } from './set-reads.ts';
import { splitByObject } from './split-by-object.ts';
export const decidePart = (history, part, baseModel, limits) => {
    const model = getObjectModel(baseModel, part.key);
    const { collection } = model;
    const undecided = (parts) => ({
        left: parts.flatMap((one) => searchReduced(history, one, model, limits)),
    });
    if (collection === undefined)
        return undecided(splitByObject(part, model));
    // `Model.collection` guarantees the operation type, so these casts are safe.
    const decision = collection === 'set'
        ? decideSetPart(history, part, model, limits)
        : decideOrderedPart(history, part, model, collection, limits);
    return 'left' in decision ? undecided(decision.left) : decision;
};
/**
 * Runs a short search on an incomplete reduction of the problem (`Model.reduced`), and returns what still needs the full
 * search. That is nothing if a linearization is found, the operations `reduced.certain` if they alone violate the model, and
 * otherwise all operations.
 */
const searchReduced = ({ columns: { index } }, part, model, limits) => {
    const reduced = model.reduced?.(part);
    if (reduced?.certain === undefined)
        return [part];
    const maxConfigurations = SHORT_SEARCH_CONFIGURATIONS + part.ops.length * 8;
    const search = createSearch(createProblem(reduced.part, reduced.model));
    if (runSearch(search, limits, maxConfigurations) === 'linearizable') {
        const order = reduced.legalOrder(search.order()).map((op) => index[part.start[op]]);
        if (findPartOrderError(part, model, order, index) === undefined)
            return [];
    }
    const certain = restrictPart(part, reduced.certain);
    const outcome = runSearch(createSearch(createProblem(certain, model)), limits, maxConfigurations);
    return [outcome === 'violation' ? certain : part];
};
const decideOrderedPart = (history, part, model, kind, limits) => {
    const others = filterIndices(part.ops.length, (op) => part.ops[op].f !== 'peek');
    if (others.length < part.ops.length) {
        // Peeks do not change the state, so a violation without the peeks is also a violation with them.
        const without = decideOrderedPart(history, restrictPart(part, others), model, kind, limits);
        return 'prove' in without ? without : { left: searchWithPeeks(part, model, kind, limits) };
    }
    const poll = (bytes) => checkLimits(limits, bytes);
    const decision = decideOrderedCollection(part, kind, poll);
    if (decision === 'linearizable')
        return { left: [] };
    if (decision === 'undecided')
        return { left: [part] };
    const { units, takes } = decision;
    const violates = (some) => {
        const answer = decideOrderedCollection(some, kind, poll);
        if (answer !== 'undecided')
            return answer !== 'linearizable';
        return (some.ops.length <= SHORT_SEARCH_OPERATIONS &&
            createSearch(createProblem(some, model)).run(SHORT_SEARCH_CONFIGURATIONS) === 'violation');
    };
    const prove = () => {
        const unknown = takes ? filterIndices(part.ops.length, (op) => part.ops[op].f === 'take') : [];
        const withUnknown = (some) => restrictPart(part, [...unknown, ...some.flat()].sort((a, b) => a - b));
        const fewest = minimize(units, (some) => violates(withUnknown(some)));
        const proof = minimizeBySearch(withUnknown(fewest), model, limits);
        return createAnomaly(history, proof, describeCollectionViolation(history, proof, model) ?? explainViolation(history, proof, model));
    };
    return { prove };
};
/**
 * Runs the two short searches of peeks.ts, and returns what still needs the full search. That is a few operations if they
 * violate the model, nothing if a linearization is found, and otherwise all operations.
 */
const searchWithPeeks = (part, model, kind, limits) => {
    const peeks = new PeekHeuristics(part, kind);
    if (!peeks.isUnique)
        return [part];
    const maxConfigurations = SHORT_SEARCH_CONFIGURATIONS + part.ops.length * 64;
    const search = (some, by) => runSearch(createSearch(createProblem(some, by)), limits, maxConfigurations);
    const suspects = peeks.findSuspects();
    const suspectPart = suspects && restrictPart(part, suspects);
    if (suspectPart !== undefined && search(suspectPart, model) === 'violation')
        return [suspectPart];
    return search(part, peeks.guide(model)) === 'linearizable' ? [] : [part];
};
/** Short searches are limited to this many operations and configurations. */
const SHORT_SEARCH_OPERATIONS = 64;
const SHORT_SEARCH_CONFIGURATIONS = 100000;
const decideSetPart = (history, part, model, limits) => {
    const hasFullReads = part.ops.some(({ f }) => f === 'read');
    const setDecision = hasFullReads
        ? decideGrowOnlySet(part)
        : decideSetByElement(part);
    if ('undecided' in setDecision)
        return { left: setDecision.undecided };
    const prove = () => {
        const proof = minimizeBySearch(restrictPart(part, setDecision.impossible), model, limits);
        return createAnomaly(history, proof, explainViolation(history, proof, model));
    };
    return { prove };
};
/** Minimizes a violation. Returns the part unchanged if a short search cannot confirm the violation. */
const minimizeBySearch = (part, model, limits) => {
    const problem = createProblem(part, model);
    const search = createSearch(problem);
    return search.run(SHORT_SEARCH_CONFIGURATIONS) === 'violation'
        ? restrictPart(part, minimizeViolation(problem, search, limits))
        : part;
};
const createAnomaly = ({ columns: { index } }, proof, { type, summary }) => ({ type, summary, ops: Array.from(proof.start, (at) => index[at]) });
