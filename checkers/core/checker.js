/**
 * A checker is a pure function from a history to a verdict. The types require evidence for an invalid verdict and a reason
 * for an unknown one. Checkers never read the clock: the caller passes the limits as a function, so the same history and the
 * same limits give the same verdict.
 */
/** Machine-readable reasons for an `unknown` verdict. Programs should test these codes instead of parsing `reason`. */
export const unknownCodes = [
    /** The history could not have shown a violation, for example because no client ever read. */
    'vacuous',
    /** A kind of operation never succeeded. */
    'too-few-operations',
    /** The final reads did not start, did not complete, or were not answered. */
    'no-final-reads',
    /** A planned fault was not injected, or changed nothing. */
    'fault-without-effect',
    /** A fault was in place, but the system could not notice it: no cut link carried traffic. */
    'fault-unnoticed',
    /** The checker needs unique values, and one was written more than once. */
    'duplicate-writes',
    /** The history lacks the end of the run: the run was killed or interrupted, it failed, or the file was cut off. */
    'incomplete-run',
    /** The system did not fully serve after the last heal, but the evidence is too weak for a violation. */
    'not-recovered',
    /** The system failed after faults that it does not claim to survive, such as the loss of most disks. */
    'faults-beyond-tolerance',
    /** The system failed while the host was short of CPU or memory. */
    'starved-host',
    /** Something outside the test killed a node: it was neither a fault nor the out-of-memory killer. */
    'killed-from-outside',
    /** The system seemed to fail while the controller had no contact with its containers. */
    'lost-contact',
];
/** Limits that never stop a check. Use them for small histories and in tests. */
export const unlimited = { exceeded: () => undefined };
/** Combines verdicts: false if any is false, otherwise unknown if any is unknown, otherwise true. */
export const combineValidity = (verdicts) => verdicts.includes(false) ? false : verdicts.includes('unknown') ? 'unknown' : true;
