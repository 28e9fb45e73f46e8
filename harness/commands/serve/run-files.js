/** Serves the files of a run: as a list, as text, and as a zip archive. */
import { createReadStream, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ZipFile } from 'yazl';
import { relativePath } from '../../../results/platform.ts';
/** All files of a run, sorted, without links. */
export const listRunFiles = (folder) => pathsIn(folder)
    .map((path) => ({
    path: relativePath(folder, path),
    bytes: statSync(path, { throwIfNoEntry: false })?.size ?? 0,
}))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
const pathsIn = (folder) => readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory())
        return pathsIn(path);
    return entry.isFile() && !entry.name.startsWith('.') ? [path] : [];
});
/** A file as plain text, so that browsers do not execute it. */
export const fileResponse = (path) => ({
    type: 'text/plain; charset=utf-8',
    body: (response) => {
        const bytes = createReadStream(path);
        bytes.on('error', (error) => response.destroy(error));
        response.on('close', () => bytes.destroy());
        bytes.pipe(response);
    },
});
/** Streams the run as a zip archive, without holding it in memory. */
export const zipResponse = (folder, id) => ({
    type: 'application/zip',
    headers: { 'Content-Disposition': `attachment; filename="${id}.zip"` },
    body: (response) => sendZip(folder, id, response),
});
const sendZip = (folder, id, response) => {
    const zip = new ZipFile();
    let reading;
    zip.on('error', (error) => response.destroy(error));
    response.on('close', () => reading?.destroy());
    for (const { path, bytes } of listRunFiles(folder)) {
        const full = join(folder, path);
        const options = { mtime: statSync(full).mtime, size: bytes };
        if (bytes === 0)
            zip.addBuffer(Buffer.alloc(0), `${id}/${path}`);
        else
            zip.addReadStreamLazy(`${id}/${path}`, options, (give) => {
                // Stop at the declared size, because a running test's history is still growing.
                reading = createReadStream(full, { end: bytes - 1 });
                give(null, reading);
            });
    }
    zip.end();
    zip.outputStream.pipe(response);
};
