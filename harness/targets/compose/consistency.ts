/** Finds the settings of a service that contradict each other, or name something that the project lacks. */
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { YamlPath } from './document.ts'
import type { ProjectSections } from './load.ts'
import { cleanPath } from './long-forms.ts'
import type { YamlMap } from './merge.ts'
import type { ComposeService } from './schema.ts'

interface Problem {
  /** Relative to the service. */
  readonly path: YamlPath
  readonly message: string
}

const listContradictions = (service: ComposeService, raw: YamlMap): readonly Problem[] => {
  const { build, scale, deploy, container_name, networks = {}, volumes = [], tmpfs = [] } = service
  const count = scale ?? deploy?.replicas ?? 1
  const targets = [...volumes.map(({ target }) => target), ...tmpfs.map((entry) => cleanPath(entry.split(':', 1)[0]!))]
  const twice = targets.find((target, at) => targets.indexOf(target) < at)
  const rules: readonly (readonly [isBroken: unknown, key: string, message: string])[] = [
    [build?.dockerfile && build.dockerfile_inline, 'build', 'expected dockerfile or dockerfile_inline, found both'],
    [count !== (deploy?.replicas ?? count), 'scale', `expected ${deploy?.replicas}, as in deploy.replicas`],
    [count > 1 && container_name, 'container_name', `expected one container with this name, found ${count} replicas`],
    [raw.network_mode && Object.keys(networks).length > 0, 'networks', 'expected networks or network_mode, found both'],
    [twice, 'tmpfs' in raw ? 'tmpfs' : 'volumes', `expected one mount at ${twice}, found two`],
  ]
  return rules.flatMap(([isBroken, key, message]) => (isBroken ? [{ path: [key], message }] : []))
}

const listUnknownNames = (service: ComposeService, sections: ProjectSections): readonly Problem[] => {
  const used = {
    networks: Object.keys(service.networks ?? {}).filter((name) => name !== 'default'),
    volumes: (service.volumes ?? []).flatMap(({ type, source }) => (type === 'volume' && source ? [source] : [])),
  }
  return (['networks', 'volumes'] as const).flatMap((section) => {
    const known = Object.keys(sections[section])
    return used[section]
      .filter((name) => !known.includes(name))
      .map((name) => ({
        path: [section],
        message: `expected ${JSON.stringify(name)} in the top-level "${section}"${formatDidYouMean(name, known)}`,
      }))
  })
}

export const findInconsistency = (
  service: ComposeService,
  raw: YamlMap,
  sections: ProjectSections,
): Problem | undefined => [...listContradictions(service, raw), ...listUnknownNames(service, sections)][0]
