/** Reads `run.json` from a run's folder. Separate from the store, because few commands need to load the schema. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readJson } from './archive/read-json.ts'
import { BRANCHES_FILE, type BranchesRecord, branchesRecord } from './contracts/branches.ts'
import { withMigration } from './contracts/migrations.ts'
import { type RunRecord, runRecord } from './contracts/run.ts'
import { parameterNames, toOptionName } from './contracts/run-parameters.ts'
import { formatReplayCommand } from './replay-command.ts'
import { files } from './store.ts'

/** Reads the results of `schism replay --branch`; undefined if it has not run. @throws StoreError */
export const readBranches = (folder: string): BranchesRecord | undefined =>
  existsSync(join(folder, BRANCHES_FILE))
    ? readJson(join(folder, BRANCHES_FILE), withMigration('branches', branchesRecord))
    : undefined

/** Matches a command with a built-in system and arguments that need no shell quoting. */
const PLAIN_COMMAND = /^npx schism test [a-z][\w-]*( [\w,=+:.%-]+)*$/
const SAFE_OPTIONS: ReadonlySet<string> = new Set([
  '--option',
  ...parameterNames.filter((name) => name !== 'image').map((name) => `--${toOptionName(name)}`),
])

const namesNoCode = (command: string): boolean =>
  PLAIN_COMMAND.test(command) &&
  command.split(' ').every((word) => (word.startsWith('-') ? SAFE_OPTIONS.has(word) : !/\.[cm]?[jt]s\b/.test(word)))

/**
 * Reads `run.json`. People paste its `command` into a shell, and the folder may be untrusted. So a command that could
 * load code is replaced with `schism replay`, which asks before it runs any.
 * @throws StoreError naming the file and the first invalid field
 */
export const readRun = (folder: string): RunRecord => {
  const run = readJson(join(folder, files.run), withMigration('run', runRecord))
  return namesNoCode(run.command) ? run : { ...run, command: formatReplayCommand(folder) }
}
