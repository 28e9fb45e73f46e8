/** Loads only the system or client that a run names, because each one imports its database driver. */
import type { UserSystem } from '../../results/contracts/user-system.ts'
import { type Catalog, loadPlugIn, loadPlugIns } from '../base/catalog.ts'
import { looksLikeFile } from '../judge/user-file.ts'

/** Loads the built-in system or client that `given` names, and adds it to the catalog. */
export const withNamedPlugIn = async (catalog: Catalog, given: UserSystem): Promise<Catalog> => {
  if (typeof given === 'string') return looksLikeFile(given) ? catalog : addPlugIn(catalog, 'systems', given)
  return 'client' in given ? addPlugIn(catalog, 'protocols', given.client.split(':')[0]!) : catalog
}

const addPlugIn = async (catalog: Catalog, kind: 'systems' | 'protocols', name: string): Promise<Catalog> => {
  if (catalog[kind].has(name)) return catalog
  const plugIn = await loadPlugIn(kind, name)
  // If the name is unknown, load all plug-ins of this kind, so that the error can suggest a similar name.
  const added = plugIn === undefined ? await loadPlugIns(kind) : [[name, plugIn] as const]
  return { ...catalog, [kind]: new Map<string, unknown>([...added, ...catalog[kind]]) }
}
