/** Splits the message log into pieces, so that the page inflates only the pieces that it shows. */
import { join } from 'node:path';
import { listRegularFiles, readRegularFile } from '../regular-file.ts';
import { withFileError } from '../store.ts';
import { MESSAGE_LOG } from './message-lines.ts';
const PIECE_BYTES = 2 ** 20;
/** Reads the message log from a run's `logs` folder and splits it. Returns no pieces if the run did not log its messages. */
export const readMessagePieces = (folder) => {
    const path = join(folder, MESSAGE_LOG);
    if (!listRegularFiles(folder).includes(MESSAGE_LOG))
        return [];
    return cutMessageLog(withFileError(path, 'cannot be read', () => readRegularFile(path)));
};
export const cutMessageLog = (log) => {
    const pieces = [];
    for (let from = 0; from < log.length;) {
        const end = log.indexOf('\n', from + PIECE_BYTES) + 1 || log.length;
        const fromNs = Number.parseFloat(log.toString('utf8', from, from + 20)) * 1e9;
        pieces.push({ fromNs, bytes: log.subarray(from, end) });
        from = end;
    }
    return pieces;
};
