import { codedMessageOf, DefiniteError, MalformedAnswer, Refused } from '../base/errors.ts';
/** Classifies a value that the system returned, after checking its form. `type` is `fail` if the value came with a refusal. */
export const outcomeOfAnswer = (rules, call, type, value) => {
    const expected = rules.checkShape?.(call, value === undefined ? call.value : value);
    if (expected === undefined)
        return { type, value };
    return outcomeOfError(rules, call, new MalformedAnswer(value, expected));
};
export const outcomeOfError = (rules, call, error) => {
    if (error instanceof Refused)
        return outcomeOfAnswer(rules, call, 'fail', error.value);
    const outcome = error instanceof DefiniteError
        ? { type: 'fail', error: error.message }
        : indeterminateOutcome(rules, call, codedMessageOf(error));
    const malformed = findMalformedAnswer(error);
    return malformed === undefined ? outcome : { ...outcome, malformed: malformed.message };
};
export const indeterminateOutcome = ({ safe }, call, error) => ({
    type: safe.has(call.f) ? 'fail' : 'info',
    error,
});
/** How far to follow an error's chain of causes. The limit is needed because the chain may be cyclic. */
const MAX_CAUSE_DEPTH = 8;
/**
 * Finds a `MalformedAnswer` in an error or its causes. A client may wrap it, for example to report that the transaction was
 * rolled back.
 */
const findMalformedAnswer = (error) => {
    let cause = error;
    for (let depth = 0; depth < MAX_CAUSE_DEPTH && cause instanceof Error; depth++) {
        if (cause instanceof MalformedAnswer)
            return cause;
        cause = cause.cause;
    }
    return undefined;
};
