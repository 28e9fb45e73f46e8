/** `npm run release:check`: builds and packs schism, and checks the package with publint and attw ("Are the types wrong?"). */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { build, installDocsTools, root, run } from './setup.mjs'

if (!process.argv.includes('--no-build')) build()
installDocsTools()
const { packageManifest } = await import('./api/declarations.mjs')

const folder = 'node_modules/.cache/release'
const tarball = `${folder}/${packageManifest.name}-${packageManifest.version}.tgz`
const tool = (command) => run(`npm exec --prefix docs --no -- ${command}`, [], { shell: true })

rmSync(join(root, folder), { recursive: true, force: true })
mkdirSync(join(root, folder), { recursive: true })
run(`npm pack --silent --ignore-scripts --pack-destination ${folder}`, [], { shell: true })

tool(`publint run ${tarball} --strict`)
// Entries with a CommonJS build must also have correct types for `require`. All others are ES modules only.
const dual = Object.keys(packageManifest.exports).filter(
  (name) => packageManifest.exports[name].require,
)
tool(`attw ${tarball} --profile node16 --entrypoints ${dual.join(' ')}`)
tool(`attw ${tarball} --profile esm-only --exclude-entrypoints ${dual.join(' ')}`)
