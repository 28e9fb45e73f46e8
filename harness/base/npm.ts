/**
 * Installs npm packages on first use. The drivers and libraries of tested systems are large, and most users need none of them,
 * so they are no dependencies of schism.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import type { Driver, InstallOptions, NpmPackages } from '../plugin/packages.ts'
import { cacheFolder } from './cache-folder.ts'
import { EnvironmentError, UsageError } from './errors.ts'

/** Prefers the npm bundled with this Node, which may not be in PATH. npm knows the user's registry, proxy and token. */
const findNpm = (): readonly [string, ...string[]] => {
  const script = ['../lib/node_modules', 'node_modules']
    .map((folder) => join(dirname(process.execPath), folder, 'npm/bin/npm-cli.js'))
    .find((path) => existsSync(path))
  return script === undefined ? ['npm'] : [process.execPath, script]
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
  const { failed, stderr, shortMessage } = await execa(
    program,
    [...script, command, '--ignore-scripts', '--loglevel=error', ...words],
    { cwd: folder, reject: false, ...(signal && { cancelSignal: signal }) },
  )
  signal?.throwIfAborted()
  if (!failed) return
  const reason = (stderr || String(shortMessage)).split('\n', 2).join('; ')
  throw new EnvironmentError(`${subject}: npm ${command} failed: ${reason}`)
}

/** Returns `NAME@VERSION` for each package. @throws UsageError for a range, a URL or a path */
export const listPinnedPackages = ({ versions }: NpmPackages): readonly string[] =>
  Object.entries(versions).map(([name, version]) => {
    const pinned = `${name}@${version}`
    if (/^(@[\w.-]+\/)?\w[\w.-]*@\d+\.\d+\.\d+(-[\w.-]+)?$/.test(pinned)) return pinned
    throw new UsageError(`npm package: found ${pinned}, expected a name and an exact version`)
  })

/**
 * Returns a folder of the cache whose `node_modules` contains the packages. Installs them if they are missing. The folder appears
 * only when it is complete, so concurrent runs and an interrupted installation do no harm.
 * @throws EnvironmentError if npm fails; UsageError if a version is not exact
 */
export const installNpmPackages = async (
  packages: NpmPackages,
  { progress, signal }: InstallOptions = {},
): Promise<string> => {
  const pinned = listPinnedPackages(packages)
  const digest = createHash('sha256').update(JSON.stringify([pinned, packages.asOf]))
  const folder = join(cacheFolder('npm'), digest.digest('hex').slice(0, 16))
  if (existsSync(folder)) return folder
  progress?.(`installing ${pinned.join(', ')} from npm`)
  await mkdir(dirname(folder), { recursive: true })
  const draft = await mkdtemp(`${folder}-`)
  try {
    const manifest = { private: true, dependencies: packages.versions }
    await writeFile(join(draft, 'package.json'), JSON.stringify(manifest))
    const flags = ['--no-audit', '--no-fund', '--no-update-notifier', '--global=false']
    if (packages.asOf !== undefined) flags.push(`--before=${packages.asOf}`)
    await runNpm(pinned.join(', '), ['install', ...flags], draft, signal)
    await rename(draft, folder).catch((error: unknown) => {
      if (!existsSync(folder)) throw error
    })
    return folder
  } finally {
    await rm(draft, { recursive: true, force: true })
  }
}

/**
 * Declares a driver that schism installs from npm on first use. List it in the `drivers` of a system or protocol, so that the
 * run installs it before the cluster starts. `T` is the type of the module.
 * @param asOf the day whose versions the driver's own dependencies get
 * @example
 * ```ts
 * import assert from 'node:assert'
 * import { defineDriver } from 'schism'
 *
 * const mongodb = defineDriver<{ MongoClient: unknown }>('mongodb', '6.22.0', '2026-12-28')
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
