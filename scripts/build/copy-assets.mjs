/**
 * The last step of `npm run build`: adds the assets and the types to both packages, and removes what has lost its
 * source.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { generateJsonSchema } from '../../dist/results/archive/json-schema.js'
import { cachedPage, pageFileNames } from '../../dist/results/report/page-build.js'
import { listTransitiveImports, packageEntryPoints } from '../api/declarations.mjs'
import { root } from '../setup.mjs'

const CHECK = 'packages/check'
const REPORT_PAGE = 'results/report/page'

/** Sources in other languages than TypeScript, which are copied unchanged. */
const COPIED = /\.(pl|sh|c|h|def|ld)$/

/** Lists the paths under a folder recursively. The paths use forward slashes, even on Windows. */
const listFiles = (folder) =>
  readdirSync(join(root, folder), { recursive: true }).map((file) => file.replaceAll(sep, '/'))

const remove = (path) => rmSync(join(root, path), { recursive: true, force: true })

/** Replaces a file or a folder with a copy of another. */
const copy = (from, to) => {
  remove(to)
  cpSync(join(root, from), join(root, to), { recursive: true })
}

const write = (file, text) => {
  mkdirSync(dirname(join(root, file)), { recursive: true })
  writeFileSync(join(root, file), text)
}

/** Copies the declaration files that the entries reach. Users cannot import the others. */
const copyTypes = (entries, to) => {
  for (const file of listTransitiveImports(entries).files)
    cpSync(file, join(root, to, relative(join(root, 'dist/types'), file)))
}

const pickEntries = (...names) => packageEntryPoints.filter(({ name }) => names.includes(name.replace('schism/', '')))

/** An old module would be loaded as a plug-in, and an old C file would be compiled into the supervisor. */
const isLeftOver = (file) => {
  if (/\/page\/|^(browser|commonjs|packed)\//.test(file)) return false
  if (COPIED.test(file)) return !existsSync(join(root, file))
  const stem = /^(?:types\/)?(.*?)(?:\.d\.ts|\.js)$/.exec(file)?.[1]
  return stem !== undefined && !['.ts', '.tsx'].some((end) => existsSync(join(root, stem + end)))
}

for (const file of listFiles('dist').filter(isLeftOver)) remove(`dist/${file}`)

for (const page of [REPORT_PAGE, 'harness/commands/serve/page']) {
  const files = await cachedPage(join(root, page), join(root, 'node_modules/.cache/schism-page'))
  for (const [part, name] of Object.entries(pageFileNames)) write(`dist/${page}/${name}`, files[part])
}

const programs = listFiles('harness/backends')
  .filter((file) => COPIED.test(file) && !file.includes('testing/'))
  .map((file) => `harness/backends/${file}`)
for (const path of [...programs, 'locks']) copy(path, `dist/${path}`)
for (const name of ['fast-check', 'pure-rand']) copy(`node_modules/${name}/LICENSE`, `dist/commonjs/${name}.LICENSE`)
write('dist/json-schema.json', generateJsonSchema())

copyTypes(packageEntryPoints, 'dist/packed')
// TypeScript reads the files above as ES modules, so the entries with a CommonJS build need a copy that is marked as
// CommonJS.
copyTypes(pickEntries('check', 'races', 'jest'), 'dist/commonjs/types')
write('dist/commonjs/types/package.json', '{ "type": "commonjs" }\n')

for (const path of ['LICENSE', 'dist/browser', 'dist/commonjs', `dist/${REPORT_PAGE}`]) copy(path, `${CHECK}/${path}`)
remove(`${CHECK}/dist/types`)
copyTypes(pickEntries('check', 'races', 'jest', 'vitest'), `${CHECK}/dist/types`)
