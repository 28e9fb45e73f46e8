/**
 * Copies the `privateDependencies` of package.json, and all that they need, to `dist/node_modules/`, where the built code finds
 * them first. So the package pins the code that runs in the machine, and two installations replay alike.
 *
 * `bundleDependencies` would do that too, but with three times the size: types, source maps, manuals, and binaries for
 * other runtimes. The files that Node loads, and the licenses, are copied unchanged.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { root } from './setup.mjs'

/** Types, the modules of the runtime Bare, dockerode's SSH, and optional native code. */
const UNUSED_PACKAGE = /^(@types\/.*|bare-.*|ssh2|msgpackr-extract)$/
const UNUSED_FOLDER = /^(node_modules|tests?|examples?|docs?|benchmarks?|\..*)(\/|$)/
const UNUSED_FILE = /\.([cm]?ts|map|md|markdown|cc|h|gypi?|node)$|\/\./
const LICENSE = /licen[cs]e|notice|copying/i

const readManifest = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))

/** The folder of a package, as Node finds it from another folder. */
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

/** Says what was copied, and by which rules, so that most builds copy nothing. */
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
  // dockerode always loads this, which would take a third of its time. schism uses the user's ssh program.
  mkdirSync(join(dirname(stampFile), 'ssh2'))
  writeFileSync(join(dirname(stampFile), 'ssh2/index.js'), '')
  writeFileSync(stampFile, stamp)
}
