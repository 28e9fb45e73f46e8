/** Finds and loads the configuration file: the one given, or the default in the working directory. */
import { existsSync } from 'node:fs'
import { dirname, extname, isAbsolute, resolve } from 'node:path'
import { relativePath } from '../../../results/platform.ts'
import { UsageError } from '../../base/errors.ts'
import { readJson } from '../../run/schedule/read.ts'
import { readConfig } from './config.ts'

/** Default file names. */
const names = ['ts', 'mts', 'js', 'mjs', 'json'].map((ending) => `schism.config.${ending}`)

/** Loads the given configuration file, or the default one. @throws UsageError naming the file and the problem */
export const loadConfig = async (asked: string | undefined) => {
  const path = asked ?? names.find((name) => existsSync(name))
  if (path === undefined)
    throw new UsageError(`no configuration file found. Expected ${names.join(', ')}, or a file name as argument`)
  if (!existsSync(path)) throw new UsageError(`${path}: no such file`)
  const found = extname(path) === '.json' ? readJson(path) : await loadDefaultExport(path)
  if (found === undefined)
    throw new UsageError(`${path}: expected a configuration as its default export (export default {…})`)
  const folder = dirname(resolve(path))
  return {
    path,
    config: readConfig(path, found),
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
