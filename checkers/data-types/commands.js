/**
 * Checks scripted commands in a system's own language against their expected answers. This is for bugs that a fixed sequence
 * of steps reproduces, so no search is needed. O(n).
 * - `unexpected-answer`: the answer to a command differs from the expected one.
 */
import { getOwnValue } from '../core/maps.ts';
import { NotInModel } from '../core/model.ts';
import { defineChecker, makeVerdict } from '../shared/define-checker.ts';
export const commandsChecker = defineChecker('commands', (history, meter) => {
    const wrong = [];
    let compared = 0;
    let unanswered = 0;
    for (const { invoke, completion, outcome } of history.operations()) {
        meter.step();
        if (invoke.f !== 'command')
            throw new NotInModel(`operation ${invoke.index}: f ${invoke.f}: expected command`);
        if (readCommand(invoke).expect === undefined)
            continue;
        if (outcome !== 'ok') {
            unanswered++;
            continue;
        }
        compared++;
        const { send, answer, expect } = readCommand(completion);
        const difference = findDifference(answer, expect);
        if (difference !== undefined)
            wrong.push(formatAnomaly(invoke.index, send, difference));
    }
    const unknownReason = unanswered === 0 ? undefined : `${unanswered} commands with an expected answer have none`;
    return makeVerdict(wrong, [unknownReason], { compared, wrong: wrong.length }, compared === 0 ? 'no command has an expected answer' : undefined);
});
const readCommand = ({ index, value }) => {
    if (typeof value === 'object' && value !== null)
        return value;
    throw new NotInModel(`event ${index}: value ${format(value)}: expected {send, expect, answer}`);
};
/** Finds the first mismatch. Lists must have the expected length; objects may have additional fields. */
export const findDifference = (found, expected, place = 'answer') => {
    const isObject = typeof expected === 'object' && expected !== null;
    const isSameKind = typeof found === 'object' && found !== null && Array.isArray(found) === Array.isArray(expected);
    const hasLength = !Array.isArray(expected) || (isSameKind && expected.length === Object.keys(found).length);
    if (!isObject || !isSameKind || !hasLength)
        return !isObject && found === expected ? undefined : { place, found, expected };
    for (const [name, one] of Object.entries(expected)) {
        const part = getOwnValue(found, name);
        const at = Array.isArray(expected) ? `[${name}]` : `.${name}`;
        const difference = findDifference(part, one, place + at);
        if (difference !== undefined)
            return difference;
    }
    return undefined;
};
const MAX_TEXT_LENGTH = 200;
const format = (value) => {
    const text = typeof value === 'string' ? value : (JSON.stringify(value) ?? 'nothing');
    return text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text;
};
const formatAnomaly = (index, send, { place, found, expected }) => ({
    type: 'unexpected-answer',
    summary: `${format(send)}: ${place} is ${format(found)}, expected ${format(expected)}`,
    ops: [index],
});
export default {
    summary: 'commands of a plan are answered as the plan expects',
    check: commandsChecker,
};
