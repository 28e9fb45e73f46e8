/**
 * Finds plug-ins by scanning folders. A plug-in's file name is its name on the command line and in results, so a new
 * plug-in is one new file and no other edit. A plug-in is a file, or a folder with an `index` file, that has a
 * default export; other files in these folders are helpers.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, extname, join } from 'node:path'
import type { CheckerPlugin } from '../../checkers/core/checker.ts'
import type { Model } from '../../checkers/core/model.ts'
import type { Fault, FaultFamily } from '../plugin/fault.ts'
import type { Protocol } from '../plugin/protocol.ts'
import type { System } from '../plugin/system.ts'
import type { Template } from '../plugin/template.ts'
import type { ProgramWorkload, Workload } from '../plugin/workload.ts'
import { UsageError } from './errors.ts'
import { importDefault } from './packed.ts'
import { formatDidYouMean } from './suggestion.ts'

/** Where a user's plug-in comes from. */
export interface PlugInOrigin {
  /** The path as the user wrote it. */
  readonly file: string
  readonly exportName: string
}

/** A plug-in in the catalog. `origin` is set only if the plug-in comes from a user's file. */
export type CatalogEntry<P> = P & { readonly origin?: PlugInOrigin }

export interface Catalog {
  readonly systems: ReadonlyMap<string, System>
  /** Clients for user-defined systems, such as those from a compose file. */
  readonly protocols: ReadonlyMap<string, Protocol>
  readonly workloads: ReadonlyMap<string, CatalogEntry<Workload>>
  /** The workloads for `--program`, keyed by their names in Maelstrom. */
  readonly programWorkloads: ReadonlyMap<string, ProgramWorkload>
  /** Each kind of a family has its own entry, such as `damage:bitflip`. */
  readonly faults: ReadonlyMap<string, CatalogEntry<Fault>>
  /** Fault schedules by name. */
  readonly templates: ReadonlyMap<string, CatalogEntry<Template>>
  readonly checkers: ReadonlyMap<string, CatalogEntry<CheckerPlugin>>
  /** Sequential models for the `linearizable` checker. */
  readonly models: ReadonlyMap<string, Model>
}

const root = join(import.meta.dirname, '../..')

/** Compiled code loads compiled plug-ins (`.js`); source loads source (`.ts`). */
const extension = extname(import.meta.filename)

const FAULT_GROUPS = ['network', 'process', 'clock', 'disk', 'resources', 'cluster']

/** Folders of each kind of plug-in, relative to the project. */
const folders: Readonly<Record<keyof Catalog, readonly string[]>> = {
  systems: ['', 'mongodb', 'redis', 's3', 'sql', 'workers', 'reference'].map((group) => join('systems', group)),
  protocols: [join('systems', 'protocols')],
  workloads: ['workloads'],
  programWorkloads: [join('workloads', 'maelstrom')],
  faults: FAULT_GROUPS.map((group) => join('nemesis', group)),
  templates: [join('nemesis', 'templates')],
  checkers: ['run', 'strong-consistency', 'weak-consistency', 'transactions', 'data-types'].map((group) =>
    join('checkers', group),
  ),
  models: [join('checkers', 'models')],
}

type PlugIn<K extends keyof Catalog> = Catalog[K] extends ReadonlyMap<string, infer P> ? P : never

/** Loads every plug-in. `from` is the folder that contains `systems/`, `workloads/`, …; by default this project. */
export const loadCatalog = async (from = root, without: readonly (keyof Catalog)[] = []): Promise<Catalog> => {
  const kinds = Object.keys(folders) as readonly (keyof Catalog)[]
  return Object.fromEntries(
    await Promise.all(
      kinds.map(async (kind) => [kind, without.includes(kind) ? new Map() : await loadPlugIns(kind, from)]),
    ),
  )
}

export const loadPlugIns = async <K extends keyof Catalog>(
  kind: K,
  from = root,
): Promise<ReadonlyMap<string, PlugIn<K>>> => {
  const found = await Promise.all(
    filesOf(kind, from).map(async ({ name, path }) => {
      const plugIn = await load<object>(path)
      if (kind === 'faults' && plugIn !== undefined) return listKinds(name, plugIn as Fault)
      return plugIn === undefined ? [] : [[name, plugIn] as const]
    }),
  )
  return new Map(found.flat() as [string, PlugIn<K>][])
}

/** The kinds of a fault under their full names, or else the fault itself. */
export const listKinds = (name: string, fault: Fault | FaultFamily): [string, Fault][] =>
  'kinds' in fault ? Object.entries(fault.kinds).map(([kind, one]) => [`${name}:${kind}`, one]) : [[name, fault]]

/** Loads schism's own faults as users see them: by group, and with one entry for each family. */
export const loadFaultGroups = async () => {
  const faults = FAULT_GROUPS.flatMap((group) =>
    scan(join(root, 'nemesis', group)).map(async ({ name, path }) => {
      const fault = await load<Fault | FaultFamily>(path)
      return fault === undefined ? [] : [{ group, name, fault }]
    }),
  )
  return (await Promise.all(faults)).flat()
}

/**
 * Loads one plug-in by name, without loading the database drivers of the others. Returns undefined if it does not
 * exist.
 */
export const loadPlugIn = async <K extends keyof Catalog>(kind: K, name: string): Promise<PlugIn<K> | undefined> => {
  const file = findPlugInFile(kind, name)
  return file === undefined ? undefined : load<PlugIn<K>>(file)
}

/** The file of one of schism's own plug-ins; undefined if there is none. */
export const findPlugInFile = (kind: keyof Catalog, name: string): string | undefined =>
  ownFilesOf(kind).find((file) => file.name === name)?.path

/**
 * Names of all plug-ins of one kind. Reads the files instead of importing them, because loading all drivers takes
 * half a second.
 */
export const listPlugInNames = (kind: keyof Catalog): readonly string[] =>
  ownFilesOf(kind).flatMap(({ name, path }) =>
    /^export (default\b|\{[^}]*\bas default\b)/m.test(readFileSync(path, 'utf8')) ? [name] : [],
  )

const modules = new Map<string, Promise<unknown>>()

const load = async <T>(path: string): Promise<T | undefined> =>
  (await modules.getOrInsertComputed(path, importDefault)) as T | undefined

/**
 * Caches the files of the built-in plug-ins. Without the cache, scanning the folders would take longer than checking a
 * small history.
 */
const ownFiles = new Map<keyof Catalog, ReturnType<typeof scan>>()

const ownFilesOf = (kind: keyof Catalog): ReturnType<typeof scan> =>
  ownFiles.getOrInsertComputed(kind, () => filesOf(kind, root))

const filesOf = (kind: keyof Catalog, from: string): ReturnType<typeof scan> => {
  const files = folders[kind].flatMap((folder) => scan(join(from, folder)))
  if (kind !== 'checkers' && kind !== 'faults') return files
  // The folders of checkers and faults must not change the order of verdicts, or what a seed draws.
  return files.toSorted((a, b) => (a.name + extension < b.name + extension ? -1 : 1))
}

/** Lists the candidate plug-in files in a folder. A candidate is a plug-in only if it has a default export. */
const scan = (folder: string): readonly { readonly name: string; readonly path: string }[] => {
  // Another project's folder need not contain every kind of plug-in.
  if (!existsSync(folder)) return []
  const entries = readdirSync(folder, { withFileTypes: true }).toSorted((a, b) => (a.name < b.name ? -1 : 1))
  return entries.flatMap((entry) => {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) {
      const index = join(path, `index${extension}`)
      return existsSync(index) ? [{ name: entry.name, path: index }] : []
    }
    const own = entry.name.endsWith(extension) && !/\.(test|d)\.[jt]s$/.test(entry.name)
    return own ? [{ name: basename(entry.name, extension), path }] : []
  })
}

/** Finds a plug-in by name. @throws UsageError with a suggestion */
export const requirePlugIn = <T>(kind: string, plugins: ReadonlyMap<string, T>, name: string): T => {
  const plugin = plugins.get(name)
  if (plugin !== undefined) return plugin
  throw new UsageError(`unknown ${kind} ${JSON.stringify(name)}${formatDidYouMean(name, [...plugins.keys()])}`)
}
