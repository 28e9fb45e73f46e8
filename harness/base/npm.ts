/**
 * Installs npm packages on first use. The drivers and libraries of tested systems are large, and most users need none
 * of them, so they are no dependencies of schism.
 *
 * Each set of packages that a built-in system needs has a lock file of npm in `locks/npm/`, with the digests of all
 * direct and indirect dependencies. `scripts/release/pin-downloads.ts` writes these files.
 */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { copyFile, mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import type { Driver, InstallOptions, NpmPackages } from '../plugin/packages.ts'
import { cacheFolder } from './cache-folder.ts'
import { EnvironmentError, UsageError } from './errors.ts'

export const NPM_LOCKS = join(import.meta.dirname, '../../locks/npm')

export const NOT_PINNED = '(not pinned by a digest)'

/**
 * The part of npm's `package-lock.json` that schism reads. The keys of `packages` are paths such as
 * `node_modules/aws4`.
 */
export interface NpmLock {
  readonly packages: Readonly<Record<string, { version?: string; integrity?: string }>>
}

/** Prefers the npm bundled with this Node, which may not be in PATH. npm knows the user's registry, proxy and token. */
const findNpm = (): readonly [string, ...string[]] => {
  const script = ['../lib/node_modules', 'node_modules']
    .map((folder) => join(dirname(process.execPath), folder, 'npm/bin/npm-cli.js'))
    .find((path) => existsSync(path))
  return script === undefined ? ['npm'] : [process.execPath, script]
}

/** Names the package whose digest npm did not get. npm's own message has only the digests. */
const describeOtherBytes = (stderr: string, folder: string): string | undefined => {
  const lockFile = join(folder, 'package-lock.json')
  if (!stderr.includes('EINTEGRITY') || !existsSync(lockFile)) return undefined
  const { packages }: NpmLock = JSON.parse(readFileSync(lockFile, 'utf8'))
  for (const [path, { version, integrity }] of Object.entries(packages))
    if (integrity !== undefined && stderr.includes(integrity))
      return (
        `the registry served other bytes for ${path.replace(/.*node_modules\//, '')}@${version} ` +
        `than the lock file allows (expected the digest ${integrity}); check npm's registry and proxy`
      )
  return undefined
}

/** Runs a command of npm, but no script of a package. @throws EnvironmentError that begins with `subject` */
export const runNpm = async (
  subject: string,
  [command, ...words]: readonly [string, ...string[]],
  folder: string,
  signal?: AbortSignal,
): Promise<void> => {
  const { execa } = await import('execa')
  const [program, ...script] = findNpm()
  // The packages may be for an image, which has its own version of Node.
  const settings = ['--ignore-scripts', '--global=false', '--engine-strict=false']
  const quiet = ['--loglevel=error', '--no-audit', '--no-fund', '--no-update-notifier']
  const { failed, stderr, shortMessage } = await execa(program, [...script, command, ...settings, ...quiet, ...words], {
    cwd: folder,
    reject: false,
    ...(signal && { cancelSignal: signal }),
  })
  signal?.throwIfAborted()
  if (!failed) return
  const reason =
    describeOtherBytes(stderr, folder) ??
    `npm ${command} failed: ${(stderr || String(shortMessage)).split('\n', 2).join('; ')}`
  throw new EnvironmentError(`${subject}: ${reason}`)
}

/** Returns `NAME@VERSION` for each package. @throws UsageError for a range, a URL or a path */
export const listPinnedPackages = ({ versions }: NpmPackages): readonly string[] =>
  Object.entries(versions).map(([name, version]) => {
    const pinned = `${name}@${version}`
    if (/^(@[\w.-]+\/)?\w[\w.-]*@\d+\.\d+\.\d+(-[\w.-]+)?$/.test(pinned)) return pinned
    throw new UsageError(`npm package: found ${pinned}, expected a name and an exact version`)
  })

/**
 * Names a set of packages, such as `aws4@1.13.2-0b1c2d3e4f5a`. Its lock file and its folder in the cache have this
 * name.
 */
export const npmLockName = (packages: NpmPackages): string => {
  const pinned = listPinnedPackages(packages)
  const digest = createHash('sha256').update(JSON.stringify([pinned, packages.asOf]))
  return `${(pinned[0] ?? 'none').replace('/', '+')}-${digest.digest('hex').slice(0, 12)}`
}

/**
 * Makes `folder` a project that depends on the packages.
 * @returns the flags with which `npm install` chooses versions
 */
export const writeNpmProject = async ({ versions, asOf }: NpmPackages, folder: string): Promise<readonly string[]> => {
  const manifest = { name: 'schism-packages', private: true, dependencies: versions }
  await writeFile(join(folder, 'package.json'), JSON.stringify(manifest))
  return asOf === undefined ? [] : [`--before=${asOf}`]
}

/**
 * Returns a folder of the cache whose `node_modules` contains the packages. Installs them if they are missing. The
 * folder appears only when it is complete, so concurrent runs and an interrupted installation do no harm.
 * @param locks the folder of the lock files
 * @throws EnvironmentError if npm fails or a download differs from the lock file; UsageError if a version is not exact
 */
export const installNpmPackages = async (
  packages: NpmPackages,
  { progress, signal }: InstallOptions = {},
  locks = NPM_LOCKS,
): Promise<string> => {
  const name = npmLockName(packages)
  const folder = join(cacheFolder('npm'), name)
  if (existsSync(folder)) return folder
  const subject = listPinnedPackages(packages).join(', ')
  const lockFile = join(locks, `${name}.json`)
  // Only packages that a user's own system names have no lock file.
  const isLocked = existsSync(lockFile)
  progress?.(`installing ${subject} from npm${isLocked ? '' : ` ${NOT_PINNED}`}`, 'build')
  await mkdir(dirname(folder), { recursive: true })
  const draft = await mkdtemp(`${folder}-draft-`)
  try {
    const flags = await writeNpmProject(packages, draft)
    if (isLocked) await copyFile(lockFile, join(draft, 'package-lock.json'))
    await runNpm(subject, isLocked ? ['ci'] : ['install', ...flags], draft, signal)
    await rename(draft, folder).catch((error: unknown) => {
      if (!existsSync(folder)) throw error
    })
    return folder
  } finally {
    await rm(draft, { recursive: true, force: true })
  }
}

/**
 * Declares a driver that schism installs from npm on first use. List it in the `drivers` of a system or protocol, so
 * that the run installs it before the cluster starts. `T` is the type of the module.
 * @param asOf the day whose versions the driver's own dependencies get
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { defineDriver } from 'schism'
 *
 * const mongodb = defineDriver<{ MongoClient: unknown }>('mongodb', '7.5.0', '2027-01-07')
 * assert.equal(typeof mongodb.load, 'function') // `await mongodb.load()` returns the module
 * ```
 */
export const defineDriver = <T>(name: string, version: string, asOf?: string): Driver<T> => {
  const packages = { versions: { [name]: version }, ...(asOf !== undefined && { asOf }) }
  let loading: Promise<T> | undefined
  const load = (options?: InstallOptions): Promise<T> => {
    loading ??= installNpmPackages(packages, options)
      .then((folder) => createRequire(join(folder, 'package.json'))(name) as T)
      .catch((error: unknown) => {
        loading = undefined
        throw error
      })
    return loading
  }
  return { packages, load }
}
