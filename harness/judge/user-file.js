/**
 * Loads plug-ins from a user's TypeScript or JavaScript file. The file is bundled first, because Node 20 cannot run
 * TypeScript. Imports of `schism` resolve to the running modules, so that both sides share classes such as `DefiniteError`.
 * Other packages are resolved from the file first, then from schism's dependencies.
 */
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, extname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { BundleError, bundle } from '../base/bundle.ts';
import { messageOf, UsageError } from '../base/errors.ts';
import { findDeclarationProblem } from '../base/options.ts';
import { toRunningFile } from '../base/packed.ts';
import { withTempFolder } from '../base/temp-folder.ts';
import { pathInPackage } from '../base/version.ts';
export const looksLikeFile = (word) => /[\\/]/.test(word) || /\.[cm]?[jt]s$/.test(word);
/** Imports a TypeScript or JavaScript file. @throws UsageError naming the file and the line */
export const importFile = async (path) => {
    const file = resolve(path);
    if (!existsSync(file))
        throw new UsageError(`${path}: no such file`);
    return load(path, await textOf(path, file));
};
const root = resolve(import.meta.dirname, '..', '..');
const extension = extname(import.meta.filename);
/** Resolves an export of the package `schism` to the running module. */
export const findOwnModule = (name) => {
    if (!/^schism(\/|$)/.test(name))
        return undefined;
    const { exports } = JSON.parse(readFileSync(pathInPackage('package.json'), 'utf8'));
    const entry = exports[name.replace('schism', '.')];
    const [, module] = /^\.\/dist\/packed\/(.*)\.js$/.exec(entry?.default ?? entry) ?? [];
    return module && join(root, module + extension);
};
/** Resolves an import in a user's file. */
export const findPackage = async (name, from, find) => findOwnModule(name) ?? (await find(name, from)) ?? find(name, join(root, 'package.json'));
const textOf = async (path, file) => {
    try {
        return await bundle({
            file,
            define: {
                'import.meta.filename': JSON.stringify(file),
                'import.meta.dirname': JSON.stringify(dirname(file)),
                'import.meta.url': JSON.stringify(pathToFileURL(file).href),
            },
            outside: async (name, from, find) => {
                const own = findOwnModule(name);
                return own === undefined ? findPackage(name, from, find) : toRunningFile(own);
            },
        });
    }
    catch (error) {
        if (error instanceof BundleError)
            throw new UsageError(error.message);
        throw new UsageError(`${path}: cannot be loaded: ${messageOf(error)}`);
    }
};
const load = (path, text) => withTempFolder(async (folder) => {
    const module = join(folder, 'system.mjs');
    await writeFile(module, text);
    return import(pathToFileURL(module).href);
}).catch((error) => {
    throw new UsageError(`${path}: cannot be loaded: ${messageOf(error)}`);
});
/** The required members of each kind of plug-in, and their types. */
const members = {
    system: {
        summary: 'string',
        image: 'object',
        version: 'string',
        sizes: 'object',
        options: 'object',
        members: 'function',
        spec: 'function',
        ready: 'function',
        clients: 'object',
        claims: 'function',
    },
    workload: {
        summary: 'string',
        client: 'string',
        safe: 'object',
        options: 'object',
        plan: 'function',
    },
    fault: {
        summary: 'string',
        schema: 'object',
        needs: 'object',
        unknownNodes: 'function',
        plan: 'function',
        inject: 'function',
        observe: 'function',
        heal: 'function',
        healed: 'function',
    },
    template: { summary: 'string', parameters: 'object', needs: 'object', schedule: 'function' },
    checker: { summary: 'string', check: 'function' },
};
/**
 * Checks that a user's plug-in has the required members. `place` names its file and export in error messages.
 * @throws UsageError
 */
export const checkDefinition = (kind, place, found) => {
    checkMembers(kind, place, found);
    const { options, parameters } = found;
    const problem = findDeclarationProblem(options ?? parameters ?? {});
    if (problem !== undefined)
        throw new UsageError(`${place}: ${problem}`);
};
const checkMembers = (kind, path, found) => {
    if (typeof found !== 'object' || found === null)
        throw new UsageError(`${path}: expected a ${kind} as its default export (export default {…})`);
    const plugIn = found;
    for (const [name, type] of Object.entries(members[kind]))
        if (typeof plugIn[name] !== type || plugIn[name] === null)
            throw new UsageError(`${path}: ${name}: expected ${type === 'string' ? 'text' : `a ${type}`}, found ${kindOf(plugIn[name])}`);
};
const kindOf = (value) => value === undefined ? 'nothing' : value === null ? 'null' : typeof value;
