/**
 * Bundles the controller for the virtual machine into one file, with the system under test, the workloads and the faults.
 * The bundle starts much faster than a thousand modules, and it depends neither on other parts of schism nor on the install
 * path.
 */
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, extname, join, relative, resolve } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import type { Plugin } from 'rolldown'
import { type Catalog, findPlugInFile, listPlugInNames } from '../../../base/catalog.ts'
import { messageOf, UsageError } from '../../../base/errors.ts'
import { findOwnModule } from '../../../judge/user-file.ts'
import type { ArchivedFile } from './archive.ts'
import { computeDigest, ensureCacheEntry, type WaitOptions } from './cache.ts'

/**
 * Tells the guest how to load a system. Without `data`, the system is the default export of `file`. With `data`, that export
 * is a function, which is called with `data` and the catalog.
 */
export interface SystemSource {
  readonly file: string
  readonly data?: object
  /** The name of the client protocol that the guest's catalog must include. */
  readonly protocol?: string
}

const root = join(import.meta.dirname, '../../../..')
const entry = join(import.meta.dirname, 'guest-entry.js')

/** The bundle, and the Perl and shell programs that it runs. @throws UsageError if a user's file cannot be bundled */
export const listGuestFiles = async (
  source: SystemSource,
  catalog: Catalog,
  waiting: WaitOptions,
): Promise<readonly ArchivedFile[]> => {
  const scripts = ['harness/backends/docker', 'harness/backends/vm/guest']
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) =>
        join(folder, file),
      ),
    )
    .filter((file) => /\.(pl|sh)$/.test(file))
    .toSorted()
  const main = join(import.meta.dirname, `guest/main${extname(import.meta.filename)}`)
  return [
    { name: 'schism/guest.mjs', content: await bundleSystem(main, source, catalog, waiting) },
    ...scripts.map((file) => ({ name: `schism/${file}`, content: readFileSync(join(root, file)) })),
  ]
}

/**
 * Returns a program that calls `runGuest` of the module `main` with the system and the catalog.
 * @throws UsageError if a user's file cannot be bundled
 */
export const bundleSystem = (
  main: string,
  source: SystemSource,
  catalog: Catalog,
  waiting: WaitOptions,
): Promise<string> => ensureBundle(writeEntry(main, source, catalog), waiting)

const writeEntry = (
  main: string,
  { file, data, protocol }: SystemSource,
  catalog: Catalog,
): string => {
  const imports: string[] = []
  const load = (path: string, exportName = 'default'): string => {
    const part = `part${imports.length + 1}`
    imports.push(`import { ${exportName} as ${part} } from ${JSON.stringify(path)}`)
    return part
  }
  const names = {
    workloads: [...catalog.workloads.keys()],
    faults: [...catalog.faults.keys()],
    protocols: protocol === undefined ? [] : [protocol],
  }
  const kinds = Object.entries(names).map(([kind, all]) => {
    const pairs = all.map((name) => {
      const { origin } = catalog[kind as 'workloads' | 'faults']?.get(name) ?? {}
      // Replace the plug-in's origin, so that the bundle contains no path of the host.
      const plugIn = origin
        ? `{ ...${load(resolve(origin.file), origin.exportName)}, origin: { file: 'own' } }`
        : load(findPlugInFile(kind as keyof Catalog, name)!)
      return `[${JSON.stringify(name)}, ${plugIn}]`
    })
    return `${kind}: new Map([${pairs.join()}])`
  })
  const system = load(file) + (data === undefined ? '' : `(${JSON.stringify(data)}, catalog)`)
  return [
    `import { runGuest } from ${JSON.stringify(main)}`,
    ...imports,
    `const catalog = { ${kinds.join()} }`,
    `runGuest(${system}, catalog)`,
  ].join('\n')
}

const changedMs = (path: string): number => statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0

/** Bundling takes a second or two, so the bundle is kept until one of its files changes. */
const ensureBundle = async (text: string, waiting: WaitOptions): Promise<string> => {
  const folder = await ensureCacheEntry(`program-${computeDigest(text)}`, waiting, async (into) => {
    const { code, moduleIds } = await bundleGuest(text)
    const files = [...moduleIds.filter((id) => id.startsWith('/')), import.meta.filename]
    const times = files.map((file) => [file, changedMs(file)])
    writeFileSync(join(into, 'bundle.json'), JSON.stringify({ code, times }))
  })
  const { code, times } = JSON.parse(readFileSync(join(folder, 'bundle.json'), 'utf8'))
  if ((times as [string, number][]).every(([file, ms]) => changedMs(file) === ms)) return code
  rmSync(folder, { recursive: true, force: true })
  return ensureBundle(text, waiting)
}

const EMPTY = '\0empty'

/** Puts dockerode into the bundle, but not its SSH and gRPC: the machine uses neither, and would take seconds to load them. */
const dockerClient: Plugin = {
  name: 'dockerode',
  resolveId: {
    filter: { id: /^(ssh2|protobufjs|@grpc\/.*)$/ },
    handler: (_, from) => (/\/node_modules\/docker(ode|-modem)\//.test(from ?? '') ? EMPTY : null),
  },
  load: { filter: { id: new RegExp(`^${EMPTY}$`) }, handler: () => 'module.exports = {}' },
  transform: {
    filter: { id: /\/shared\/engine\/engine\.[jt]s$/ },
    // Remove the module's own `require`, because the bundler follows only calls of the global one.
    handler: (code) => code.replace(/^const require = .*$/m, ''),
  },
}

/** The guest has no folders for `loadWorkload` to search, so it gets a version that picks from static imports. */
const importedWorkloads: Plugin = {
  name: 'workloads',
  load: {
    filter: { id: /\/harness\/library\/workloads\/index\.[jt]s$/ },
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

const bundleGuest = async (text: string) => {
  const { rolldown } = await import('rolldown')
  const plugin: Plugin = {
    name: 'schism',
    resolveId: {
      filter: { id: [/^[^./]/, /guest-entry\.js$/] },
      async handler(name, from) {
        if (from === undefined) return entry
        return (
          findOwnModule(name) ??
          (from.includes('/node_modules/')
            ? null
            : ((await this.resolve(name, from)) ?? this.resolve(name, entry)))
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
      plugins: [dockerClient, importedWorkloads, plugin],
      transform: { define: { __dirname: "'/schism'" } },
      logLevel: 'silent',
    })
    // Minify only to strip comments, which would contain paths of the host.
    const minify = { mangle: false, compress: false }
    return (await built.generate({ format: 'esm', codeSplitting: false, minify })).output[0]
  } catch (error) {
    throw new UsageError(
      `cannot bundle the system for a deterministic run: ` +
        `${stripVTControlCharacters(messageOf(error)).split('; ').slice(0, 2).join(' ')}`,
    )
  }
}
