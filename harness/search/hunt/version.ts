/** Compares the versions of a hunted system with the one that an option needs. */
import type { RunParameters } from '../../../results/run-parameters.ts'
import { compareVersions, readVersions } from '../../backends/shared/versions.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'

/**
 * Whether every node starts with this version or a later one. The version in a user's image is unknown, so it does not
 * count.
 */
export const isVersionAtLeast = (
  hunt: Partial<RunParameters> & { readonly system: string },
  oldest: string | undefined,
  catalog: Catalog,
): boolean => {
  if (oldest === undefined) return true
  if (hunt.image !== undefined) return false
  const system = requirePlugIn('system', catalog.systems, hunt.system)
  const members = system.members(hunt.nodes ?? system.sizes.default)
  const versionOf = readVersions(system, members, hunt.systemVersion)
  return members.every(({ name }) => compareVersions(versionOf(name), oldest) >= 0)
}
