/**
 * Builds two more bundles of `schism/check` and `schism/races`: one for browsers, without the code that saves reports, and
 * one in CommonJS, because Jest cannot load ES modules without a flag.
 */
import { rmSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'

const dist = fileURLToPath(new URL('../dist', import.meta.url))
const library = join(dist, 'harness/library')
const input = { check: join(library, 'check/index.js'), races: join(library, 'races/index.js') }

const bundle = async (folder, options, output) => {
  const build = await rolldown({
    ...options,
    checks: { ineffectiveDynamicImport: false, pluginTimings: false },
  })
  rmSync(join(dist, folder), { recursive: true, force: true })
  await build.write({ ...output, dir: join(dist, folder), comments: false })
}

const withoutReports = {
  name: 'without-reports',
  load: {
    filter: { id: /save-report\.js$/ },
    handler: () => 'export const saveReport = async () => undefined',
  },
}

/** Points `import.meta.dirname` at each module's original folder in `dist/`, where the report's page is stored. */
const withOriginalDirnames = {
  name: 'with-plain-folders',
  transform: {
    filter: { code: 'import.meta.dirname' },
    handler: (code, file) => {
      const path = `/../${relative(dist, dirname(file)).replaceAll(sep, '/')}`
      return code.replaceAll('import.meta.dirname', `(__dirname + ${JSON.stringify(path)})`)
    },
  },
}

await bundle(
  'browser',
  { input, platform: 'browser', external: ['fast-check'], plugins: [withoutReports] },
  { format: 'esm', chunkFileNames: 'part-[hash].js' },
)
await bundle(
  'commonjs',
  {
    input: { ...input, jest: join(library, 'matchers/jest.js') },
    platform: 'node',
    external: ['fast-check', 'vite'],
    plugins: [withOriginalDirnames],
  },
  {
    format: 'cjs',
    entryFileNames: '[name].cjs',
    chunkFileNames: 'part-[hash].cjs',
    dynamicImportInCjs: false,
  },
)
