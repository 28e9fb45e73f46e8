/**
 * Keeps one lock file in `locks/npm/` for each set of npm packages that a built-in system or client installs on first
 * use.
 */
import { copyFileSync, existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { loadCatalog } from '../../harness/base/catalog.ts'
import { NPM_LOCKS, npmLockName, runNpm, writeNpmProject } from '../../harness/base/npm.ts'
import { withTempFolder } from '../../harness/base/temp-folder.ts'
import type { NpmPackages } from '../../harness/plugin/packages.ts'

/** Maps the name of each needed lock file to its packages. */
export const listNeededLocks = async (): Promise<ReadonlyMap<string, NpmPackages>> => {
  const { systems, protocols } = await loadCatalog()
  const onHost = [...systems.values(), ...protocols.values()]
    .flatMap(({ drivers = [] }) => drivers)
    .map(({ packages }) => packages)
  const inImages = [...systems.values()]
    .flatMap(({ image, versions = {} }) => [image, ...Object.values(versions)])
    .flatMap((image) => ('modules' in image && image.modules ? [image.modules] : []))
  return new Map([...onHost, ...inImages].map((set) => [`${npmLockName(set)}.json`, set]))
}

/**
 * Writes the missing lock files and removes the unused ones. To get newer indirect dependencies, change a set's `asOf`.
 */
export const updateNpmLocks = async (): Promise<void> => {
  const needed = await listNeededLocks()
  for (const file of readdirSync(NPM_LOCKS)) if (!needed.has(file)) rmSync(join(NPM_LOCKS, file))
  for (const [file, packages] of needed)
    if (!existsSync(join(NPM_LOCKS, file)))
      await withTempFolder(async (folder) => {
        const flags = await writeNpmProject(packages, folder)
        // Without addresses, the lock file works with each user's own registry.
        const lockOnly = ['--package-lock-only', '--omit-lockfile-registry-resolved']
        await runNpm(file, ['install', ...lockOnly, ...flags], folder)
        copyFileSync(join(folder, 'package-lock.json'), join(NPM_LOCKS, file))
      })
}
