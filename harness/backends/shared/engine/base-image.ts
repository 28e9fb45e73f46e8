/**
 * Makes the Debian base image, once on each machine: pulls it, or, if no registry answers, installs Debian packages
 * with debootstrap from the mirror that this machine's apt uses.
 */

import { chmod, mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { execa } from 'execa'
import { EnvironmentError, messageOf } from '../../../base/errors.ts'
import { NOT_PINNED } from '../../../base/npm.ts'
import { withTempFolder } from '../../../base/temp-folder.ts'
import type { DebianRelease } from '../../../plugin/container.ts'
import type { PrintProgress } from '../../../plugin/packages.ts'
import {
  debianKeyringPath,
  extractDownloadSettings,
  findMirror,
  parseDebianSources,
  printListUrisArguments,
  renderSources,
  translateSources,
} from './apt-sources.ts'
import { findClient } from './client.ts'
import { baseImageName } from './dockerfile.ts'
import { callEngine, type Engine } from './engine.ts'
import { debianImageName, findDebianImage } from './pins.ts'
import { findArchitecture, requireNativeImage } from './processor.ts'
import { awaitProgressStream } from './progress-stream.ts'
import { pullImage } from './pull.ts'

/** Returns the id of the base image of a Debian release, creating the image if necessary. */
export const ensureBaseImage = async (
  engine: Engine,
  release: DebianRelease,
  progress: PrintProgress,
  signal: AbortSignal,
): Promise<string> => {
  const name = baseImageName(release)
  const known = await findImageId(engine, name)
  if (known !== undefined) {
    await requireNativeImage(engine, name)
    return known
  }
  const [repo, tag] = name.split(':') as [string, string]
  const published = findDebianImage(release)
  progress(`base image: pulling ${published}${published.includes('@') ? '' : ` ${NOT_PINNED}`}`, 'build')
  // Without a client nothing can be built on the base image, so say that first.
  await findClient(engine)
  const failure = await pullImage(engine, { reference: published }, { progress, signal }).then(
    () => undefined,
    messageOf,
  )
  signal.throwIfAborted()
  if (failure === undefined) await callEngine(`tag ${published}`, () => engine.getImage(published).tag({ repo, tag }))
  else {
    const sources = await findSources(release, failure)
    progress('base image: no registry provides it, making it from Debian packages (about 45 s)', 'build')
    await bootstrap(engine, { release, sources }, { repo, tag }, signal)
  }
  const id = await findImageId(engine, name)
  if (id === undefined) throw new EnvironmentError(`${name} was made but is not there`)
  return id
}

/** The id of a local image; undefined when there is none of that name. */
export const findImageId = async (engine: Engine, name: string): Promise<string | undefined> =>
  (await callEngine(`inspect image ${name}`, () => engine.getImage(name).inspect(), [404]))?.Id

/** Finds the apt sources for bootstrapping the base image. @throws EnvironmentError with advice for this machine */
const findSources = async (release: DebianRelease, failure: string): Promise<readonly string[]> => {
  const refuse = (...steps: readonly string[]): never => {
    const own = steps.length === 0 ? '' : `; or ${steps.join(', ')}, and schism makes it from Debian packages`
    throw new EnvironmentError(
      `no base image: ${failure}. Let the engine reach a registry or a mirror of one; ` +
        `or "docker load" ${debianImageName(release)} and tag it as ${baseImageName(release)}${own}`,
    )
  }
  if (process.platform !== 'linux') refuse()
  const printed = await execa('apt-get', printListUrisArguments, { reject: false })
  if (printed.code === 'ENOENT') refuse()
  const sources = translateSources(release, parseDebianSources(String(printed.stdout ?? '')))
  const isRoot = process.getuid?.() === 0
  // debootstrap is in /usr/sbin, which only root has in PATH.
  const isInstalled = !isRoot || !(await execa('debootstrap', ['--version'], { reject: false })).failed
  const steps = [
    ...(findMirror(release, sources) === undefined ? ['add a Debian mirror to the apt sources'] : []),
    ...(isInstalled ? [] : ['run apt-get install debootstrap']),
    ...(isRoot ? [] : ['run once as root with debootstrap installed']),
  ]
  return steps.length === 0 ? sources : refuse(...steps)
}

const bootstrap = (
  engine: Engine,
  { release, sources }: { readonly release: DebianRelease; readonly sources: readonly string[] },
  name: { readonly repo: string; readonly tag: string },
  signal: AbortSignal,
) =>
  withTempFolder(async (folder) => {
    await debootstrap(folder, release, await findArchitecture(engine), sources, signal)
    // Only the owner may enter a temporary folder; the root of an image must be open to every user.
    await chmod(folder, 0o755)
    await slim(folder)
    await configureApt(folder, sources)
    const tar = execa('tar', ['-C', folder, '-c', '.'], { buffer: false, cancelSignal: signal })
    await callEngine('import the base image', async () => {
      await awaitProgressStream(engine, await engine.importImage(tar.stdout, name))
      await tar
    })
  })

const debootstrap = async (
  folder: string,
  release: DebianRelease,
  processor: string,
  sources: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  const mirror = findMirror(release, sources)!
  const options = ['--variant=minbase', `--arch=${processor}`, `--keyring=${debianKeyringPath}`]
  const argv = [...options, release, folder, mirror]
  const result = await execa('debootstrap', argv, {
    reject: false,
    all: true,
    cancelSignal: signal,
    // debootstrap gets SIGTERM first, and time to unmount what it mounted.
    forceKillAfterDelay: 5000,
  })
  signal.throwIfAborted()
  if (result.failed) {
    const lines = String(result.all).trim().split('\n').slice(-5).join('; ')
    throw new EnvironmentError(`cannot make the base image: debootstrap failed: ${lines}`)
  }
}

/** Writes a file and sets its mode explicitly, so that the host's umask does not affect the image. */
const writePublicFile = async (path: string, text: string, mode = 0o644): Promise<void> => {
  await writeFile(path, text)
  await chmod(path, mode)
}

/** Removes documentation, locales and caches, as the published slim image does. They would double the image's size. */
const slim = async (folder: string): Promise<void> => {
  const emptied = ['var/cache/apt', 'var/lib/apt/lists', 'var/log']
  const shared = ['doc', 'man', 'locale', 'info'].map((name) => `usr/share/${name}`)
  for (const path of [...emptied, ...shared]) {
    await rm(join(folder, path), { recursive: true, force: true })
    await mkdir(join(folder, path), { recursive: true })
    await chmod(join(folder, path), 0o755)
  }
  const excludes = shared.map((path) => `path-exclude /${path}/*\n`).join('')
  // `force-unsafe-io` turns off dpkg's fsync calls, which makes builds several times faster.
  await writePublicFile(join(folder, 'etc/dpkg/dpkg.cfg.d/schism'), `${excludes}force-unsafe-io\n`)
}

const configureApt = async (folder: string, sources: readonly string[]): Promise<void> => {
  const apt = join(folder, 'etc/apt')
  await rm(join(apt, 'sources.list'), { force: true })
  await writePublicFile(join(apt, 'sources.list.d/debian.list'), renderSources(sources))
  const dump = await execa('apt-config', ['dump'], { reject: false })
  const settings = [
    'APT::Install-Recommends "0";',
    'Dir::Cache::pkgcache "";',
    'Dir::Cache::srcpkgcache "";',
    'Acquire::Languages "none";',
    extractDownloadSettings(String(dump.stdout ?? '')),
  ]
  await writePublicFile(join(apt, 'apt.conf.d/schism'), settings.join('\n'))
  // Exit code 101 keeps packages from starting their services while an image is built.
  await writePublicFile(join(folder, 'usr/sbin/policy-rc.d'), '#!/bin/sh\nexit 101\n', 0o755)
}
