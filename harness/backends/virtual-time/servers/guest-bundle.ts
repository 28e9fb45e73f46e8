/**
 * Bundles the program that runs a system's clients into one file, with the system and its drivers. The bundle starts
 * much faster than a thousand modules, and it depends neither on other parts of schism nor on the install path.
 */

import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { hostname } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import type { Plugin } from 'rolldown'
import { codeOf } from '../../../../checkers/core/js-values.ts'
import { findPlugInFile, listPlugInNames } from '../../../base/catalog.ts'
import { computeDigest } from '../../../base/digest.ts'
import { messageOf, UsageError } from '../../../base/errors.ts'
import { resolveGuestPlaces } from '../../../base/source-places.ts'
import { resolveSchismModule } from '../../../judge/user-file.ts'
import type { SystemSource } from '../../backend.ts'
import { ensureCacheEntry, removeUnused, type WaitOptions } from './cache.ts'
import { implicitGlobals } from './implicit-globals.ts'

const root = join(import.meta.dirname, '../../../..')
const entry = join(import.meta.dirname, 'guest-entry.js')

export interface GuestProgram {
  readonly code: string
  /** Translates the places that an error of the program names into those of the user's files. */
  readonly resolvePlaces: (message: string) => string
}

/**
 * Returns a program that calls `runGuest` of the module `main` with the system.
 * @throws UsageError if a user's file cannot be bundled
 */
export const bundleSystem = async (main: string, source: SystemSource, waiting: WaitOptions): Promise<GuestProgram> => {
  const { test } = source
  // Only the errors of a test file name places.
  const { code, mapText } = await ensureBundle(writeEntry(main, source), test !== undefined, waiting)
  let map: SourceMap | undefined
  const readMap = () => (map ??= new SourceMap(JSON.parse(mapText!)))
  return {
    code,
    resolvePlaces: (message) => (test === undefined ? message : resolveGuestPlaces(message, readMap, dirname(test))),
  }
}

const writeEntry = (main: string, { file, data, protocol, test }: SystemSource): string => {
  const quote = JSON.stringify
  const client = test ?? (protocol && findPlugInFile('protocols', protocol))
  const importClient = test === undefined ? 'import protocol' : 'import test'
  return [
    `import { runGuest } from ${quote(main)}`,
    `import system from ${quote(file)}`,
    ...(client ? [`${importClient} from ${quote(client)}`] : []),
    ...(test === undefined ? [] : ['const { protocol } = test']),
    // Workloads run outside, so the bundle needs none.
    `const catalog = { workloads: new Map(), protocols: new Map([${client ? `[${quote(protocol)}, protocol]` : ''}]) }`,
    `runGuest(system${data === undefined ? '' : `(${quote(data)}, catalog)`})`,
  ].join('\n')
}

const changedMs = (path: string): number => statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0

interface Bundle {
  readonly code: string
  /** The source map, if one was asked for. */
  readonly mapText?: string
  /** Its files, each with the time of its last change. */
  readonly times: readonly (readonly [file: string, ms: number])[]
}

const isCurrent = ({ times }: Bundle): boolean => times.every(([file, ms]) => changedMs(file) === ms)

/** A run that starts from a snapshot is so short that reading the bundle again would matter. */
let last: { readonly text: string; readonly bundle: Bundle } | undefined

/** Bundling takes a second or two, so the bundle is kept until one of its files changes. */
const ensureBundle = async (text: string, needsMap: boolean, waiting: WaitOptions): Promise<Bundle> => {
  if (last?.text === text && isCurrent(last.bundle)) return last.bundle
  // Job containers share the cache, but each has its own copies of the files, with other times.
  const name = `program-${computeDigest(hostname(), text)}`
  const folder = await ensureCacheEntry(name, waiting, async (into) => {
    const { code, map, moduleIds } = await bundleGuest(text, needsMap)
    const files = [...moduleIds.filter((id) => id.startsWith('/')), import.meta.filename]
    const times = files.map((file) => [file, changedMs(file)])
    writeFileSync(join(into, 'bundle.json'), JSON.stringify({ code, times, mapText: map?.toString() }))
  })
  const bundle = readBundle(folder)
  last = bundle && { text, bundle }
  if (bundle && isCurrent(bundle)) return bundle
  removeUnused(folder)
  return ensureBundle(text, needsMap, waiting)
}

/** Returns undefined if `schism clean`, or another run that found the bundle outdated, has just removed it. */
const readBundle = (folder: string): Bundle | undefined => {
  try {
    return JSON.parse(readFileSync(join(folder, 'bundle.json'), 'utf8'))
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error
    return undefined
  }
}

/** The guest has no folders for `loadWorkload` to search, so it gets a version that picks from static imports. */
const importedWorkloads: Plugin = {
  name: 'workloads',
  load: {
    filter: { id: /\/harness\/library\/load-workload\.[jt]s$/ },
    handler: () => {
      const names = listPlugInNames('workloads')
      const paths = names.map((name) => JSON.stringify(findPlugInFile('workloads', name)))
      return [
        ...paths.map((path, at) => `import part${at} from ${path}`),
        `const all = { ${names.map((name, at) => `'${name}': part${at}`).join()} }`,
        'export const loadWorkload = async (name) => all[name]',
      ].join('\n')
    },
  },
}

const bundleGuest = async (text: string, needsMap: boolean) => {
  const { rolldown } = await import('rolldown')
  const plugin: Plugin = {
    name: 'schism',
    resolveId: {
      filter: { id: [/^[^./]/, /guest-entry\.js$/] },
      async handler(name, from) {
        if (from === undefined) return entry
        return (
          resolveSchismModule(name) ??
          (from.includes('/node_modules/') ? null : ((await this.resolve(name, from)) ?? this.resolve(name, entry)))
        )
      },
    },
    load: { filter: { id: /guest-entry\.js$/ }, handler: () => text },
    transform: {
      filter: { code: 'import.meta.dirname' },
      handler: (code, id) => {
        const folder = id.startsWith(root) ? join('/schism', relative(root, dirname(id))) : '/own'
        return code.replaceAll('import.meta.dirname', JSON.stringify(folder))
      },
    },
  }
  try {
    const built = await rolldown({
      input: entry,
      platform: 'node',
      // These modules stay out of the bundle, because they are optional or the guest never loads them.
      external: ['rolldown', 'cpu-features', 'pg-native', /\.node$/],
      plugins: [importedWorkloads, implicitGlobals, plugin],
      transform: { define: { __dirname: "'/schism'" } },
      logLevel: 'silent',
    })
    // Minify only to strip comments, which would contain paths of the host.
    const minify = { mangle: false, compress: false }
    const { output } = await built.generate({
      format: 'esm',
      codeSplitting: false,
      minify,
      sourcemap: needsMap && 'hidden',
      sourcemapPathTransform: (source, map) => resolve(dirname(map), source),
    })
    return output[0]
  } catch (error) {
    throw new UsageError(
      `cannot bundle the system for a deterministic run: ` +
        `${stripVTControlCharacters(messageOf(error)).split('; ').slice(0, 2).join(' ')}`,
    )
  }
}
