/** Builds the supervisor from its C sources on first use, and keeps it in the user's cache. */
import { execFile } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { cacheFolder } from '../../base/cache-folder.ts'
import { computeDigest } from '../../base/digest.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { findOnPath, isFile } from '../../base/platform.ts'

const SOURCES = join(import.meta.dirname, 'supervisor')

const builds = new Map<string, Promise<string>>()

/**
 * Returns the path of the supervisor, and builds it if the cache lacks it. That takes a few seconds.
 * @param flags more flags for the compiler, such as sanitizers
 * @param processor the one for which `CC` compiles, by Node's name for it
 * @throws EnvironmentError if there is no C compiler, or the build fails
 */
export const ensureSupervisor = (flags: readonly string[] = [], processor: string = process.arch): Promise<string> => {
  // schism's images bring a supervisor, and no compiler.
  const { SCHISM_SUPERVISOR: built } = process.env
  if (built && flags.length === 0) return Promise.resolve(join(built, 'supervisor'))
  // Machines with different processors may share a home folder.
  const key = [processor, ...flags].join(' ')
  const find = () => findOrBuild(key, flags)
  // A long-lived process, such as a worker, must survive the removal of the cache.
  const found = builds.get(key)?.then((path) => (existsSync(path) ? path : find())) ?? find()
  builds.set(key, found)
  return found
}

/** The package has no README, and must find the same build in the cache. */
const listSources = (): readonly string[] =>
  readdirSync(SOURCES, { recursive: true, encoding: 'utf8' })
    .map((name) => join(SOURCES, name))
    .filter((path) => isFile(path) && !path.endsWith('.md'))
    .toSorted()

const digestSources = (key: string): string => computeDigest(...listSources().map((file) => readFileSync(file)), key)

const findOrBuild = async (key: string, flags: readonly string[]): Promise<string> => {
  const folder = join(cacheFolder('virtual-time'), digestSources(key))
  if (!existsSync(folder))
    await build(folder, flags).catch((error: { readonly stderr?: string }) => {
      const why = error.stderr?.split('\n').find((line) => line.includes('error'))
      throw new EnvironmentError(`cannot build the supervisor: ${why ?? messageOf(error)}`)
    })
  return join(folder, 'supervisor')
}

const compile = async (output: string, flags: readonly string[]): Promise<void> => {
  if (!process.env.CC && findOnPath('cc') === undefined)
    throw new Error('there is no C compiler; install gcc, or set CC')
  await promisify(execFile)('/bin/sh', [join(SOURCES, 'build.sh'), output, ...flags])
}

/** Several processes may build at once. Each uses its own folder, and the first to finish wins. */
const build = async (folder: string, flags: readonly string[]): Promise<void> => {
  await mkdir(dirname(folder), { recursive: true })
  const unfinished = await mkdtemp(`${folder}.`)
  try {
    await compile(unfinished, flags)
    await rename(unfinished, folder)
  } catch (error) {
    if (!existsSync(folder)) throw error
  } finally {
    await rm(unfinished, { recursive: true, force: true })
  }
}
