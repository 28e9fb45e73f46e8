/**
 * Finds the privileges that a compose file requests beyond those of an ordinary container, and requires the user's
 * consent. Keys that schism never grants, such as `privileged` and `devices`, are in `keys.ts`.
 */
import { realpathSync, statSync } from 'node:fs'
import { dirname, resolve, sep } from 'node:path'
import { tryOr } from '../../../checkers/core/try-or.ts'
import { quote } from '../../../results/command-line.ts'
import { findSubnetConflict, readOwnAddresses } from '../../backends/shared/host-addresses.ts'
import type { NodeSpec } from '../../plugin/container.ts'
import type { YamlPath } from './document.ts'
import { listSubnets } from './networks.ts'
import type { ComposeProject } from './read.ts'

/**
 * The privileges that the user grants to containers, on the command line or in the config. A compose file cannot grant
 * any.
 */
export interface GrantedPrivileges {
  readonly allowCapabilities?: readonly string[]
  readonly allowMounts?: readonly string[]
}

interface Privilege {
  readonly path: YamlPath
  readonly danger: string
  /** The command-line option that grants this privilege. */
  readonly option: string
}

/** Docker's default capabilities. They need no consent; compose files often add them back after `cap_drop: [ALL]`. */
const DEFAULT_CAPABILITIES = `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW
  SETFCAP SETGID SETPCAP SETUID SYS_CHROOT`.split(/\s+/)

/**
 * Checks that the user has granted every privilege that the containers request.
 * @param specs the container specs, keyed by service
 * @throws UsageError that names the first privilege without consent, and lists the options that grant all of them
 */
export const requireConsent = (
  file: ComposeProject,
  specs: ReadonlyMap<string, NodeSpec>,
  consent: GrantedPrivileges,
): void => {
  const missing = [
    ...listCapabilities(specs, consent),
    ...listPriorities(specs, consent),
    ...listRoutes(file, [...specs.keys()], consent),
    ...listMounts(file, specs, consent),
  ]
  const [first] = missing
  if (first === undefined) return
  const options = [...new Set(missing.map(({ option }) => option))].join(' ')
  throw file.errorAt(first.path, `${first.danger}; if you trust these containers, add ${options}`)
}

/** Normalizes a capability's name as Docker does, ignoring case and the `CAP_` prefix. */
const normalize = (capability: string): string => capability.toUpperCase().replace(/^CAP_/, '')

const listCapabilities = (
  specs: ReadonlyMap<string, NodeSpec>,
  { allowCapabilities = [] }: GrantedPrivileges,
): readonly Privilege[] => {
  const allowed = [...DEFAULT_CAPABILITIES, ...allowCapabilities.map(normalize)]
  return [...specs].flatMap(([service, { settings }]) =>
    (settings?.capabilities ?? [])
      .map(normalize)
      .filter((name) => !allowed.includes(name))
      .map((name) => ({
        path: ['services', service, 'cap_add'],
        danger: `${name} gives a container more rights than usual`,
        option: `--allow-capability ${quote(name)}`,
      })),
  )
}

/** The `rtprio` and `nice` ulimits let a container starve host processes, so they need the same consent as SYS_NICE. */
const listPriorities = (
  specs: ReadonlyMap<string, NodeSpec>,
  { allowCapabilities = [] }: GrantedPrivileges,
): readonly Privilege[] => {
  if (allowCapabilities.map(normalize).includes('SYS_NICE')) return []
  return [...specs].flatMap(([service, { settings }]) =>
    (settings?.limits ?? [])
      .filter(({ name }) => ['RTPRIO', 'NICE'].includes(name.toUpperCase()))
      .filter(({ soft, hard }) => soft !== 0 || hard !== 0)
      .map(({ name }) => ({
        path: ['services', service, 'ulimits'],
        danger: `${name} lets a container run at a higher priority than programs of the host`,
        option: '--allow-capability SYS_NICE',
      })),
  )
}

/**
 * Lists subnets that still need the user's consent. Granting NET_ADMIN is not enough, since it affects only the
 * container.
 */
export const listUnconfirmedSubnets = (
  file: ComposeProject,
  services: readonly string[],
  { allowCapabilities = [] }: GrantedPrivileges,
) => listSubnets(file, services).filter(({ subnet }) => !allowCapabilities.includes(`route:${subnet}`))

/**
 * Lists subnets that conflict with this machine's routes and lack consent. The check applies even if Docker is remote,
 * because schism then sends its connections to those subnets through a tunnel.
 */
const listRoutes = (
  file: ComposeProject,
  services: readonly string[],
  consent: GrantedPrivileges,
): readonly Privilege[] =>
  listUnconfirmedSubnets(file, services, consent).flatMap(({ network, subnet }) => {
    const reason = findSubnetConflict(subnet, readOwnAddresses())
    if (reason === undefined) return []
    const danger = `subnet ${subnet} ${reason}, so the containers would get what the host sends to these addresses`
    return [
      {
        path: ['networks', network],
        danger,
        option: `--allow-capability ${quote(`route:${subnet}`)}`,
      },
    ]
  })

/**
 * Lists mounts from outside the project that lack consent. Such a mount could expose the user's home to the containers.
 */
const listMounts = (
  file: ComposeProject,
  specs: ReadonlyMap<string, NodeSpec>,
  { allowMounts = [] }: GrantedPrivileges,
): readonly Privilege[] => {
  const allowed = allowMounts.map(findRealPath)
  const projects = [process.cwd(), dirname(file.file)].map(findRealPath)
  const services = new Map(
    [...specs].flatMap(([service, { settings }]) =>
      [...(settings?.binds ?? []), ...(settings?.copies ?? [])].map(({ from }) => [from, service] as const),
    ),
  )
  return [...services].flatMap(([from, service]) => {
    const real = findRealPath(from)
    const isInside = projects.some((project) => `${real}${sep}`.startsWith(`${project}${sep}`))
    if (isInside || allowed.includes(real) || !statSync(from).isDirectory()) return []
    const danger = `it mounts ${real}, a folder outside the project`
    return [{ path: ['services', service], danger, option: `--allow-mount ${quote(from)}` }]
  })
}

const findRealPath = (path: string): string =>
  // Plain `realpathSync` resolves `..` in a symlink's target lexically, unlike the kernel.
  tryOr(resolve(path), () => realpathSync.native(path))
