/** Bundles a TypeScript or JavaScript file and its imports into one module that Node can run. */
import { dirname, isAbsolute, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { stripVTControlCharacters } from 'node:util'
import type { Plugin, RolldownLog } from 'rolldown'
import { relativePath } from '../../results/platform.ts'

export interface BundleRequest {
  /** The entry file. It need not exist if `text` is given. */
  readonly file: string
  /** The entry file's content. */
  readonly text?: string
  /** Compile-time substitutions: maps an expression in the source to the source text that replaces it. */
  readonly define?: Readonly<Record<string, string>>
  /** Whether the source map has absolute paths. The bundle then differs from host to host. */
  readonly hasAbsoluteSources?: boolean
  /** Receives the path of each file that goes into the bundle. */
  readonly onFile?: (path: string) => void
  /** Packages that the bundle imports by name at run time. */
  readonly external?: readonly string[]
  /**
   * Returns the file to bundle for an imported package, or undefined to let the bundler find it. Same arguments as
   * `outside`.
   */
  readonly inside?: BundleRequest['outside']
  /**
   * Decides whether a package stays outside the bundle: returns its file, or undefined to bundle it.
   * @param find resolves a package as Node does from a file; undefined if it is not installed
   */
  readonly outside?: (
    name: string,
    from: string,
    find: (name: string, from: string) => Promise<string | undefined>,
  ) => Promise<string | undefined>
}

/** An error in the bundled source: one line, with file, line and column if they are known. */
export class BundleError extends Error {
  override readonly name = 'BundleError'
}

/** Bundles the entry file and returns the source text of the bundle. @throws BundleError */
export const bundle = async (request: BundleRequest): Promise<string> => {
  const { file, text, define, external = [], inside, outside } = request
  // Loaded on demand, so that other commands start fast.
  const { rolldown } = await import('rolldown')
  const logs: RolldownLog[] = []
  const given: Plugin = {
    name: 'schism',
    resolveId: async function (name, from) {
      if (from === undefined) return text === undefined ? undefined : file
      if (/^\.|^node:/.test(name) || isAbsolute(name)) return undefined
      if (external.some((one) => `${name}/`.startsWith(`${one}/`))) return false
      const find = async (wanted: string, near: string) => {
        const resolved = await this.resolve(wanted, near, { skipSelf: true })
        return resolved?.external === false ? resolved.id : undefined
      }
      const found = await outside?.(name, from, find)
      if (found === undefined) return inside?.(name, from, find)
      return { id: pathToFileURL(found).href, external: true }
    },
    load: (id) => {
      if (isAbsolute(id)) request.onFile?.(id)
      return id === file ? text : undefined
    },
  }
  try {
    const built = await rolldown({
      input: file,
      platform: 'node',
      // The bundler itself is left out. Reference systems import it through this file, but never call it in a
      // container.
      external: ['rolldown'],
      plugins: [given],
      ...(define === undefined ? {} : { transform: { define: { ...define } } }),
      onLog: (_, log) => void logs.push(log),
    })
    const { output } = await built.generate({
      format: 'esm',
      sourcemap: 'inline',
      ...(request.hasAbsoluteSources && {
        sourcemapPathTransform: (source, map) => resolve(dirname(map), source),
      }),
      codeSplitting: false,
    })
    const missing = logs.find(({ code }) => code === 'UNRESOLVED_IMPORT')
    if (missing === undefined) return output[0].code
    throw new BundleError(`${formatLocation(missing)}package "${missing.exporter}" is not installed`)
  } catch (error) {
    const [first] = (error as { readonly errors?: readonly RolldownLog[] }).errors ?? []
    if (first === undefined) throw error
    const message = `${formatLocation(first)}${firstPlainLine(first.message)}`
    const isTyped = /\.[cm]?js:.*found `:`/.test(message)
    throw new BundleError(`${message}${isTyped ? '; a file with types must end in .ts' : ''}`)
  }
}

/**
 * Formats the location of a bundler message as `file:line:column: `, with the path relative to the working directory.
 */
const formatLocation = ({ loc }: RolldownLog): string =>
  loc === undefined ? '' : `${relativePath(process.cwd(), loc.file ?? '')}:${loc.line}:${loc.column + 1}: `

/** Returns the first line of a bundler message, without colours and without the leading error code. */
const firstPlainLine = (message: string): string =>
  stripVTControlCharacters(message)
    .replace(/^\[\w+\] /, '')
    .split('\n')[0]!
