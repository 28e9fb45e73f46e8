/**
 * Copies the `privateDependencies` of package.json and their dependencies to `dist/node_modules/`, where the built code
 * finds them first. This pins the code that runs in the virtual machine, so that a replay behaves the same on every
 * installation.
 *
 * `bundleDependencies` would also work, but is three times as large: it includes types, source maps, manuals, and binaries
 * for other runtimes. The files that Node loads, and the licenses, are copied unchanged.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { root } from './setup.mjs'

/** Packages that are not copied: type packages, modules for the Bare runtime, dockerode's SSH support, and optional native code. */
const UNUSED_PACKAGE = /^(@types\/.*|bare-.*|ssh2|msgpackr-extract)$/
const UNUSED_FOLDER = /^(node_modules|tests?|examples?|docs?|benchmarks?|\..*)(\/|$)/
const UNUSED_FILE = /\.([cm]?ts|map|md|markdown|cc|h|gypi?|node)$|\/\./
const LICENSE = /licen[cs]e|notice|copying/i

const readManifest = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))

/** Resolves a package's folder as Node would from the folder `from`. */
const locate = (name, from) => {
  const folder = join(from, 'node_modules', name)
  if (existsSync(folder)) return folder
  if (from === root) throw new Error(`${name} is not installed: run npm ci`)
  return locate(name, dirname(from))
}

const folders = new Set(readManifest(root).privateDependencies.map((name) => locate(name, root)))
for (const folder of folders) {
  const { dependencies, optionalDependencies } = readManifest(folder)
  for (const name of Object.keys({ ...dependencies, ...optionalDependencies }))
    if (!UNUSED_PACKAGE.test(name)) folders.add(locate(name, folder))
}

const isUsed = (path) =>
  !UNUSED_FOLDER.test(path) && (!UNUSED_FILE.test(path) || LICENSE.test(path))

/** Records the package versions and the filters of the last copy, so that most builds can skip copying. */
const stampFile = join(root, 'dist/node_modules/packages.txt')
const stamp = [
  ...[...folders].map((folder) => `${relative(root, folder)} ${readManifest(folder).version}`),
  `without ${UNUSED_FOLDER} and ${UNUSED_FILE}`,
].join('\n')

if (!existsSync(stampFile) || readFileSync(stampFile, 'utf8') !== stamp) {
  rmSync(dirname(stampFile), { recursive: true, force: true })
  for (const folder of folders)
    cpSync(folder, join(root, 'dist', relative(root, folder)), {
      recursive: true,
      filter: (file) => isUsed(relative(folder, file).replaceAll(sep, '/')),
    })
  // Stub out ssh2, which dockerode always imports and which takes a third of its load time. schism uses the user's ssh
  // program.
  mkdirSync(join(dirname(stampFile), 'ssh2'))
  writeFileSync(join(dirname(stampFile), 'ssh2/index.js'), '')
  writeFileSync(stampFile, stamp)
}
