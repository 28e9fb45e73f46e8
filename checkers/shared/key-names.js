import { canonical } from '../core/model.ts';
/** Matches strings that might parse as JSON. */
const JSON_VALUE = /^(?:[-\d["{]|(?:true|false|null)$)/;
/**
 * Creates an encoding of keys as names.
 * @param isName selects the non-string keys that serve as their own names
 */
const createNaming = (isName) => {
    const of = (key) => (isName(key) || (typeof key === 'string' && back(key) === key) ? key : canonical(key));
    const back = (name) => {
        if (typeof name !== 'string' || !JSON_VALUE.test(name))
            return name;
        try {
            const key = JSON.parse(name);
            return of(key) === name ? key : name;
        }
        catch {
            return name;
        }
    };
    return { of, back };
};
/** Encodes keys as object field names, which must be strings. */
export const fieldNames = createNaming(() => false);
/** Encodes keys as the `key` of history events. Numbers stay numbers. */
export const keyNames = createNaming((key) => typeof key === 'number');
/**
 * The field names under which an object may store a key. Plain JSON does not distinguish 1 from "1", so `String(key)` counts
 * too.
 */
export const listFieldNames = (key) => [fieldNames.of(key), String(key)];
