/** Bundles a TypeScript or JavaScript file and its imports into one module that Node can run. */
import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { relativePath } from '../../results/platform.ts';
/** An error in the bundled source: one line, with file, line and column if they are known. */
export class BundleError extends Error {
    name = 'BundleError';
}
/** Bundles the entry file and returns the source text of the bundle. @throws BundleError */
export const bundle = async (request) => {
    const { file, text, define, external = [], inside, outside } = request;
    // Loaded on demand, so that other commands start fast.
    const { rolldown } = await import('rolldown');
    const logs = [];
    const given = {
        name: 'schism',
        resolveId: async function (name, from) {
            if (from === undefined)
                return text === undefined ? undefined : file;
            if (/^\.|^node:/.test(name) || isAbsolute(name))
                return undefined;
            if (external.some((one) => `${name}/`.startsWith(`${one}/`)))
                return false;
            const find = async (wanted, near) => {
                const resolved = await this.resolve(wanted, near, { skipSelf: true });
                return resolved?.external === false ? resolved.id : undefined;
            };
            const found = await outside?.(name, from, find);
            if (found === undefined)
                return inside?.(name, from, find);
            return { id: pathToFileURL(found).href, external: true };
        },
        load: (id) => (id === file ? text : undefined),
    };
    try {
        const built = await rolldown({
            input: file,
            platform: 'node',
            // The bundler itself is left out. Reference systems import it through this file, but never call it in a container.
            external: ['rolldown'],
            plugins: [given],
            ...(define === undefined ? {} : { transform: { define: { ...define } } }),
            onLog: (_, log) => void logs.push(log),
        });
        const { output } = await built.generate({
            format: 'esm',
            sourcemap: 'inline',
            codeSplitting: false,
        });
        const missing = logs.find(({ code }) => code === 'UNRESOLVED_IMPORT');
        if (missing === undefined)
            return output[0].code;
        throw new BundleError(`${formatLocation(missing)}package "${missing.exporter}" is not installed`);
    }
    catch (error) {
        const [first] = error.errors ?? [];
        if (first === undefined)
            throw error;
        throw new BundleError(`${formatLocation(first)}${firstPlainLine(first.message)}`);
    }
};
/** Formats the location of a bundler message as `file:line:column: `, with the path relative to the working directory. */
const formatLocation = ({ loc }) => loc === undefined
    ? ''
    : `${relativePath(process.cwd(), loc.file ?? '')}:${loc.line}:${loc.column + 1}: `;
/** Returns the first line of a bundler message, without colours and without the leading error code. */
const firstPlainLine = (message) => stripVTControlCharacters(message)
    .replace(/^\[\w+\] /, '')
    .split('\n')[0];
