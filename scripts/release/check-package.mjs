/**
 * `npm run release:check`: builds and packs both packages, and checks them with publint and attw ("Are the types
 * wrong?"). Then a user who is not root installs schism, from that file and from a git URL.
 *
 * It also completes this commit's acceptance run, which must pass, builds the image `schism:VERSION`, and
 * finds a bug with it. `--only-packages` skips these steps.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { build, installDocsTools, root, run } from '../setup.mjs'

if (!process.argv.includes('--no-build')) build()
const isRelease = !process.argv.includes('--only-packages')
if (isRelease) run(process.execPath, ['--import', 'tsx', 'scripts/acceptance/main.ts'])
installDocsTools()

const folder = 'node_modules/.cache/release'
const tool = (command) => run(`npm exec --prefix docs --no -- ${command}`, [], { shell: true })

rmSync(join(root, folder), { recursive: true, force: true })
mkdirSync(join(root, folder), { recursive: true })

for (const source of ['.', './packages/check']) {
  const { name, version, exports } = JSON.parse(readFileSync(join(root, source, 'package.json')))
  const tarball = `${folder}/${name}-${version}.tgz`
  run(`npm pack ${source} --silent --ignore-scripts --pack-destination ${folder}`, [], {
    shell: true,
  })
  tool(`publint run ${tarball} --strict`)
  // Entries with a CommonJS build must also have correct types for `require`. All others are ES modules only.
  const dual = Object.keys(exports).filter((entry) => exports[entry].require)
  tool(`attw ${tarball} --profile node16 --entrypoints ${dual.join(' ')}`)
  tool(`attw ${tarball} --profile esm-only --exclude-entrypoints ${dual.join(' ')}`)
}

const { version } = JSON.parse(readFileSync(join(root, 'package.json')))
// It is loaded only now, because it needs the dependencies.
const { installAsUser } = await import('./install-as-user.mjs')
installAsUser(join(root, folder, `schism-${version}.tgz`))

if (isRelease) {
  const image = `schism:${version}`
  run(process.execPath, ['scripts/release/build-image.mjs'])
  // Docker's default profile forbids the supervisor's namespaces, so this also tries virtual time in the engine.
  const socket = '/var/run/docker.sock:/var/run/docker.sock'
  const replay = 'replay etcd-stale-read --backend virtual-time --expect violation:stale-read'.split(' ')
  run('docker', ['run', '--rm', '--volume', socket, '--workdir', '/work', image, ...replay])
}
