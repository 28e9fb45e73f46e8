/** Lists what schism leaves out of a deployment, as far as an effect of the application may depend on it. */
import type { ComposeProject } from './read.ts'
import { listMountedSockets, listSubpaths } from './volumes.ts'

/** The ignored keys that run a command, or let two containers exchange data. */
const ACTIVE_KEYS = ['post_start', 'pre_stop', 'volumes_from', 'network_mode']

export const listOmittedParts = (file: ComposeProject, services: readonly string[]): readonly string[] =>
  file.manifests?.omitted ??
  services.flatMap((service) => {
    const keys = file.listIgnoredKeys(service).filter((key) => ACTIVE_KEYS.includes(key))
    return [...keys, ...listMountedSockets(file, service), ...listSubpaths(file, service)].map(
      (part) => `${part} of ${service}`,
    )
  })
