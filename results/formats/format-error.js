/** The error that all history readers throw. */
/** A malformed history. The message is one line: the location, what was found and what was expected. */
export class FormatError extends Error {
    name = 'FormatError';
}
