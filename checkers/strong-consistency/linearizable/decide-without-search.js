import { checkLimits, searchKeepingViolations } from '../../shared/limits.ts';
import { classifyOperations, NEVER, splitIntoParts } from '../../shared/part.ts';
import { getKeyNumber, toRegisterColumns, } from '../../shared/registers/registers.ts';
import { WriteBlocks } from './blocks.ts';
import { decidePart } from './collections/decide-part.ts';
import { decideFailedCas } from './failed-cas.ts';
import { findStaleReads } from './find-stale-reads.ts';
import { createClassifiedProblem } from './problem.ts';
import { proveContradiction, proveStaleRead } from './prove-violation.ts';
import { buildKeyPart, groupByKey } from './register-parts.ts';
import { VersionChains } from './version-chains.ts';
const MAX_PROOFS = 10;
const BYTES_PER_EVENT = 32;
/**
 * Decides the keys that need no search, and returns the others as `undecided`.
 * @throws NotInModel, OutOfLimits
 */
export const decideWithoutSearch = (history, model, limits) => {
    const { ends, keys, proofs, undecided } = model.registers === undefined
        ? decideParts(history, model, limits)
        : decideRegisters(history, model, model.registers, limits);
    return {
        operations: ends.reduce((sum, end) => sum + end.length, 0),
        indeterminate: ends.reduce((sum, end) => sum + countEqual(end, NEVER), 0),
        keys,
        violations: proofs.length,
        anomalies: proofs.slice(0, MAX_PROOFS).map((prove) => prove()),
        undecided: proofs.length > 0 ? [] : undecided,
    };
};
const decideParts = (history, model, limits) => {
    const all = splitIntoParts(history, model);
    const decisions = [];
    searchKeepingViolations(() => {
        for (const part of all)
            decisions.push(decidePart(history, part, model, limits));
    }, () => decisions.some((one) => 'prove' in one));
    const left = decisions.flatMap((one) => ('left' in one ? one.left : []));
    return {
        ends: all.map(({ end }) => end),
        keys: all.length,
        proofs: decisions.flatMap((one) => ('prove' in one ? [one.prove] : [])),
        undecided: left.map((part) => () => ({ part, classes: classifyOperations(part, model) })),
    };
};
const decideRegisters = (history, model, settings, limits) => {
    checkLimits(limits, history.length * BYTES_PER_EVENT);
    const all = toRegisterColumns(history, settings);
    const chains = new VersionChains(all, limits);
    let left = new Set();
    let staleReads = new Map();
    searchKeepingViolations(() => {
        left = findUndecidedKeys(chains);
        if (left.size > 0)
            staleReads = findStaleReads(all, left, () => chains.poll(all.size * 16));
    }, () => chains.contradictions.size > 0);
    const undecided = left.size === 0 ? [] : groupByKey(all, left);
    const violations = [...chains.contradictions.values()].map((contradiction) => ({
        at: contradiction.ops.reduce((latest, op) => Math.max(latest, all.start[op]), -1),
        prove: () => proveContradiction(chains, contradiction, model, limits),
    }));
    for (const one of undecided) {
        const staleRead = staleReads.get(one.key);
        if (staleRead === undefined)
            continue;
        const createKeyProblem = () => createClassifiedProblem(buildKeyPart(all, model, one), model);
        const prove = () => proveStaleRead(all, staleRead, createKeyProblem, model, limits);
        violations.push({ at: all.start[staleRead.observer], prove });
    }
    return {
        ends: [all.end],
        keys: countKeys(all),
        proofs: violations.sort((a, b) => a.at - b.at).map(({ prove }) => prove),
        undecided: undecided.map((one) => () => buildKeyPart(all, model, one)),
    };
};
/**
 * Runs the block algorithm (blocks.ts). Returns the keys that it cannot decide because of repeated values or failed
 * compare-and-sets.
 */
const findUndecidedKeys = (chains) => {
    const { repeats } = chains;
    const left = new Set();
    for (let key = 0; key < repeats.length; key++)
        if (repeats[key] === 1)
            left.add(key);
    if (left.size === repeats.length)
        return left;
    const blocks = new WriteBlocks(chains);
    for (const key of decideFailedCas(chains, blocks))
        left.add(key);
    return left;
};
const countKeys = ({ history, start, versions }) => {
    if (versions.keys === 1)
        return Math.min(1, start.length);
    const seen = new Uint8Array(versions.keys);
    for (let op = 0; op < start.length; op++)
        seen[getKeyNumber(history, start[op])] = 1;
    return countEqual(seen, 1);
};
const countEqual = (column, wanted) => {
    let found = 0;
    for (let at = 0; at < column.length; at++)
        if (column[at] === wanted)
            found++;
    return found;
};
