/** Finds and loads the configuration file: the one given, or the default in the working directory. */
import { existsSync } from 'node:fs'
import { basename, dirname, extname, isAbsolute, resolve } from 'node:path'
import { DEFAULT_FINDINGS } from '../../../results/contracts/finding.ts'
import { relativePath } from '../../../results/platform.ts'
import { UsageError } from '../../base/errors.ts'
import { readJson } from '../../run/schedule/read.ts'
import { isTestFile, listTestFiles } from '../../targets/test-file.ts'
import { readConfig } from './config.ts'

/** Default file names. */
const names = ['ts', 'mts', 'js', 'mjs', 'json'].map((ending) => `schism.config.${ending}`)

/**
 * Loads the given configuration file, or the default one. Without one, each test file gets a hunt of the first level.
 * @param asked a configuration file or a test file
 * @throws UsageError naming the file and the problem
 */
export const loadConfig = async (asked: string | undefined) => {
  const path = asked ?? names.find((name) => existsSync(name)) ?? listTestFiles()[0]
  if (path === undefined)
    throw new UsageError(
      `no configuration file found. Expected a test file (*.schism.js) or one of ${names.join(', ')}`,
    )
  if (!existsSync(path)) throw new UsageError(`${path}: no such file`)
  const tests = asked === undefined ? listTestFiles() : [basename(path)]
  const found = isTestFile(path)
    ? { runs: tests.map((name) => ({ system: `./${name}`, hunt: 'level 1' })) }
    : extname(path) === '.json'
      ? readJson(path)
      : await loadDefaultExport(path)
  if (found === undefined)
    throw new UsageError(`${path}: expected a configuration as its default export (export default {…})`)
  const folder = dirname(resolve(path))
  const config = readConfig(path, found)
  const hasFindings = config.findings === undefined && existsSync(resolve(folder, DEFAULT_FINDINGS))
  return {
    path,
    config: hasFindings ? { ...config, findings: [DEFAULT_FINDINGS] } : config,
    /** Whether the findings of other systems are left out, because this is one of several tests or configurations. */
    skipsOtherFindings: hasFindings && asked !== undefined,
    /** Converts a path relative to the configuration file to one relative to the working directory. */
    resolvePath: (one: string): string => shortenPath(resolve(folder, one)),
  }
}

/** Imports a file's default export. The TypeScript loader is itself imported on demand, because it starts slowly. */
const loadDefaultExport = async (path: string): Promise<unknown> => {
  const { importFile } = await import('../../judge/user-file.ts')
  return (await importFile(path)).default
}

/** Shortens paths below the working directory to `./…`. */
const shortenPath = (path: string): string => {
  const from = relativePath(process.cwd(), path)
  if (from === '') return '.'
  return from.startsWith('..') || isAbsolute(from) ? path : `./${from}`
}
