/**
 * Selects the services under test (the fault targets), the services that clients connect to, and the helpers they
 * depend on. A container is named after its service; replicas are named `service-1`, `service-2`, …
 */
import picomatch from 'picomatch'
import { UsageError } from '../../base/errors.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { type Dependency, JOB_ROLE, type Member } from '../../plugin/members.ts'
import type { ComposeProject } from './read.ts'

export interface ServiceSelection {
  readonly tested: readonly string[]
  /** The services that are started but not tested. */
  readonly helpers: readonly string[]
  /** The services that clients connect to. They may be tested services or helpers. */
  readonly serving: readonly string[]
}

/** The services that the user asked for, as globs over service names. */
export interface WantedServices {
  readonly services: readonly string[]
  /** Defaults to `services`. */
  readonly clientServices?: readonly string[]
  readonly helpers?: readonly string[]
}

/**
 * Resolves the user's globs to services, and adds their dependencies. Without globs, it tests the only service.
 * @throws UsageError if a glob matches nothing, or if there is no glob and several services
 */
export const selectServices = (
  file: ComposeProject,
  { services, clientServices = [], helpers = [] }: WantedServices,
): ServiceSelection => {
  const groups = listGroups(file)
  if (services.length === 0 && groups.length !== 1)
    throw new UsageError(
      `${file.file}: found the services ${groups.join(', ')}; expected --service with those that take faults`,
    )
  const chosen = services.length === 0 ? file.selectable : matchServices(file, services)
  const tested = chosen.filter((name) => countReplicas(file, name) > 0)
  if (tested.length === 0) throw file.errorAt(['services', chosen[0]!], 'expected at least one replica, found 0')
  // Kubernetes starts everything, and its manifests declare no dependencies.
  const beside = file.manifests ? file.names : [...matchServices(file, helpers), ...file.jobs]
  const serving = clientServices.length > 0 ? matchServices(file, clientServices) : tested
  const needed = new Set([...tested, ...serving, ...beside])
  for (const name of needed) for (const other of listDirectDependencies(file, name)) needed.add(other)
  for (const name of needed) refuseCycle(file, [name], new Set())
  const rest = file.names.filter(
    (name) => !needed.has(name) && (file.hasProfile(name) || countReplicas(file, name) > 0),
  )
  for (const name of rest) file.leftOut.services.add(name)
  if (rest.length > 0)
    file.remark(`not started, because no tested service depends on them (start them with --helper): ${rest.join(', ')}`)
  return { tested, serving, helpers: [...needed].filter((name) => !tested.includes(name)) }
}

/**
 * Whether a service ends when its work is done: a Job, an init container, or one whose end another service waits for. A
 * sidecar counts too, because it has no links of its own.
 */
export const isJob = (file: ComposeProject, name: string, among = file.names): boolean =>
  !file.selectable.includes(name) ||
  among.some((other) => !file.hasProfile(other) && file.service(other).depends_on?.[name]?.until === 'completed')

/**
 * The containers of a service. Nodes with the same role count as replicas of each other, so they can restore a wiped
 * disk. All services that get both faults and clients (say `node1`, `node2`, `node3`) share the role `server`. Any
 * other tested service has its own role.
 */
export const listContainers = (
  file: ComposeProject,
  service: string,
  { tested, serving, helpers }: ServiceSelection,
  size = countReplicas(file, service),
): readonly Member[] => {
  const names = size === 1 ? [service] : Array.from({ length: size }, (_, n) => `${service}-${n + 1}`)
  const serves = serving.includes(service)
  const ownRole = serves ? 'server' : file.groupOf(service)
  const helperRole = isJob(file, service, [...tested, ...helpers]) ? JOB_ROLE : 'helper'
  const role = tested.includes(service) ? ownRole : helperRole
  return names.map((name) => ({ name, role, serves, service: file.groupOf(service) }))
}

/** The `depends_on` and `links` edges that involve a tested service, except those of one-shot services. */
export const listDependencies = (
  file: ComposeProject,
  { tested, helpers }: ServiceSelection,
): readonly Dependency[] => {
  if (file.manifests) return file.manifests.calls.filter(({ from }) => tested.some((pod) => file.groupOf(pod) === from))
  const started = [...tested, ...helpers]
  const isOneShot = (name: string): boolean => isJob(file, name, started)
  return started
    .flatMap((from) => [...new Set(listDirectDependencies(file, from))].map((to) => ({ from, to })))
    .filter(({ from, to }) => tested.includes(from) || tested.includes(to))
    .filter(({ from, to }) => !isOneShot(from) && !isOneShot(to))
}

export const countReplicas = (file: ComposeProject, service: string): number => {
  const { scale, deploy } = file.service(service)
  return scale ?? deploy?.replicas ?? 1
}

/** The entries of `links`: `SERVICE` or `SERVICE:ALIAS`. */
export const parseLinks = (
  file: ComposeProject,
  name: string,
): readonly { readonly service: string; readonly alias: string | undefined }[] =>
  (file.service(name).links ?? []).map((link) => {
    const [service = '', alias] = link.split(':')
    return { service, alias }
  })

/** A service's direct dependencies, from `depends_on` and `links`. */
const listDirectDependencies = (file: ComposeProject, name: string): readonly string[] => {
  const waited = Object.entries(file.service(name).depends_on ?? {}).map(([service, { required }]) => ({
    service,
    required,
    key: 'depends_on',
  }))
  const linked = parseLinks(file, name).map(({ service }) => ({
    service,
    required: true,
    key: 'links',
  }))
  return [...waited, ...linked].flatMap(({ service, required, key }) => {
    if (file.names.includes(service)) return [service]
    if (!required) return []
    throw file.errorAt(
      ['services', name, key],
      `unknown service ${JSON.stringify(service)}${formatDidYouMean(service, file.names)}`,
    )
  })
}

/**
 * Searches depth-first for a dependency cycle through `chain[0]`.
 * @param visited services already searched; without it, the search could follow exponentially many paths
 * @throws UsageError if there is such a cycle
 */
const refuseCycle = (file: ComposeProject, chain: readonly string[], visited: Set<string>): void => {
  const last = chain.at(-1)!
  visited.add(last)
  for (const other of listDirectDependencies(file, last)) {
    if (other === chain[0])
      throw file.errorAt(
        ['services', last, 'depends_on'],
        `${other} depends on itself: ${[...chain, other].join(' -> ')}`,
      )
    if (!visited.has(other)) refuseCycle(file, [...chain, other], visited)
  }
}

const listGroups = (file: ComposeProject): readonly string[] => [
  ...new Set(file.selectable.map((name) => file.groupOf(name))),
]

export const matchServices = (file: ComposeProject, globs: readonly string[]): readonly string[] => {
  const found = globs.map((glob) => {
    const matches = picomatch(glob)
    const matched = file.selectable.filter((name) => matches(name) || matches(file.groupOf(name)))
    if (matched.length > 0) return matched
    throw new UsageError(
      `${file.file}: no service matches ${JSON.stringify(glob)}${formatDidYouMean(glob, listGroups(file))}`,
    )
  })
  return [...new Set(found.flat())]
}
