/** Loads only the system or client that a run names, because each one imports its database driver. */
import type { UserSystem } from '../../results/user-system.ts'
import { type Catalog, loadPlugIn, loadPlugIns } from '../catalog.ts'
import { looksLikeFile } from '../judge/user-file.ts'

/** The catalog with the built-in system or client that `given` names. */
export const withNamedPlugIn = async (catalog: Catalog, given: UserSystem): Promise<Catalog> => {
  if (typeof given === 'string')
    return looksLikeFile(given) ? catalog : addPlugIn(catalog, 'systems', given)
  return 'client' in given ? addPlugIn(catalog, 'protocols', given.client.split(':')[0]!) : catalog
}

const addPlugIn = async (
  catalog: Catalog,
  kind: 'systems' | 'protocols',
  name: string,
): Promise<Catalog> => {
  if (catalog[kind].has(name)) return catalog
  const plugIn = await loadPlugIn(kind, name)
  // The error for an unknown name suggests one of the others.
  const added = plugIn === undefined ? await loadPlugIns(kind) : [[name, plugIn] as const]
  return { ...catalog, [kind]: new Map<string, unknown>([...added, ...catalog[kind]]) }
}
