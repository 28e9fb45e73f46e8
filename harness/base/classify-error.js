/** Converts thrown values to reasons. The code of a reason determines the exit code of the process. */
import { FormatError } from '../../results/formats/format-error.ts';
import { DiskError, StoreError } from '../../results/store.ts';
import { EnvironmentError, Interrupted, messageOf, NotReady, UsageError } from './errors.ts';
import { cleanText } from './foreign-text.ts';
/**
 * Maps a thrown value to a reason.
 * @param otherwise the code for unexpected errors
 */
export const classifyError = (error, otherwise = 'bug') => {
    const code = findReasonCode(error) ?? otherwise;
    return error instanceof NotReady && error.log.length > 0
        ? { code, message: cleanText(messageOf(error.summary)), log: error.log.map(cleanText) }
        : { code, message: cleanText(messageOf(error)) };
};
/** File system errors that count as usage errors, because only a path given by the user can cause them. */
const BAD_PATHS = ['ENOTDIR', 'EISDIR', 'ENAMETOOLONG', 'ELOOP'];
const findReasonCode = (error) => {
    if (error instanceof Interrupted)
        return 'interrupted';
    if (error instanceof EnvironmentError)
        return error.kind;
    if (error instanceof DiskError || Object(error).code === 'ENOSPC')
        return 'disk-full';
    if (BAD_PATHS.includes(Object(error).code))
        return 'usage';
    if (error instanceof FormatError)
        return 'malformed-input';
    return error instanceof UsageError || error instanceof StoreError ? 'usage' : undefined;
};
