/** Inputs of a check: a run's folder or a history file, and how to read it. */
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { History } from '../../checkers/core/history/history.ts';
import { sessionFormats } from '../../results/formats/format.ts';
import { isHistoryFolder, readHistory, readHistoryFolder, readRunHistory, readStandardInput, } from '../../results/formats/read.ts';
import { isMissingOrEmpty } from '../../results/regular-file.ts';
import { files } from '../../results/store.ts';
import { messageOf, UsageError } from '../base/errors.ts';
/** The run that a path belongs to, with its folder; undefined for a history from another tool. */
export const findRun = async (path) => {
    if (path === STANDARD_INPUT)
        return undefined;
    const folder = isFolder(path) ? path : dirname(path);
    const whole = isFolder(path) || basename(path) === files.history;
    if (whole && existsSync(join(folder, files.run))) {
        const { readRun } = await import('../../results/read-run.ts');
        return { folder: resolve(folder), run: readRun(folder) };
    }
    if (isFolder(path) && !isHistoryFolder(path))
        throw new UsageError(`${path}: not a run's folder, because it has no ${files.run}`);
    return undefined;
};
/** The verdict that a stored run already has; undefined for a run that has just ended, and for any other input. */
export const findStoredVerdict = async (input) => {
    const isStored = input.reasons === undefined && input.choice === undefined;
    const found = isStored ? await findRun(input.path) : undefined;
    if (found === undefined)
        return undefined;
    const { readStoredRun } = await import('../../results/archive/stored.ts');
    return readStoredRun(found.folder).verdict;
};
/** Reads the history of an input. @throws UsageError, FormatError if it is not valid */
export const loadHistory = async (input) => {
    const reading = { ...input, ...input.choice };
    if ((await findRun(input.path)) === undefined)
        return readForeignHistory(input.path, reading);
    if (input.realTime === false)
        throw new UsageError(`${input.path}: --no-real-time: a run of schism has real time`);
    const file = isFolder(input.path) ? join(input.path, files.history) : input.path;
    if (isMissingOrEmpty(file))
        return { history: History.from([]), notes: ['the run ended before its first event'] };
    return readRunHistory(file, reading);
};
const readForeignHistory = (path, options) => {
    const read = path === STANDARD_INPUT
        ? readStandardInput(options)
        : (isFolder(path) ? readHistoryFolder : readHistory)(path, options);
    // These readers map the initial value to null, so `--initial` would make correct reads look wrong.
    if (sessionFormats.includes(read.format) && (options.initial ?? options.initials) !== undefined)
        throw new UsageError(`${path}: --initial: the format ${read.format} defines the initial state`);
    return read;
};
/** The path that stands for standard input on the command line. */
const STANDARD_INPUT = '-';
const isFolder = (path) => {
    try {
        return statSync(path).isDirectory();
    }
    catch (error) {
        throw new UsageError(`${path}: cannot be read: ${messageOf(error)}`);
    }
};
