/** Builds reproducible tar archives: their bytes do not depend on timestamps or on where the files are. */
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
export const packFiles = (files) => {
    const archive = pack();
    for (const { content, ...header } of files)
        archive.entry({ ...header, mtime: new Date(0) }, content);
    archive.finalize();
    return buffer(archive);
};
/** Reads a file, or a folder with all that it contains. @param name its path in the archive */
export const readTree = (path, name) => {
    const found = lstatSync(path);
    if (found.isSymbolicLink())
        return [{ name, type: 'symlink', linkname: readlinkSync(path), content: '' }];
    // Normalize modes and owners, which differ between checkouts. Keep them for private files, because programs check them on keys.
    const isPrivate = (found.mode & 0o004) === 0;
    const rights = isPrivate
        ? { mode: found.mode & 0o777, uid: found.uid, gid: found.gid }
        : { mode: found.mode & 0o100 ? 0o755 : 0o644 };
    if (found.isFile())
        return [{ name, ...rights, content: readFileSync(path) }];
    if (!found.isDirectory())
        return [];
    const inside = readdirSync(path).toSorted();
    return [
        { name, type: 'directory', ...rights, content: '' },
        ...inside.flatMap((one) => readTree(join(path, one), join(name, one))),
    ];
};
