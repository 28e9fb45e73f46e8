/** Reads `run.json` from a run's folder. Separate from the store, because few commands need to load the schema. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readJson } from './archive/read-json.ts';
import { BRANCHES_FILE, branchesRecord } from './machine.ts';
import { formatReplayCommand } from './replay-command.ts';
import { runRecord } from './run.ts';
import { parameterNames, toOptionName } from './run-parameters.ts';
import { files } from './store.ts';
/** Reads the results of `schism replay --branch`; undefined if it has not run. @throws StoreError */
export const readBranches = (folder) => existsSync(join(folder, BRANCHES_FILE))
    ? readJson(join(folder, BRANCHES_FILE), branchesRecord)
    : undefined;
/** Matches a command with a built-in system and arguments that need no shell quoting. */
const PLAIN_COMMAND = /^npx schism test [a-z][\w-]*( [\w,=+:.%-]+)*$/;
const SAFE_OPTIONS = new Set([
    '--option',
    ...parameterNames.filter((name) => name !== 'image').map((name) => `--${toOptionName(name)}`),
]);
const namesNoCode = (command) => PLAIN_COMMAND.test(command) &&
    command
        .split(' ')
        .every((word) => (word.startsWith('-') ? SAFE_OPTIONS.has(word) : !/\.[cm]?[jt]s\b/.test(word)));
/**
 * Reads `run.json`. People paste its `command` into a shell, and the folder may be untrusted. So a command that could load
 * code is replaced with `schism replay`, which asks before it runs any.
 * @throws StoreError naming the file and the first invalid field
 */
export const readRun = (folder) => {
    const run = readJson(join(folder, files.run), runRecord);
    return namesNoCode(run.command) ? run : { ...run, command: formatReplayCommand(folder) };
};
