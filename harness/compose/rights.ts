/**
 * Finds what a compose file grants beyond an ordinary container, and asks for the user's consent. Keys that schism never
 * grants, such as `privileged` and `devices`, are in `keys.ts`.
 */
import { readdirSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { quote } from 'shlex'
import { messageOf } from '../errors.ts'
import type { NodeSpec } from '../plugin/container.ts'
import type { Path } from './document.ts'
import { findTakenAddresses, readHostAddresses } from './host-addresses.ts'
import { listSubnets } from './networks.ts'
import type { ComposeFile } from './read.ts'

/** Comes from the command line or the configuration, never from the compose file. */
export interface Consent {
  readonly allowCapabilities?: readonly string[]
  readonly allowMounts?: readonly string[]
}

interface Right {
  readonly path: Path
  readonly danger: string
  /** The arguments that allow it. */
  readonly option: string
}

/** Every container has these. Files add them again after `cap_drop: [ALL]`. */
const DEFAULT_CAPABILITIES =
  `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW
  SETFCAP SETGID SETPCAP SETUID SYS_CHROOT`.split(/\s+/)

/** @param specs by service @throws UsageError with the first right that lacks consent, and the options for all of them */
export const requireConsent = (
  file: ComposeFile,
  specs: ReadonlyMap<string, NodeSpec>,
  consent: Consent,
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
  throw file.wrong(first.path, `${first.danger}; if you trust these containers, add ${options}`)
}

/** As the Docker engine reads it. */
const normalize = (capability: string): string => capability.toUpperCase().replace(/^CAP_/, '')

const listCapabilities = (
  specs: ReadonlyMap<string, NodeSpec>,
  { allowCapabilities = [] }: Consent,
): readonly Right[] => {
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

/** These limits let a process starve those of the host, as the capability SYS_NICE does. */
const listPriorities = (
  specs: ReadonlyMap<string, NodeSpec>,
  { allowCapabilities = [] }: Consent,
): readonly Right[] => {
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

/** The consent names the subnet. NET_ADMIN does not imply it, because that reaches only the container's own network. */
const listRoutes = (
  file: ComposeFile,
  services: readonly string[],
  { allowCapabilities = [] }: Consent,
): readonly Right[] =>
  listSubnets(file, services).flatMap(({ network, subnet }) => {
    const right = `route:${subnet}`
    const reason = findTakenAddresses(subnet, readHostAddresses())
    if (reason === undefined || allowCapabilities.includes(right)) return []
    const danger = `subnet ${subnet} ${reason}, so the containers would get what the host sends to these addresses`
    return [{ path: ['networks', network], danger, option: `--allow-capability ${quote(right)}` }]
  })

/** Only read-only mounts, configs and secrets are bound. The others are copies, which have no sockets. */
const listMounts = (
  file: ComposeFile,
  specs: ReadonlyMap<string, NodeSpec>,
  { allowMounts = [] }: Consent,
): readonly Right[] => {
  const allowed = allowMounts.map(findRealPath)
  const projects = [process.cwd(), dirname(file.file)].map(findRealPath)
  const services = new Map(
    [...specs].flatMap(([service, { settings }]) =>
      (settings?.binds ?? []).map(({ from }) => [from, service] as const),
    ),
  )
  return [...services].flatMap(([from, service]) => {
    const real = findRealPath(from)
    const danger = allowed.includes(real) ? undefined : findDanger(real, projects)
    if (danger === undefined) return []
    return [{ path: ['services', service], danger, option: `--allow-mount ${quote(from)}` }]
  })
}

const findRealPath = (path: string): string => {
  try {
    // Node's own version resolves `..` in the target of a link as text, unlike the kernel.
    return realpathSync.native(path)
  } catch {
    return resolve(path)
  }
}

/** A search of a larger folder would take too long. */
const MAX_ENTRIES = 200_000

/** Why a mount may let a container talk to programs of the host. Sockets and pipes work in a read-only mount, too. */
const findDanger = (source: string, projects: readonly string[]): string | undefined => {
  const describe = (path: string) => `it mounts ${path}, a socket, pipe or device of the host`
  try {
    const stats = statSync(source)
    if (!stats.isDirectory()) return stats.isFile() ? undefined : describe(source)
    // In a folder such as /run or /tmp, a socket can appear at any time.
    if (!projects.some((project) => `${source}${sep}`.startsWith(`${project}${sep}`)))
      return `it mounts ${source}, a folder outside the project that may hold sockets of the host`
    const folders = [source]
    let count = 0
    for (const folder of folders)
      for (const entry of readdirSync(folder, { withFileTypes: true })) {
        if (++count > MAX_ENTRIES)
          return `it mounts ${source}, which is too large to search for sockets`
        if (entry.isDirectory()) folders.push(join(folder, entry.name))
        // A link leads to a path in the container.
        else if (!entry.isFile() && !entry.isSymbolicLink())
          return describe(join(folder, entry.name))
      }
    return undefined
  } catch (error) {
    return `it mounts ${source}, which cannot be searched for sockets: ${messageOf(error)}`
  }
}
