/**
 * The second step of `npm run build`: bundles the compiler's output. Besides the code that schism runs, there are three
 * bundles of `schism/check` and `schism/races`. Both packages ship those for browsers and for CommonJS; only
 * `packages/check` needs the third.
 */
import { dirname, join, relative, sep } from 'node:path'
import { build } from 'rolldown'
import { root } from '../setup.mjs'
import { dockerode, joinedModules } from './join-modules.mjs'

const dist = join(root, 'dist')
const library = (module) => join(dist, 'harness/library', `${module}.js`)
const input = { check: library('check/index'), races: library('races/index') }

const withoutReports = {
  name: 'without-reports',
  load: {
    filter: { id: /save-report\.js$/ },
    handler: () => 'export const saveReport = async () => undefined',
  },
}

/**
 * Points `import.meta.dirname` at each module's original folder in `dist/`, where the report's page is stored.
 * @param here the expression for the folder of the bundle
 */
const withOriginalDirnames = (here) => ({
  name: 'with-original-dirnames',
  transform: {
    filter: { code: 'import.meta.dirname' },
    handler: (code, file) => {
      const path = `/../${relative(dist, dirname(file)).replaceAll(sep, '/')}`
      return code.replaceAll('import.meta.dirname', `(${here} + ${JSON.stringify(path)})`)
    },
  },
})

/** A browser cannot save reports. */
const browser = {
  input,
  platform: 'browser',
  external: ['fast-check'],
  plugins: [withoutReports],
  output: { dir: 'dist/browser', chunkFileNames: 'part-[hash].js' },
}

/** Jest cannot load ES modules without a flag, and fast-check is one. So this build includes it. */
const commonjs = {
  input: { ...input, jest: library('matchers/jest') },
  platform: 'node',
  external: ['vite'],
  plugins: [withOriginalDirnames('__dirname')],
  output: {
    dir: 'dist/commonjs',
    format: 'cjs',
    entryFileNames: '[name].cjs',
    chunkFileNames: 'part-[hash].cjs',
    dynamicImportInCjs: false,
  },
}

const esm = {
  input: { ...commonjs.input, vitest: library('matchers/vitest') },
  platform: 'node',
  external: ['fast-check', 'vite', 'vitest'],
  plugins: [withOriginalDirnames('import.meta.dirname')],
  output: { dir: 'packages/check/dist/esm', chunkFileNames: 'part-[hash].js' },
}

// rolldown's own command would list every file that it writes.
await build(
  [joinedModules, dockerode, browser, commonjs, esm].map(({ output, ...options }) => ({
    ...options,
    cwd: root,
    checks: { ineffectiveDynamicImport: false, pluginTimings: false },
    output: { ...output, cleanDir: true, comments: false },
  })),
)
