import { getObjectModel } from '../../core/model.ts';
import { NEVER, splitIntoParts } from '../../shared/part.ts';
/** Returns an error message, or undefined if the orders are linearizations of the history. O(operations). @throws NotInModel */
export const findOrderError = (history, model, orders) => {
    const byKey = new Map(orders.map(({ key, ops }) => [key, ops]));
    const { index } = history.columns;
    for (const part of splitIntoParts(history, model)) {
        const wrong = findPartOrderError(part, getObjectModel(model, part.key), byKey.get(part.key) ?? [], index);
        if (wrong !== undefined)
            return wrong;
    }
    return undefined;
};
export const findPartOrderError = (part, model, order, index) => {
    const missing = new Map();
    part.start.forEach((start, number) => {
        missing.set(index[start], number);
    });
    let state = model.init;
    let latest = -1;
    for (const name of order) {
        const number = missing.get(name);
        if (number === undefined)
            return `operation ${name} does not belong there, or not twice`;
        missing.delete(name);
        if (part.end[number] < latest)
            return `operation ${name} was over before one in front of it began`;
        latest = Math.max(latest, part.start[number]);
        const after = model.step(state, part.ops[number]);
        if (after === undefined)
            return `operation ${name} is not possible where it stands`;
        state = after;
    }
    for (const [name, number] of missing)
        if (part.end[number] !== NEVER)
            return `operation ${name} is missing`;
    return undefined;
};
