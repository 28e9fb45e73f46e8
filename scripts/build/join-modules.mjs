/**
 * The part of `bundle.mjs` for `dist/packed/`, the copy of the code that runs. Node takes about a millisecond to load a
 * module, and a command needs hundreds, so modules that are always loaded together are joined into one file.
 *
 * Every module keeps its path and has a single instance: the file of a joined module only re-exports it. A user's
 * plug-in therefore shares all classes and state with schism. See `harness/base/packed.ts` for how code finds files.
 *
 * Of the npm packages, only those in `BUNDLED` are joined too, and dockerode gets a bundle of its own.
 */
import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname, join, relative, sep } from 'node:path'
import { quoteLicences } from '../../dist/results/report/page-build.js'
import { root } from '../setup.mjs'

const dist = join(root, 'dist')

const BUNDLED = [
  // Most commands load these packages. Each has 40 to 150 files, which take four times as long to load as one bundle.
  'zod',
  'yargs',
  'execa',
  // These depend on packages with install scripts, about which npm would warn. Users do not install them.
  'bullmq',
  '@grpc/grpc-js',
]

/** The bundled packages load these only if they need them. Of these, schism uses and installs only `ioredis`. */
const OPTIONAL = ['ioredis', 'pg', 'redis', '@valkey/valkey-glide', 'msgpackr-extract']

const isBundled = (name) => BUNDLED.some((one) => name === one || name.startsWith(`${one}/`))

/**
 * The phases in which commands load code. Each pattern matches the modules that a phase loads, together with their
 * imports. Modules that belong to exactly the same phases are joined into one file, so no phase loads more than it
 * needs. More phases give more and smaller files.
 */
const loadPhases = {
  start: /^harness\/(cli\/command-line|base\/(uncaught|compiler|thread-pool))$/,
  // Separate from `start`, because chalk must be loaded after the command line has chosen the colours.
  output: /^harness\/(base\/output-guard|cli\/overview)$/,
  parser: /^harness\/cli\/parser$/,
  check: /^harness\/cli\/check$/,
  judge: /^harness\/judge\/worker$/,
  report: /^harness\/judge\/report$/,
  search: /^checkers\/strong-consistency\/linearizable\/(index|witness)$/,
  levels: /^checkers\/weak-consistency\/spectrum\//,
  stored: /^(harness\/judge\/plan-workload|results\/(read-run|finding|report\/(html|node-logs)))$/,
  workloads: /^(workloads\/.*|harness\/index)$/,
  run: /^(harness\/executor\/job-runner|nemesis\/.*)$/,
}

const toModuleName = (file) => relative(dist, file).replaceAll(sep, '/').replace(/\.js$/, '')

const isInPackage = (file) => toModuleName(file).includes('/node_modules/')

/** The compiler leaves the output of a deleted source behind. */
const hasSource = (file) => existsSync(join(root, `${toModuleName(file)}.ts`))

const files = ['checkers', 'results', 'harness', 'workloads', 'nemesis', 'systems']
  .flatMap((folder) => readdirSync(join(dist, folder), { recursive: true }).map((file) => join(dist, folder, file)))
  .filter((file) => file.endsWith('.js') && !/\/(page|testing)\//.test(toModuleName(file)))
  .filter(hasSource)
  .toSorted()

/**
 * Whether a module is loaded directly: as the entry point of a process or thread, by a dynamic import, or as a plug-in.
 */
const isEntry = ({ importers, dynamicImporters, exports }) =>
  importers.length === 0 || dynamicImporters.length > 0 || exports.includes('default')

/** Whether a module is the program of a process. It acts when it is loaded, so no other module may share its file. */
const isProgram = ({ importers, dynamicImporters, exports }) =>
  importers.length + dynamicImporters.length + exports.length === 0

/**
 * Maps each file to the load phases that need it. An entry point outside `loadPhases` gets a phase of its own. A
 * module's imports belong to all of the module's phases, so the joined files never import each other in a cycle.
 */
const assignPhases = (getModuleInfo) => {
  const phasesByFile = new Map()
  const add = (phase, first, isWanted) => {
    const loaded = new Set(first)
    for (const file of loaded) {
      phasesByFile.set(file, [...(phasesByFile.get(file) ?? []), phase])
      for (const next of getModuleInfo(file).importedIds) if (isWanted.has(next)) loaded.add(next)
    }
  }
  for (const [phase, pattern] of Object.entries(loadPhases)) {
    const first = files.filter((file) => pattern.test(toModuleName(file)))
    if (first.length === 0) throw new Error(`no module matches ${pattern}`)
    add(phase, first, new Set(files))
  }
  const rest = new Set(files.filter((file) => !phasesByFile.has(file)))
  for (const file of rest) if (isEntry(getModuleInfo(file))) add(toModuleName(file), [file], rest)
  return phasesByFile
}

/** Maps each module to its joined file, which is named after the first module in it. */
const joinedNames = new Map()

/** The modules that use `import.meta`. */
const usesImportMeta = new Set()

/**
 * Matches a file that only re-exports from joined files. The groups are the name of its default export, and the file
 * that has it.
 */
const RE_EXPORTED_DEFAULT = /\b([\w$]+) as default\b[^}]*\} from "[./]*(joined\/[^"]+)"/

/** For `importDefault` in `harness/base/packed.ts`. */
const listJoinedDefaults = (bundle) =>
  Object.fromEntries(
    Object.values(bundle).flatMap(({ fileName, code, moduleIds }) => {
      const [, name, file] = (moduleIds.length === 0 && RE_EXPORTED_DEFAULT.exec(code)) || []
      return file === undefined ? [] : [[fileName, [file, name]]]
    }),
  )

const schism = {
  name: 'schism',
  // Rewrites `import.meta` so that it still names the module's original location. The new paths are relative to
  // `joined/`, so such a module is always placed in `joined/`, even if it shares its file with no other module.
  transform: {
    filter: { code: 'import.meta.' },
    handler: (code, file) => {
      if (isInPackage(file)) return undefined
      usesImportMeta.add(file)
      const url = (path) => `new URL(${JSON.stringify(path)}, import.meta.url)`
      const path = (to) => `toPath(${url(`../../${relative(dist, to).replaceAll(sep, '/')}`)})`
      const replacements = {
        url: `${url(`../${toModuleName(file)}.js`)}.href`,
        filename: path(file),
        dirname: path(dirname(file)),
      }
      const replaced = code.replaceAll(
        /(?<!['"`])import\.meta\.(url|filename|dirname)/g,
        (_, property) => replacements[property],
      )
      return `import { fileURLToPath as toPath } from 'node:url'\n${replaced}`
    },
  },
  buildEnd() {
    const groups = new Map()
    for (const [file, all] of assignPhases((file) => this.getModuleInfo(file))) {
      const key = isProgram(this.getModuleInfo(file)) ? file : all.join()
      groups.set(key, [...(groups.get(key) ?? []), file])
    }
    for (const group of groups.values())
      if (group.length > 1 || usesImportMeta.has(group[0]))
        for (const file of group) joinedNames.set(file, toModuleName(group[0]).replaceAll('/', '-'))
  },
  generateBundle(_, bundle) {
    for (const { fileName, moduleIds } of Object.values(bundle))
      if (!fileName.startsWith('joined/') && moduleIds.some((file) => usesImportMeta.has(file)))
        throw new Error(`${fileName} uses import.meta outside joined/, where its paths are wrong`)
    const source = JSON.stringify(listJoinedDefaults(bundle))
    this.emitFile({ type: 'asset', fileName: 'defaults.json', source })
  },
}

const STRING_WIDTH = 'schism:string-width'

/**
 * yargs measures its help for every command line, with two copies of string-width whose tables of Unicode take a
 * quarter of a short command. Ours loads them only for a text that needs them.
 */
const lazyStringWidth = {
  name: 'lazy-string-width',
  resolveId: {
    filter: { id: /^string-width$/ },
    handler: (_, from) => (isInPackage(from) ? STRING_WIDTH : undefined),
  },
  load: {
    filter: { id: /^schism:string-width$/ },
    handler: () => `export { stringWidth as default } from ${JSON.stringify(join(dist, 'results/report/wrap.js'))}`,
  },
}

const isZod = (file) => toModuleName(file).includes('/node_modules/zod/')

/** Writes the licences of the packages in a bundle to a file. */
const addLicences = (fileName) => ({
  name: 'add-licences',
  async generateBundle(_, bundle) {
    const modules = Object.values(bundle)
      .flatMap(({ moduleIds = [] }) => moduleIds)
      .filter((id) => existsSync(id))
    const source = await quoteLicences(modules.map((file) => file.replaceAll(sep, '/')))
    this.emitFile({ type: 'asset', fileName, source })
  },
})

const DOCKERODE = 'dockerode/index.cjs'

/** dockerode is required on first use, so it keeps a file of its own. */
const requireDockerode = {
  name: 'require-dockerode',
  transform: {
    filter: { code: "require('dockerode')" },
    handler: (code, file) => {
      const path = relative(dirname(`packed/${toModuleName(file)}`), DOCKERODE).replaceAll(sep, '/')
      return code.replaceAll("require('dockerode')", `require('${path}')`)
    },
  },
}

/** schism opens the connections to the engine itself, also with SSH and TLS, and uses no session of BuildKit. */
const UNUSED_BY_DOCKERODE = ['ssh2', 'split-ca', '@grpc/grpc-js', '@grpc/proto-loader', 'protobufjs']

/** Users do not install dockerode, because some of these packages have install scripts. */
export const dockerode = {
  input: 'dockerode',
  platform: 'node',
  resolve: { alias: Object.fromEntries(UNUSED_BY_DOCKERODE.map((name) => [name, false])) },
  plugins: [addLicences('packages.LICENSE')],
  output: { dir: join('dist', dirname(DOCKERODE)), entryFileNames: basename(DOCKERODE), format: 'cjs' },
}

export const joinedModules = {
  input: Object.fromEntries(files.map((file) => [toModuleName(file), file])),
  platform: 'node',
  external: (name, from, isResolved) =>
    from !== undefined &&
    !isResolved &&
    !name.startsWith('.') &&
    from !== STRING_WIDTH &&
    (isInPackage(from) ? OPTIONAL.includes(name) : !isBundled(name)),
  preserveEntrySignatures: 'allow-extension',
  plugins: [schism, lazyStringWidth, requireDockerode, addLicences('joined/packages.LICENSE')],
  output: {
    dir: 'dist/packed',
    chunkFileNames: 'joined/[name].js',
    minifyInternalExports: false,
    codeSplitting: {
      includeDependenciesRecursively: false,
      groups: [{ debugName: 'steps', name: (file) => (isZod(file) ? 'zod' : joinedNames.get(file)) }],
    },
  },
}
