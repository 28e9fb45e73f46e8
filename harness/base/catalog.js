/**
 * Finds plug-ins by scanning folders. A plug-in's file name is its name on the command line and in results, so a new
 * plug-in is one new file and no other edit. A plug-in is a file, or a folder with an `index` file, that has a
 * default export; other files in these folders are helpers.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { UsageError } from './errors.ts';
import { toRunningFile } from './packed.ts';
import { suggestion } from './suggestion.ts';
const root = join(import.meta.dirname, '../..');
/** Compiled code loads compiled plug-ins (`.js`); source loads source (`.ts`). */
const extension = extname(import.meta.filename);
/** Folders of each kind of plug-in, relative to the project. */
const folders = {
    systems: ['', 'mongodb', 'redis', 's3', 'sql', 'workers', 'reference'].map((group) => join('systems', group)),
    protocols: [join('systems', 'protocols')],
    workloads: ['workloads'],
    programWorkloads: [join('workloads', 'maelstrom')],
    faults: ['nemesis'],
    templates: [join('nemesis', 'templates')],
    checkers: ['run', 'strong-consistency', 'weak-consistency', 'transactions', 'data-types'].map((group) => join('checkers', group)),
    models: [join('checkers', 'models')],
};
/** Loads every plug-in. `from` is the folder that contains `systems/`, `workloads/`, …; by default this project. */
export const loadCatalog = async (from = root, without = []) => {
    const kinds = Object.keys(folders);
    return Object.fromEntries(await Promise.all(kinds.map(async (kind) => [
        kind,
        without.includes(kind) ? new Map() : await loadPlugIns(kind, from),
    ])));
};
export const loadPlugIns = async (kind, from = root) => {
    const found = await Promise.all(filesOf(kind, from).map(async ({ name, path }) => {
        const plugIn = await load(path);
        return plugIn === undefined ? [] : [[name, plugIn]];
    }));
    return new Map(found.flat());
};
/** Loads one plug-in by name, without loading the database drivers of the others. Returns undefined if it does not exist. */
export const loadPlugIn = async (kind, name) => {
    const file = findPlugInFile(kind, name);
    return file === undefined ? undefined : load(file);
};
/** The file of one of schism's own plug-ins; undefined if there is none. */
export const findPlugInFile = (kind, name) => ownFilesOf(kind).find((file) => file.name === name)?.path;
/**
 * Names of all plug-ins of one kind. Reads the files instead of importing them, because loading all drivers takes
 * half a second.
 */
export const listPlugInNames = (kind) => ownFilesOf(kind).flatMap(({ name, path }) => /^export (default\b|\{[^}]*\bas default\b)/m.test(readFileSync(path, 'utf8')) ? [name] : []);
const modules = new Map();
const load = async (path) => {
    if (!modules.has(path))
        modules.set(path, import(pathToFileURL(toRunningFile(path)).href));
    return (await modules.get(path)).default;
};
/**
 * Caches the files of the built-in plug-ins. Without the cache, scanning the folders would take longer than checking a small
 * history.
 */
const ownFiles = new Map();
const ownFilesOf = (kind) => {
    if (!ownFiles.has(kind))
        ownFiles.set(kind, filesOf(kind, root));
    return ownFiles.get(kind);
};
const filesOf = (kind, from) => {
    const files = folders[kind].flatMap((folder) => scan(join(from, folder)));
    if (kind !== 'checkers')
        return files;
    // Checkers are split into folders only to layer their imports. Users see one list, sorted by file name.
    return files.toSorted((a, b) => (a.name + extension < b.name + extension ? -1 : 1));
};
/** Lists the candidate plug-in files in a folder. A candidate is a plug-in only if it has a default export. */
const scan = (folder) => {
    // Another project's folder need not contain every kind of plug-in.
    if (!existsSync(folder))
        return [];
    const entries = readdirSync(folder, { withFileTypes: true }).toSorted((a, b) => a.name < b.name ? -1 : 1);
    return entries.flatMap((entry) => {
        const path = join(folder, entry.name);
        if (entry.isDirectory()) {
            const index = join(path, `index${extension}`);
            return existsSync(index) ? [{ name: entry.name, path: index }] : [];
        }
        const own = entry.name.endsWith(extension) && !/\.(test|d)\.[jt]s$/.test(entry.name);
        return own ? [{ name: basename(entry.name, extension), path }] : [];
    });
};
/** Finds a plug-in by name. @throws UsageError with a suggestion */
export const requirePlugIn = (kind, plugins, name) => {
    const plugin = plugins.get(name);
    if (plugin !== undefined)
        return plugin;
    throw new UsageError(`unknown ${kind} ${JSON.stringify(name)}${suggestion(name, [...plugins.keys()])}`);
};
