/**
 * Loads a system or a workload from a user's TypeScript or JavaScript file. Node 20 runs no TypeScript, so it is bundled first.
 * `schism` means the modules that run here, so that a `DefiniteError` is the same class; other packages are looked for
 * beside the file, then among schism's own.
 */

import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { basename, dirname, extname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { BundleError, bundle } from '../bundle.ts'
import { findPlugInFile } from '../catalog.ts'
import { withTempFolder } from '../cluster/docker/temp-folder.ts'
import { messageOf, UsageError } from '../errors.ts'
import { findDeclarationProblem } from '../options.ts'
import { toRunningFile } from '../packed.ts'

export const looksLikeFile = (word: string): boolean =>
  /[\\/]/.test(word) || /\.[cm]?[jt]s$/.test(word)

/** @throws UsageError naming the file and, if known, the line */
export const loadUserFile = async <PlugIn>(
  kind: keyof typeof members,
  path: string,
): Promise<{ readonly name: string; readonly plugIn: PlugIn }> => {
  const { default: found } = await importFile(path)
  checkMembers(kind, path, found)
  const problem = findDeclarationProblem((found as { readonly options: object }).options)
  if (problem !== undefined) throw new UsageError(`${path}: ${problem}`)
  return { name: basename(path, extname(path)), plugIn: found as PlugIn }
}

/** What a TypeScript or JavaScript file exports. @throws UsageError naming the file and the line */
export const importFile = async (path: string): Promise<{ readonly default?: unknown }> => {
  const file = resolve(path)
  if (!existsSync(file)) throw new UsageError(`${path}: no such file`)
  return load(path, await textOf(path, file))
}

const root = resolve(import.meta.dirname, '..', '..')
const extension = extname(import.meta.filename)

/** Resolves the exports of the package `schism` to the modules that run here. */
export const findOwnModule = (name: string): string | undefined => {
  if (name === 'schism') return join(root, `harness/index${extension}`)
  if (name === 'schism/check') return join(root, `harness/library/check/index${extension}`)
  if (name === 'schism/generators') return join(root, `harness/generators/index${extension}`)
  const [, folder, file] = /^schism\/(workloads|checkers|protocols)\/([\w/-]+)$/.exec(name) ?? []
  if (folder === undefined) return undefined
  // A checker is exported by its name; other files of `checkers/` by their paths.
  const checker = folder === 'checkers' ? findPlugInFile('checkers', file!) : undefined
  if (checker !== undefined) return checker
  const home = folder === 'protocols' ? join('systems', folder) : folder
  return join(root, home, `${file}${extension}`)
}

const textOf = async (path: string, file: string): Promise<string> => {
  try {
    return await bundle({
      file,
      define: {
        'import.meta.filename': JSON.stringify(file),
        'import.meta.dirname': JSON.stringify(dirname(file)),
        'import.meta.url': JSON.stringify(pathToFileURL(file).href),
      },
      outside: async (name, from, find) => {
        const own = findOwnModule(name)
        if (own !== undefined) return toRunningFile(own)
        return (await find(name, from)) ?? find(name, join(root, 'package.json'))
      },
    })
  } catch (error) {
    if (error instanceof BundleError) throw new UsageError(error.message)
    throw new UsageError(`${path}: cannot be loaded: ${messageOf(error)}`)
  }
}

const load = (path: string, text: string): Promise<{ readonly default?: unknown }> =>
  withTempFolder(async (folder) => {
    const module = join(folder, 'system.mjs')
    await writeFile(module, text)
    return import(pathToFileURL(module).href)
  }).catch((error: unknown) => {
    throw new UsageError(`${path}: cannot be loaded: ${messageOf(error)}`)
  })

/** What each kind of plug-in must have, with the types. */
const members = {
  system: {
    ...{
      summary: 'string',
      image: 'object',
      version: 'string',
      sizes: 'object',
      options: 'object',
    },
    ...{
      members: 'function',
      spec: 'function',
      ready: 'function',
      clients: 'object',
      claims: 'function',
    },
  },
  workload: {
    summary: 'string',
    client: 'string',
    safe: 'object',
    options: 'object',
    plan: 'function',
  },
}

const checkMembers = (kind: keyof typeof members, path: string, found: unknown): void => {
  if (typeof found !== 'object' || found === null)
    throw new UsageError(`${path}: expected a ${kind} as its default export (export default {…})`)
  const plugIn = found as Readonly<Record<string, unknown>>
  for (const [name, type] of Object.entries(members[kind]))
    if (typeof plugIn[name] !== type || plugIn[name] === null)
      throw new UsageError(
        `${path}: ${name}: expected ${type === 'string' ? 'text' : `a ${type}`}, found ${kindOf(plugIn[name])}`,
      )
}

const kindOf = (value: unknown): string =>
  value === undefined ? 'nothing' : value === null ? 'null' : typeof value
