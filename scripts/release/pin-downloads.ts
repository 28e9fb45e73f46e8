/**
 * `npx tsx scripts/release/pin-downloads.ts [amd64|arm64]`: adds missing digests to `locks/downloads.json` and missing
 * lock files to `locks/npm/`, and drops unused ones. It never changes a digest; to update one, remove its line first.
 * Needs micromamba and, for base images, Docker with access to a registry. Only conda-forge's files depend on the
 * architecture, which defaults to amd64.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { openEngine } from '../../harness/backends/shared/engine/engine.ts'
import { condaLockKey, debianImageName, PINS_FILE, readPins } from '../../harness/backends/shared/engine/pins.ts'
import { findImageSource, toCondaPlatform } from '../../harness/backends/shared/engine/processor.ts'
import { nameBundlerBinding } from '../../harness/backends/virtual-time/in-engine/image.ts'
import { loadCatalog } from '../../harness/base/catalog.ts'
import { messageOf } from '../../harness/base/errors.ts'
import { withTempFolder } from '../../harness/base/temp-folder.ts'
import { CONDA_NODE, debianReleases, type Image } from '../../harness/plugin/container.ts'
import { updateNpmLocks } from './npm-locks.ts'

const [architecture = 'amd64'] = process.argv.slice(2)
const platform = toCondaPlatform(architecture)
const old = readPins()
const { systems } = await loadCatalog()
const images: readonly Image[] = [
  ...[...systems.values()].flatMap(({ image, versions = {} }) => [image, ...Object.values(versions)]),
  // What the job containers of virtual time download.
  { conda: [CONDA_NODE] },
  { npm: nameBundlerBinding('amd64'), arm64: { npm: nameBundlerBinding('arm64') } },
]
const listSources = (one: string) => images.flatMap((image) => findImageSource(image, one) ?? [])
const condaFiles = { ...old.condaFiles }

/** Returns a pin for each name, and looks up only the names that are not in `known`. */
const fillPins = async (
  known: Readonly<Record<string, string>>,
  lookUps: readonly (readonly [name: string, ask: () => Promise<string>])[],
): Promise<Record<string, string>> => {
  const pins: Record<string, string> = {}
  for (const [name, ask] of new Map(lookUps))
    try {
      pins[name] = known[name] ?? (await ask())
    } catch (error) {
      console.error(`${name}: not pinned: ${messageOf(error)}`)
      process.exitCode = 1
    }
  return pins
}

const fetchImageDigest = async (name: string): Promise<string> => {
  const abortSignal = AbortSignal.timeout(20_000)
  return (await openEngine().getImage(name).distribution({ abortSignal })).Descriptor.digest
}

const fetchNpmIntegrity = async (name: string): Promise<string> => {
  const { stdout } = await execa('npm', ['view', name, 'dist.integrity'])
  if (!stdout.startsWith('sha512-')) throw new Error('the registry has no SHA-512 for it')
  return stdout
}

const resolveCondaFiles = async (packages: readonly string[], folder: string): Promise<string> => {
  const prefixOptions = ['--root-prefix', folder, '--prefix', join(folder, 'unused')]
  const options = ['--dry-run', '--json', '--yes', '--no-rc', '--channel', 'conda-forge']
  const { stdout } = await execa('micromamba', [
    'create',
    ...options,
    '--platform',
    platform,
    ...prefixOptions,
    ...packages,
  ])
  const files: { subdir: string; fn: string; sha256?: string }[] = JSON.parse(stdout).actions.LINK
  for (const { subdir, fn, sha256 } of files) {
    if (!sha256) throw new Error(`conda-forge has no SHA-256 for ${fn}`)
    condaFiles[`${subdir}/${fn}`] ??= sha256
  }
  return files.map(({ subdir, fn }) => `${subdir}/${fn}`).join(' ')
}

const baseImages = await fillPins(
  old.images,
  debianReleases.map(debianImageName).map((name) => [name, () => fetchImageDigest(name)]),
)
const npm = await fillPins(
  old.npm,
  ['amd64', 'arm64']
    .flatMap(listSources)
    .filter((image) => 'npm' in image)
    .map(({ npm }) => [npm, () => fetchNpmIntegrity(npm)]),
)
const ownRequests = await withTempFolder((folder) =>
  fillPins(
    old.condaRequests,
    listSources(architecture)
      .filter((image) => 'conda' in image)
      .map(({ conda }) => [condaLockKey(conda, platform), () => resolveCondaFiles(conda, folder)]),
  ),
)
// Keep the pins of other architectures.
const otherRequests = Object.entries(old.condaRequests).filter(([name]) => !name.startsWith(condaLockKey([], platform)))
const condaRequests = { ...Object.fromEntries(otherRequests), ...ownRequests }
const used = Object.values(condaRequests).flatMap((files) => files.split(' '))
const pins = {
  images: baseImages,
  npm,
  condaRequests,
  condaFiles: Object.fromEntries(used.toSorted().map((file) => [file, condaFiles[file]])),
}
writeFileSync(PINS_FILE, `${JSON.stringify(pins, null, 2)}\n`)
await updateNpmLocks()
