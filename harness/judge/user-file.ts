/**
 * Loads plug-ins from a user's TypeScript or JavaScript file. The file is bundled first, because Node runs only a
 * part of TypeScript. Imports of `schism` resolve to the running modules, so that both sides share classes such as
 * `DefiniteError`. Other packages are resolved from the file first, then from schism's dependencies.
 */

import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { dirname, extname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { BundleError, type BundleRequest, bundle } from '../base/bundle.ts'
import { computeDigest } from '../base/digest.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import { findDeclarationProblem } from '../base/options.ts'
import { toRunningFile } from '../base/packed.ts'
import { describeErrorLocation, registerSourceMap } from '../base/source-places.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import { pathInPackage } from '../base/version.ts'

export const looksLikeFile = (word: string): boolean => /[\\/]/.test(word) || /\.[cm]?[jt]s$/.test(word)

export type Exports = Readonly<Record<string, unknown>>

/**
 * Imports a TypeScript or JavaScript file.
 * @param expected if given, a file without exports is refused before it runs, because a program may wait for input
 * forever
 * @throws UsageError naming the file and the line
 */
export const importFile = async (path: string, expected?: string): Promise<Exports> => {
  const file = resolve(path)
  if (!existsSync(file)) throw new UsageError(`${path}: no such file`)
  const text = await textOf(path, file)
  if (expected !== undefined && !/\bexport\b(?!\s*\{\s*\})/.test(text))
    throw new UsageError(`${path}: exports nothing, expected ${expected}`)
  digests.set(file, /\bfile:[^"']*\/node_modules\/(?!schism\/)/.test(text) ? randomUUID() : computeDigest(text))
  return load(path, text)
}

const digests = new Map<string, string>()

/**
 * The digest of a file with the user's modules that it imports. Empty unless this process has imported it. A package
 * can change unseen, so a file that imports one never has the same digest twice.
 */
export const digestLoaded = (path: string): string => digests.get(resolve(path)) ?? ''

const root = resolve(import.meta.dirname, '..', '..')
const extension = extname(import.meta.filename)

/** Resolves an export of the package `schism` to the running module. */
export const resolveSchismModule = (name: string): string | undefined => {
  if (!/^schism(\/|$)/.test(name)) return undefined
  const { exports } = JSON.parse(readFileSync(pathInPackage('package.json'), 'utf8'))
  const entry = exports[name.replace('schism', '.')]
  const [, module] = /^\.\/dist\/packed\/(.*)\.js$/.exec(entry?.default ?? entry) ?? []
  return module && join(root, module + extension)
}

/** Resolves an import in a user's file. */
export const findPackage: NonNullable<BundleRequest['inside']> = async (name, from, find) =>
  resolveSchismModule(name) ?? (await find(name, from)) ?? find(name, join(root, 'package.json'))

const textOf = async (path: string, file: string): Promise<string> => {
  try {
    return await bundle({
      file,
      hasAbsoluteSources: true,
      define: {
        'import.meta.filename': JSON.stringify(file),
        'import.meta.dirname': JSON.stringify(dirname(file)),
        'import.meta.url': JSON.stringify(pathToFileURL(file).href),
      },
      outside: async (name, from, find) => {
        const own = resolveSchismModule(name)
        return own === undefined ? findPackage(name, from, find) : toRunningFile(own)
      },
    })
  } catch (error) {
    if (error instanceof BundleError) throw new UsageError(error.message)
    throw new UsageError(`${path}: cannot be loaded: ${messageOf(error)}`)
  }
}

/** Node's messages about schism's own modules name files in `dist/`, and so look like a broken installation. */
const explainLoadError = (error: unknown): string => {
  const message = messageOf(error)
  if (message.startsWith("Cannot find module 'file:")) return 'found require, expected import … from and export default'
  const [, name] = /\/(?:dist\/packed|harness)\/.* does not provide an export named '(\w+)'/.exec(message) ?? []
  if (name === 'defineConfig')
    return 'schism has no defineConfig; expected a plain object: export default { runs: […] }'
  return name === undefined
    ? message
    : `${name} is not in this entry of schism; defineTest and the invariants are in 'schism/test', and docs/reference/api lists the rest`
}

const load = (path: string, text: string): Promise<Exports> =>
  withTempFolder(async (folder) => {
    const module = join(folder, 'system.mjs')
    await writeFile(module, text)
    const { href } = pathToFileURL(module)
    registerSourceMap(href, text)
    return import(href)
  }).catch((error: unknown) => {
    throw new UsageError(`${path}: cannot be loaded: ${explainLoadError(error)}${describeErrorLocation(error)}`)
  })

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
}

/**
 * Checks that a user's plug-in has the required members. `place` names its file and export in error messages.
 * @throws UsageError
 */
export const checkDefinition = (kind: keyof typeof members, place: string, found: unknown): void => {
  if (typeof found !== 'object' || found === null)
    throw new UsageError(`${place}: expected a ${kind} as its default export (export default {…})`)
  const plugIn = found as Readonly<Record<string, unknown>>
  for (const [name, type] of Object.entries(members[kind]))
    if (typeof plugIn[name] !== type || plugIn[name] === null)
      throw new UsageError(`${place}: ${name}: expected ${TYPE_NAMES[type]}, found ${kindOf(plugIn[name])}`)
  const { options, parameters } = found as Readonly<Record<string, object | undefined>>
  const problem = findDeclarationProblem(options ?? parameters ?? {})
  if (problem !== undefined) throw new UsageError(`${place}: ${problem}`)
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'text',
  object: 'an object',
  function: 'a function',
}

const kindOf = (value: unknown): string => (value === undefined ? 'nothing' : value === null ? 'null' : typeof value)
