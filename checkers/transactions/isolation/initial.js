/** The initial state of each key. By default a register is nil and a list is empty. */
import { NULL_CODE } from '../../core/history/elements.ts';
import { NotInModel } from '../../core/model.ts';
/** Converts the user's initial values to integer codes. O(keys) @throws NotInModel if a value is invalid for the data type */
export const encodeInitialValues = ({ keys, elements }, type, chosen) => {
    const initial = new Int32Array(keys.length).fill(NULL_CODE);
    const lists = new Map();
    if (chosen.initial === undefined && chosen.initials === undefined)
        return { initial, elements: lists };
    const { initials = {} } = chosen;
    validateInitialValues(type, chosen);
    for (const [key, name] of keys.entries()) {
        const value = Object.hasOwn(initials, name) ? initials[name] : (chosen.initial ?? null);
        if (type === 'rw-register')
            initial[key] = elements.code(value);
        else if (Array.isArray(value) && value.length > 0)
            lists.set(key, Int32Array.from(value, (one) => elements.code(one)));
    }
    return { initial, elements: lists };
};
/** Returns `chosen` after validating it: a register may start with any value, a list only with a list. @throws NotInModel */
export const validateInitialValues = (type, chosen) => {
    const all = [chosen.initial ?? null, ...Object.values(chosen.initials ?? {})];
    const wrong = all.find((value) => value !== null && !Array.isArray(value));
    if (type === 'rw-register' || wrong === undefined)
        return chosen;
    throw new NotInModel(`initial state ${JSON.stringify(wrong)}: expected a list of elements`);
};
