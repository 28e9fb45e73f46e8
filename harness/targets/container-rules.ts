/**
 * The rules for the names, paths and texts of a container. Docker enforces most of them itself, but virtual time has no
 * engine. So schism applies them to every system of a user, whatever file describes it and whatever backend runs it.
 */
import { posix } from 'node:path'
import { UsageError } from '../base/errors.ts'
import { CLIENTS } from '../plugin/capabilities/traffic.ts'
import type { NodeSpec } from '../plugin/container.ts'
import type { Member } from '../plugin/members.ts'
import type { System } from '../plugin/system.ts'

/** Leaves room for a suffix within the 255 bytes of a file name. */
const MAX_NAME_LENGTH = 200

/**
 * Says why a text cannot be the name of a node or a volume, or returns undefined. A valid name is also a safe file
 * name.
 */
export const whyNameInvalid = (name: string): string | undefined => {
  if (name.length > MAX_NAME_LENGTH)
    return `found a name of ${name.length} characters, expected at most ${MAX_NAME_LENGTH}`
  return /^\w[\w.-]*$/.test(name)
    ? undefined
    : `found the name ${JSON.stringify(name)}, expected only letters, digits, "_", "." and "-", and no "." or "-" at the start`
}

/** Says why a text cannot name an image. A reference becomes part of a URL of the engine's API. */
export const whyImageInvalid = (reference: string): string | undefined =>
  /^\/|(^|\/)\.\.?(\/|$)|[\p{Cc}?#%\\]/u.test(reference)
    ? `found ${JSON.stringify(reference)}, expected an image such as postgres:17`
    : undefined

export interface SpecProblem {
  /** The key of a compose file that holds the wrong value. */
  readonly key: string
  readonly message: string
}

type Rule = (value: string) => string | undefined

const whyPathInvalid: Rule = (path) =>
  posix.isAbsolute(path) ? undefined : `found ${JSON.stringify(path)}, expected an absolute path`

const whyMountPointInvalid: Rule = (path) =>
  whyPathInvalid(path) ?? (posix.resolve(path) === '/' ? 'cannot mount anything over the root folder' : undefined)

/** A space or a line break would add entries to /etc/hosts. */
const whyHostInvalid: Rule = (host) =>
  /[\s\p{Cc}]/u.test(host) ? `found ${JSON.stringify(host)}, expected a host name` : undefined

/** The kernel ends a string at its first zero byte, so the rest would become another argument or variable. */
const whyTextInvalid: Rule = (text) => (text.includes('\0') ? 'found a zero byte, expected text' : undefined)

/** Returns the first value of a container's specification that breaks a rule. */
export const findSpecProblem = (spec: NodeSpec): SpecProblem | undefined => {
  const { argv, env = {}, user, dataFolder, files = {}, settings = {} } = spec
  const { volumes = [], binds = [], copies = [], texts = [], memoryFolders = {} } = settings
  const mountPoints = [dataFolder, ...[...volumes, ...binds, ...copies].map(({ to }) => to)]
  const checks: readonly (readonly [string, Rule, readonly (string | undefined)[]])[] = [
    ['volumes', whyNameInvalid, volumes.map(({ name }) => name)],
    ['volumes', whyMountPointInvalid, mountPoints],
    ['tmpfs', whyMountPointInvalid, Object.keys(memoryFolders)],
    ['configs', whyPathInvalid, [...Object.keys(files), ...texts.map(({ to }) => to)]],
    ['working_dir', whyPathInvalid, [settings.workingFolder || undefined]],
    ['hostname', whyHostInvalid, [settings.hostname, settings.domain]],
    ['networks', whyHostInvalid, settings.aliases ?? []],
    ['extra_hosts', whyHostInvalid, settings.hosts ?? []],
    ['command', whyTextInvalid, argv],
    ['healthcheck', whyTextInvalid, settings.health ?? []],
    ['environment', whyTextInvalid, Object.entries(env).flat()],
    ['user', whyTextInvalid, [user]],
  ]
  for (const [key, rule, values] of checks)
    for (const value of values) {
      const message = typeof value === 'string' ? (whyTextInvalid(value) ?? rule(value)) : undefined
      if (message !== undefined) return { key, message }
    }
  return undefined
}

/** Two nodes with one name would share their log and their faults. */
const findMemberProblem = (members: readonly Member[]): string | undefined => {
  const taken = new Set<string>()
  for (const { name } of members) {
    if (name === CLIENTS) return `a node cannot be named ${CLIENTS}, which stands for schism's clients`
    if (taken.has(name)) return `two nodes are named ${name}; expected distinct names`
    taken.add(name)
  }
  return members.map(({ name }) => whyNameInvalid(String(name))).find(Boolean)
}

/**
 * Returns a system whose `members` and `spec` throw a UsageError if their result breaks a rule. No backend sees such a
 * result.
 * @param label names the system in errors
 */
export const withContainerRules = (label: string, system: System): System => ({
  ...system,
  members: (nodes) => {
    const members = system.members(nodes)
    const problem = findMemberProblem([...members, ...(system.helpers ?? [])])
    if (problem !== undefined) throw new UsageError(`${label}: ${problem}`)
    return members
  },
  spec: (node, peers, options) => {
    const spec = system.spec(node, peers, options)
    const problem = findSpecProblem(spec)
    if (problem !== undefined) throw new UsageError(`${label}: ${node.name}: ${problem.key}: ${problem.message}`)
    return spec
  },
})
