import { NotInModel } from '../../core/model.ts';
import { OutOfLimits } from '../../shared/limits.ts';
import { splitIntoParts } from '../../shared/part.ts';
import { getKeyName, toRegisterColumns } from '../../shared/registers/registers.ts';
import { findLegalOrder, WriteBlocks } from './blocks.ts';
import { findLongestPrefix, searchToEnd } from './longest-prefix.ts';
import { createClassifiedProblem, createProblem } from './problem.ts';
import { buildKeyPart, groupByKey } from './register-parts.ts';
import { findOrderError } from './verify-order.ts';
import { VersionChains } from './version-chains.ts';
/**
 * Every order is verified by verify-order.ts. Takes O(operations) for registers whose values are unique and whose failed
 * compare-and-sets report the value they saw; other histories need a search.
 */
export const findWitness = (history, model, limits) => {
    try {
        const { orders, left } = model.registers === undefined
            ? {
                orders: [],
                left: splitIntoParts(history, model).map((part) => () => createProblem(part, model)),
            }
            : orderRegisters(history, model, model.registers, limits);
        for (const begin of left) {
            const one = begin();
            const { found, order } = searchToEnd(one, limits);
            if (!found)
                return { valid: false, partial: findLongestPrefix(history, one, limits) };
            const ops = order.map((number) => history.columns.index[one.part.start[number]]);
            orders.push({ key: one.part.key, ops });
        }
        const wrong = findOrderError(history, model, orders);
        return wrong === undefined
            ? { valid: true, orders }
            : { valid: 'unknown', reason: `the order that was found does not hold: ${wrong}` };
    }
    catch (error) {
        if (!(error instanceof OutOfLimits || error instanceof NotInModel))
            throw error;
        return { valid: 'unknown', reason: error.message };
    }
};
/** Returns linearizations of the keys that the block algorithm (blocks.ts) decides, and search problems for the other keys. */
const orderRegisters = (history, model, settings, limits) => {
    const all = toRegisterColumns(history, settings);
    const chains = new VersionChains(all, limits);
    const order = findLegalOrder(chains, new WriteBlocks(chains));
    const left = new Set(all.key);
    const byKey = new Map();
    for (const key of left)
        if (chains.isOpen(key))
            byKey.set(key, []);
    for (const op of all.differs.keys())
        byKey.delete(all.key[op]);
    for (const op of order)
        byKey.get(all.key[op])?.push(history.columns.index[all.start[op]]);
    for (const key of byKey.keys())
        left.delete(key);
    return {
        orders: [...byKey].map(([key, ops]) => ({ key: getKeyName(all, key), ops })),
        left: groupByKey(all, left).map((one) => () => createClassifiedProblem(buildKeyPart(all, model, one), model)),
    };
};
