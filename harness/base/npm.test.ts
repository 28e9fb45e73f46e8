/** Installs packages with the real npm, from a registry on loopback. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { aws4 } from '../../systems/s3/shared/signature.ts'
import { EnvironmentError, UsageError } from './errors.ts'
import { defineDriver, installNpmPackages, npmLockName } from './npm.ts'

const home = createTestFolder()
const published = {
  '1.0.0': '2020-01-01T00:00:00Z',
  '1.1.0': '2021-01-01T00:00:00Z',
  '1.13.2': '2022-01-01T00:00:00Z',
}

/** `driver` depends on any `codec`, and has an install script that fails. */
const describePackage = (name: string, version: string) => ({
  name,
  version,
  ...(name === 'driver' && { dependencies: { codec: '^1.0.0' }, scripts: { install: 'exit 1' } }),
})

const packTarball = async (name: string, version: string): Promise<Buffer> => {
  const archive = pack()
  // A fixed time gives the same bytes for each request.
  const add = (file: string, text: string) => archive.entry({ name: `package/${file}`, mtime: new Date(0) }, text)
  const codec = name === 'driver' ? `, codec: require('codec').version` : ''
  add('package.json', JSON.stringify(describePackage(name, version)))
  add('index.js', `module.exports = { version: '${version}'${codec} }`)
  archive.finalize()
  return gzipSync(await buffer(archive))
}

const computeIntegrity = async (name: string, version: string): Promise<string> =>
  `sha512-${createHash('sha512')
    .update(await packTarball(name, version))
    .digest('base64')}`

const registry = createServer(async ({ url, headers }, response) => {
  const [, name, tarball] = url!.split('/')
  if (name === undefined || name === 'missing') return void response.writeHead(404).end('{}')
  if (tarball !== undefined) return void response.end(await packTarball(name, tarball))
  const versions = Object.keys(published).map((version) => {
    const dist = { tarball: `http://${headers.host}/${name}/${version}` }
    return [version, { ...describePackage(name, version), dist }]
  })
  response.end(JSON.stringify({ name, time: published, versions: Object.fromEntries(versions) }))
})

beforeAll(async () => {
  await new Promise<void>((resolve) => registry.listen(0, '127.0.0.1', resolve))
  vi.stubEnv('npm_config_registry', `http://127.0.0.1:${(registry.address() as AddressInfo).port}`)
  vi.stubEnv('npm_config_cache', join(home, 'npm'))
  vi.stubEnv('npm_config_fetch_retries', '0')
  vi.stubEnv('XDG_CACHE_HOME', home)
})
afterAll(() => {
  vi.unstubAllEnvs()
  registry.close()
})

test('a driver is installed once, without its scripts, with the dependencies of its day', async () => {
  const lines: string[] = []
  const load = () => defineDriver('driver', '1.0.0', '2020-06-01').load({ progress: (line) => lines.push(line) })
  expect(await load()).toEqual({ version: '1.0.0', codec: '1.0.0' })
  await load()
  expect(lines).toEqual(['installing driver@1.0.0 from npm (not pinned by a digest)'])
})

test('two runs can install the same packages at once', async () => {
  const install = () => installNpmPackages({ versions: { codec: '1.1.0' } })
  const [one, other] = await Promise.all([install(), install()])
  expect(other).toBe(one)
  expect(readdirSync(join(one, 'node_modules'))).toContain('codec')
})

test('a package that does not exist is a failure of the environment, and leaves nothing', async () => {
  await expect(defineDriver('missing', '1.0.0').load()).rejects.toThrow(EnvironmentError)
  expect(readdirSync(join(home, 'schism/npm')).filter((name) => name.includes('draft'))).toEqual([])
})

test.each(['^1.0.0', 'latest', 'file:..'])('the version %s is refused', async (version) => {
  await expect(installNpmPackages({ versions: { codec: version } })).rejects.toThrow(UsageError)
})

/** Installs `driver` from a lock file that allows only `codec@1.0.0` with the given digest. */
const installLocked = async (version: string, integrity: string): Promise<string> => {
  const packages = { versions: { driver: version } }
  const entries = {
    '': { dependencies: packages.versions },
    'node_modules/codec': { version: '1.0.0', integrity },
    'node_modules/driver': {
      ...describePackage('driver', version),
      integrity: await computeIntegrity('driver', version),
    },
  }
  const lock = JSON.stringify({ lockfileVersion: 3, packages: entries })
  writeFileSync(join(home, `${npmLockName(packages)}.json`), lock)
  return installNpmPackages(packages, {}, home)
}

test('a lock file chooses the versions of indirect dependencies', async () => {
  const folder = await installLocked('1.0.0', await computeIntegrity('codec', '1.0.0'))
  expect(createRequire(join(folder, 'package.json'))('driver')).toMatchObject({ codec: '1.0.0' })
})

test('other bytes for an indirect dependency are refused in one line that names it', async () => {
  await expect(installLocked('1.1.0', await computeIntegrity('other', '1.0.0'))).rejects.toThrow(
    /^driver@1.1.0: the registry served other bytes for codec@1.0.0 than the lock file allows .*$/,
  )
})

test('a built-in driver is not installed from a registry that serves other bytes', async () => {
  await expect(aws4.load()).rejects.toThrow('the registry served other bytes for aws4@1.13.2')
  expect(existsSync(join(home, 'schism/npm', npmLockName(aws4.packages)))).toBe(false)
})
