/**
 * Builds `dist/packed/`, the copy of the compiled code that actually runs. Node takes about a millisecond to load a module,
 * and a command needs hundreds, so modules that are always loaded together are joined into one file.
 *
 * Every module keeps its path and has a single instance: the file of a joined module only re-exports it. A user's plug-in
 * therefore shares all classes and state with schism. npm packages are not bundled. See `harness/packed.ts` for how code
 * finds files.
 */
import { readdirSync, rmSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'

const dist = fileURLToPath(new URL('../dist', import.meta.url))
const packed = join(dist, 'packed')

/**
 * A step is a set of modules that are loaded at the same time, with all their imports. Modules that belong to exactly the
 * same steps share a file, so no step loads more than it needs. More steps give more and smaller files.
 */
const steps = {
  start: /^harness\/(command-line|uncaught)$/,
  // Separate from `start`, because chalk must be loaded after the command line has chosen the colours.
  output: /^harness\/(output-guard|cli\/overview)$/,
  check: /^harness\/cli\/check$/,
  judge: /^harness\/judge\/worker$/,
  report: /^harness\/judge\/report$/,
  search: /^checkers\/strong-consistency\/linearizable\/(index|witness)$/,
  levels: /^checkers\/weak-consistency\/spectrum\//,
  stored: /^(harness\/judge\/plan-workload|results\/(read-run|finding|report\/(html|node-logs)))$/,
  workloads: /^(workloads\/.*|harness\/index)$/,
  run: /^(harness\/executor\/job-runner|nemesis\/.*)$/,
}

const nameOf = (file) => relative(dist, file).replaceAll(sep, '/').replace(/\.js$/, '')

const files = ['checkers', 'results', 'harness', 'workloads', 'nemesis', 'systems']
  .flatMap((folder) =>
    readdirSync(join(dist, folder), { recursive: true }).map((file) => join(dist, folder, file)),
  )
  .filter((file) => file.endsWith('.js') && !/\/(page|testing)\//.test(nameOf(file)))
  .toSorted()

/** Whether a module is loaded directly: as the entry point of a process or thread, by a dynamic import, or as a plug-in. */
const isEntry = ({ importers, dynamicImporters, exports }) =>
  importers.length === 0 || dynamicImporters.length > 0 || exports.includes('default')

/**
 * Maps each file to the steps that load it. Each entry point outside the listed steps becomes its own step. A module's
 * imports belong to all of its steps, so the joined files never import each other in a cycle.
 */
const findSteps = (infoOf) => {
  const stepsOf = new Map()
  const add = (step, first, isWanted) => {
    const loaded = new Set(first)
    for (const file of loaded) {
      stepsOf.set(file, [...(stepsOf.get(file) ?? []), step])
      for (const next of infoOf(file).importedIds) if (isWanted.has(next)) loaded.add(next)
    }
  }
  for (const [step, pattern] of Object.entries(steps)) {
    const first = files.filter((file) => pattern.test(nameOf(file)))
    if (first.length === 0) throw new Error(`no module matches ${pattern}`)
    add(step, first, new Set(files))
  }
  const rest = new Set(files.filter((file) => !stepsOf.has(file)))
  for (const file of rest) if (isEntry(infoOf(file))) add(nameOf(file), [file], rest)
  return stepsOf
}

/** Maps each module to its joined file, which is named after the first module in it. */
const joinedNames = new Map()

/** The modules that use `import.meta`. */
const withPaths = new Set()

const schism = {
  name: 'schism',
  // The rewritten paths are relative to `joined/`, so a module that uses `import.meta` goes there even if it is alone.
  transform: {
    filter: { code: 'import.meta.' },
    handler: (code, file) => {
      withPaths.add(file)
      const url = (path) => `new URL(${JSON.stringify(path)}, import.meta.url)`
      const path = (to) => `toPath(${url(`../../${relative(dist, to).replaceAll(sep, '/')}`)})`
      const places = {
        url: `${url(`../${nameOf(file)}.js`)}.href`,
        filename: path(file),
        dirname: path(dirname(file)),
      }
      const replaced = code.replaceAll(
        /(?<!['"`])import\.meta\.(url|filename|dirname)/g,
        (_, place) => places[place],
      )
      return `import { fileURLToPath as toPath } from 'node:url'\n${replaced}`
    },
  },
  buildEnd() {
    const groups = new Map()
    for (const [file, all] of findSteps((file) => this.getModuleInfo(file)))
      groups.set(all.join(), [...(groups.get(all.join()) ?? []), file])
    for (const group of groups.values())
      if (group.length > 1 || withPaths.has(group[0]))
        for (const file of group) joinedNames.set(file, nameOf(group[0]).replaceAll('/', '-'))
  },
}

const build = await rolldown({
  input: Object.fromEntries(files.map((file) => [nameOf(file), file])),
  platform: 'node',
  external: (name, from) => from !== undefined && !name.startsWith('.'),
  preserveEntrySignatures: 'allow-extension',
  plugins: [schism],
  checks: { ineffectiveDynamicImport: false, pluginTimings: false },
})
rmSync(join(packed, 'joined'), { recursive: true, force: true })
const { output } = await build.write({
  dir: packed,
  format: 'esm',
  chunkFileNames: 'joined/[name].js',
  comments: false,
  minifyInternalExports: false,
  codeSplitting: {
    includeDependenciesRecursively: false,
    groups: [{ debugName: 'steps', name: (file) => joinedNames.get(file) }],
  },
})
for (const { fileName, moduleIds } of output)
  if (!fileName.startsWith('joined/') && moduleIds.some((file) => withPaths.has(file)))
    throw new Error(`${fileName} uses import.meta outside joined/, where its paths are wrong`)
