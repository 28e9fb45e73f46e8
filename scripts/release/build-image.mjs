/**
 * `node scripts/release/build-image.mjs [--remove]`: builds the image `schism:VERSION` from the Dockerfile, and finds a
 * bug with it. NODE_IMAGE names another base image. If no registry provides the usual one, the base is schism's own
 * Debian image with the Node and the `docker` of this machine. `--remove` removes the images afterwards.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempDisposableSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { root } from '../setup.mjs'

const USUAL_BASE = 'node:26-bookworm-slim'
const LOCAL_BASE = 'schism/node:local'
/** All stages of the build inherit it from the local base. */
const LABEL = 'schism.image=release'
const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt'

const docker = (...argv) => execFileSync('docker', argv, { cwd: root, stdio: 'inherit' })
const succeeds = (...argv) => spawnSync('docker', argv, { stdio: 'ignore', timeout: 300_000 }).status === 0

/** The build must reach the packages as this machine does, so it also gets its registry and its certificates. */
const buildLocalBase = () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'schism-base-'))
  const locate = (name) => realpathSync(execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim())
  const npm = locate('npm')
  const registry = execFileSync(npm, ['config', 'get', 'registry'], { encoding: 'utf8' }).trim()
  const lines = [
    'FROM schism/base:bookworm',
    `LABEL ${LABEL}`,
    'RUN apt-get update && apt-get install -y --no-install-recommends libatomic1',
    'COPY node docker /usr/local/bin/',
    'COPY npm /usr/local/lib/npm',
    'RUN ln -s ../lib/npm/bin/npm-cli.js /usr/local/bin/npm && mkdir -p /usr/local/libexec/docker',
    `ENV npm_config_registry=${registry}`,
    ...(existsSync(CERTIFICATES) ? ['COPY certificates /opt/', 'ENV NODE_EXTRA_CA_CERTS=/opt/certificates'] : []),
  ]
  cpSync(process.execPath, join(folder.path, 'node'), { dereference: true })
  cpSync(locate('docker'), join(folder.path, 'docker'))
  cpSync(dirname(dirname(npm)), join(folder.path, 'npm'), { recursive: true, verbatimSymlinks: true })
  if (existsSync(CERTIFICATES)) cpSync(CERTIFICATES, join(folder.path, 'certificates'))
  writeFileSync(join(folder.path, 'Dockerfile'), `${lines.join('\n')}\n`)
  docker('build', '--quiet', '--force-rm', '--tag', LOCAL_BASE, folder.path)
  return LOCAL_BASE
}

const image = `schism:${JSON.parse(readFileSync(join(root, 'package.json'))).version}`
try {
  const base = process.env.NODE_IMAGE ?? (succeeds('pull', USUAL_BASE) ? USUAL_BASE : buildLocalBase())
  const args = [`NODE_IMAGE=${base}`, ...(base === LOCAL_BASE ? [`DOCKER_IMAGE=${base}`] : [])]
  docker('build', '--force-rm', '--network', 'host', ...args.map((one) => `--build-arg=${one}`), '--tag', image, '.')
  docker('run', '--rm', '--network', 'none', '--entrypoint', 'docker', image, '--version')
  const replay =
    'hunt raft --option bug=RA3 --faults partition --shrink-runs 0 --budget 1h --expect violation:stale-read'
  docker('run', '--rm', '--network', 'none', '--workdir', '/work', image, ...replay.split(' '))
} finally {
  if (process.argv.includes('--remove')) {
    succeeds('rmi', image, LOCAL_BASE)
    succeeds('image', 'prune', '--force', '--filter', `label=${LABEL}`)
  }
}
