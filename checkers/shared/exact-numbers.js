/**
 * Compares numbers that a double cannot represent exactly. Histories record them as digit strings, which must be compared
 * numerically.
 */
/** Parses a number or an integer string without losing precision; undefined for anything else. */
export const parseExactNumber = (value) => {
    const isInteger = typeof value === 'string' ? /^-?\d+$/.test(value) : Number.isInteger(value);
    if (!isInteger)
        return typeof value === 'number' ? value : undefined;
    return Number.isSafeInteger(Number(value)) ? Number(value) : BigInt(value);
};
/**
 * Compares numbers and decimal strings of any length numerically, and other strings lexicographically. Returns a negative
 * number, 0 or a positive number. A number and a non-numeric string compare as equal.
 */
export const compareNumbers = (a, b) => {
    if (typeof a === 'number' && typeof b === 'number')
        return a - b;
    const [one, other] = [parseDecimal(a), parseDecimal(b)];
    if (one === undefined || other === undefined)
        return typeof a === typeof b ? compare(a, b) : 0;
    const places = Math.max(one.places, other.places);
    const scaled = ({ digits, places: own }) => digits * 10n ** BigInt(places - own);
    return compare(scaled(one), scaled(other));
};
const compare = (a, b) => a < b ? -1 : a > b ? 1 : 0;
const parseDecimal = (value) => {
    const found = /^(-?\d+)(?:\.(\d+))?(?:e([+-]?\d{1,3}))?$/.exec(String(value));
    if (found === null)
        return undefined;
    const [, integerPart, fraction = '', exponent = '0'] = found;
    return { digits: BigInt(`${integerPart}${fraction}`), places: fraction.length - Number(exponent) };
};
