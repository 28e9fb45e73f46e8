/** The verdict of an input that no checker has seen. */
import { conclude } from './outcome.ts';
export const makeUnjudgedVerdict = (input, reason) => ({
    version: 1,
    input,
    ...conclude([reason]),
    valid: 'unknown',
    anomalies: [],
    checkers: {},
    notes: [],
});
