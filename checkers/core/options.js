/**
 * How options are declared and parsed. Systems, workloads, checkers and templates all use these declarations.
 * They are plain data and live here, because `checkers/` imports nothing.
 */
/**
 * Parses the text that a user wrote for an option. Never throws.
 * @returns the value, or a problem such as `expected an integer from 1 to 5`. The caller adds the option's name.
 * @example
 * parseOption({ type: 'duration', summary: 'timeout', unit: 'ms', min: 10, max: 60_000 }, '2s') // { value: 2000 }
 */
export const parseOption = (declaration, text) => {
    const value = parseText(declaration, text);
    return isValidOptionValue(declaration, value)
        ? { value }
        : { problem: `expected ${describeValidValues(declaration)}` };
};
/** Whether a value has the declared type and lies within the declared range or choices. */
export const isValidOptionValue = (declaration, value) => {
    switch (declaration.type) {
        case 'choice':
            return typeof value === 'string' && declaration.choices.includes(value);
        case 'text':
            return typeof value === 'string' && value !== '';
        case 'flag':
            return typeof value === 'boolean';
        case 'integer':
        case 'size':
            return Number.isSafeInteger(value) && isWithin(declaration, value);
        default:
            return isWithin(declaration, value);
    }
};
/** Describes the valid values of an option, such as `an integer from 0 to 60000 (ms)` or `leader or any`. */
export const describeValidValues = (declaration) => {
    if (declaration.type === 'choice')
        return declaration.choices.join(' or ');
    if (declaration.type === 'text')
        return 'a text that is not empty';
    if (declaration.type === 'flag')
        return 'yes or no';
    const min = formatOption(declaration, declaration.min);
    const max = formatOption(declaration, declaration.max);
    const range = `from ${min} to ${max}`;
    if (declaration.type === 'duration')
        return `a duration ${range}, such as 30s or 5m`;
    if (declaration.type === 'size')
        return `a size ${range}, such as 512MB or 2GB`;
    const unit = declaration.unit === undefined ? '' : ` (${declaration.unit})`;
    return `${declaration.type === 'integer' ? 'an integer' : 'a number'} ${range}${unit}`;
};
/** Writes a value as a text that `parseOption` parses to the same value. */
export const formatOption = (declaration, value) => {
    if (typeof value === 'boolean')
        return value ? 'yes' : 'no';
    if (typeof value === 'string')
        return value;
    if (declaration.type === 'size')
        return formatQuantity(value, sizeUnits);
    if (declaration.type !== 'duration')
        return String(value);
    return formatQuantity(scale(value, declaration.unit === 's' ? 1000 : 1), durationUnits);
};
/** Formats an option's default for help texts. Returns undefined if the option has neither `default` nor `usually`. */
export const describeDefault = (declaration) => declaration.default === undefined
    ? declaration.usually
    : formatOption(declaration, declaration.default);
/** Duration units in ms, from the largest to the smallest. A number without a unit means seconds. */
const durationUnits = [
    { symbol: 'd', factor: 86400000, spellings: /^(d|days?)$/i },
    { symbol: 'h', factor: 3600000, spellings: /^(h|hrs?|hours?)$/i },
    { symbol: 'm', factor: 60000, spellings: /^(m|mins?|minutes?)$/i },
    { symbol: 's', factor: 1000, spellings: /^(|s|secs?|seconds?)$/i },
    { symbol: 'ms', factor: 1, spellings: /^(ms|msecs?|milliseconds?)$/i },
];
const sizeUnits = [
    { symbol: 'TB', factor: 2 ** 40, spellings: /^t(i?b)?$/i },
    { symbol: 'GB', factor: 2 ** 30, spellings: /^g(i?b)?$/i },
    { symbol: 'MB', factor: 2 ** 20, spellings: /^m(i?b)?$/i },
    { symbol: 'KB', factor: 2 ** 10, spellings: /^k(i?b)?$/i },
    { symbol: 'B', factor: 1, spellings: /^b?$/i },
];
const parseText = (declaration, text) => {
    switch (declaration.type) {
        case 'choice':
        case 'text':
            return text;
        case 'flag':
            if (/^(yes|true|on|1)$/.test(text))
                return true;
            return /^(no|false|off|0)$/.test(text) ? false : undefined;
        case 'duration':
            return scale(parseQuantity(text, durationUnits), declaration.unit === 's' ? 1 / 1000 : 1);
        case 'size':
            return Math.floor(parseQuantity(text, sizeUnits));
        default:
            return parseNumber(text);
    }
};
/** Parses a decimal number, or returns NaN. `Number` alone would also accept an empty string, `0x10` and `Infinity`. */
const parseNumber = (text) => /^-?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/.test(text) ? Number(text) : Number.NaN;
/** Parses a number with a unit, such as `5m`, and converts it to the smallest unit. Returns NaN for invalid text. */
const parseQuantity = (text, units) => {
    const [, number = '', spelling = ''] = /^(\S*[\d.]) ?([a-z]*)$/i.exec(text) ?? [];
    const unit = units.find(({ spellings }) => spellings.test(spelling));
    return parseNumber(number) * (unit?.factor ?? Number.NaN);
};
/** Formats an amount in the largest unit that divides it evenly: 120,000 ms becomes `2m`. */
const formatQuantity = (amount, units) => {
    const unit = units.find(({ factor }) => amount >= factor && amount % factor === 0) ?? units.at(-1);
    return `${amount / unit.factor}${unit.symbol}`;
};
/** Multiplies, and removes the rounding error: 1.1 s are 1100 ms, not 1100.0000000000002. */
const scale = (value, factor) => Number((value * factor).toPrecision(15));
const isWithin = ({ min, max }, value) => typeof value === 'number' && value >= min && value <= max;
