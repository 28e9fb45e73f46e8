/**
 * The environment variables for a compose file. schism's own environment takes precedence over `--env-file` or `.env`.
 * Variables read from schism's environment are recorded, because the command that repeats the run must set them.
 */

import { existsSync, statSync } from 'node:fs'
import { devNull } from 'node:os'
import { dirname, join } from 'node:path'
import { codeOf } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { readTextFile } from '../../../results/regular-file.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { describeUnreadable } from '../../base/input-errors.ts'
import { addGivenVariables } from '../../base/secrets.ts'
import { type EnvValues, readVariables } from './dotenv.ts'

type Shell = Readonly<Record<string, string | undefined>>

type Need = 'optional' | 'required'

export class ComposeEnvironment {
  private constructor(
    private readonly shell: Shell,
    private readonly files: EnvValues,
    private readonly taken: Map<string, string>,
  ) {}

  static of(shell: Shell): ComposeEnvironment {
    return new ComposeEnvironment(shell, {}, new Map())
  }

  value(name: string): string | undefined {
    const value = getOwnValue(this.shell, name)
    if (value === undefined) return getOwnValue(this.files, name)
    this.taken.set(name, value)
    addGivenVariables({ [name]: value })
    return value
  }

  /** The variables of schism's environment that were used so far. */
  get used(): EnvValues {
    return Object.fromEntries([...this.taken].toSorted(([a], [b]) => (a < b ? -1 : 1)))
  }

  /**
   * Adds the variables of a project: those of the given files, else of the files in `COMPOSE_ENV_FILES`, else of its
   * `.env`, unless `COMPOSE_DISABLE_ENV_FILE` is true.
   */
  forProject(folder: string, given: readonly string[]): ComposeEnvironment {
    const paths = given.length > 0 ? given : (this.value('COMPOSE_ENV_FILES') ?? '').split(',').filter(Boolean)
    if (paths.length > 0) return this.withValues(this.read(paths, 'required'))
    const isDisabled = this.value('COMPOSE_DISABLE_ENV_FILE') ?? 'false'
    if (/^(1|t|true)$/i.test(isDisabled)) return this
    if (/^(0|f|false)$/i.test(isDisabled)) return this.withValues(this.readDefault(folder))
    throw new UsageError(`COMPOSE_DISABLE_ENV_FILE: found ${JSON.stringify(isDisabled)}, expected true or false`)
  }

  /** Reads the `.env` in a folder. It may be missing, or be a folder itself, such as Python's virtual environment. */
  readDefault(folder: string): EnvValues {
    const path = join(folder, '.env')
    return existsSync(path) && statSync(path).isDirectory() ? {} : this.read([path], 'optional')
  }

  /** Adds variables. Existing variables take precedence. */
  withValues(values: EnvValues): ComposeEnvironment {
    return new ComposeEnvironment(this.shell, { ...values, ...this.files }, this.taken)
  }

  /** Sets `COMPOSE_PROJECT_NAME`, which may have been empty. */
  withProjectName(name: string): ComposeEnvironment {
    const { COMPOSE_PROJECT_NAME: _, ...shell } = this.shell
    return new ComposeEnvironment(shell, { ...this.files, COMPOSE_PROJECT_NAME: name }, this.taken)
  }

  /** Reads env files; a later file wins. @throws UsageError that names the file and the line */
  read(paths: readonly string[], need: Need, parse = readVariables, earlier: EnvValues = {}): EnvValues {
    let found: EnvValues = {}
    for (const path of paths) {
      const text = readProjectFile(path, need)
      if (text === undefined) continue
      try {
        found = { ...found, ...parse(text, (name) => this.value(name), { ...earlier, ...found }) }
      } catch (error) {
        throw new UsageError(`${path}: ${messageOf(error)}`)
      }
    }
    addGivenVariables(found)
    return found
  }
}

/** The size limit for compose files and env files. Real files are far smaller. */
const MAX_BYTES = 16 * 2 ** 20

let pathsRead: Set<string> | undefined

/** Calls `load`, and also returns the compose files and env files that it has asked for. */
export const withFilesRead = <T>(load: () => T): readonly [result: T, paths: readonly string[]] => {
  pathsRead = new Set()
  try {
    return [load(), [...pathsRead]]
  } finally {
    pathsRead = undefined
  }
}

/** Reads a compose file or an env file. @throws UsageError if a required file cannot be read */
export const readProjectFile = (path: string, need: Need): string | undefined => {
  // Users pass /dev/null to mean "no variables", so treat it as an empty file.
  if (path === devNull) return ''
  pathsRead?.add(path)
  try {
    return readTextFile(path, { followsLinks: true, maxBytes: MAX_BYTES })
  } catch (error) {
    if (need === 'optional' && codeOf(error) === 'ENOENT') return undefined
    const other = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml']
      .map((name) => join(dirname(path), name))
      .find((file) => /\.ya?ml$/.test(path) && !existsSync(path) && existsSync(file))
    throw new UsageError(`${describeUnreadable(path, error)}${other ? `; did you mean "${other}"?` : ''}`)
  }
}
