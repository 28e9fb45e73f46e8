/** Formats in which a history is a folder, with files for each client. */
import { closeSync, readFileSync } from 'node:fs';
import { openRegularFile } from '../regular-file.ts';
import { withFileError } from '../store.ts';
/** Reads a file of a history folder. Rejects links and devices, because the folder may be untrusted. @throws StoreError */
export const readWholeFile = (path) => withFileError(path, 'cannot be read', () => {
    const file = openRegularFile(path);
    try {
        return readFileSync(file);
    }
    finally {
        closeSync(file);
    }
});
