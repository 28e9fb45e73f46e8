import { findLoggedError } from '../../../checkers/shared/log-patterns.ts';
/** How many of a node's last lines are searched for an error. Stack dumps and failed requests can fill thousands. */
export const SEARCHED_LINES = 20000;
/** Finds the error that a process logged before it exited. @param output the process's last log lines */
export const quoteLoggedError = (output) => {
    const error = findLoggedError(output, true);
    if (error === undefined)
        return {};
    return { logLine: error.logLine, ...(error.isFatal ? { hasFatalError: true } : {}) };
};
