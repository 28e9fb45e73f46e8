/** Which version of a system each node runs, and which image: `3.5.16`, or for single nodes `n1=3.4.23,n2=3.5.30`. */

import { UsageError } from '../errors.ts'
import type { Image } from '../plugin/container.ts'
import type { Member } from '../plugin/members.ts'
import type { System } from '../plugin/system.ts'
import { suggestion } from '../suggestion.ts'

/** Reads a value for all nodes, or values by the names of nodes. @throws UsageError for an unknown node */
export const readByNode = (
  text: string,
  members: readonly Member[],
): ((name: string) => string | undefined) => {
  const parts = text.split(',').map((part) => {
    const [, name, value] = /^([^=]+)=(.*)$/.exec(part) ?? [undefined, undefined, part]
    return { name, value: value! }
  })
  const names = members.map(({ name }) => name)
  for (const { name, value } of parts) {
    if (name !== undefined && !names.includes(name))
      throw new UsageError(`${text}: no node is called ${name}; nodes: ${names.join(', ')}`)
    if (value === '' || parts.filter((one) => one.name === name).length > 1)
      throw new UsageError(`${text}: expected one value for ${name ?? 'all nodes, or NODE=VALUE'}`)
  }
  return (name) => (parts.find((one) => one.name === name) ?? parts.find((one) => !one.name))?.value
}

/** All versions of a system, oldest first. */
export const versionsOf = ({ version, versions = {} }: System): readonly string[] =>
  [...new Set([version, ...Object.keys(versions)])].toSorted(compareVersions)

export const compareVersions = (a: string, b: string): number =>
  a.localeCompare(b, 'en', { numeric: true })

/** What a run records as the version of the user's own image. Such a node is configured like the usual version. */
export const UNKNOWN_VERSION = 'custom-image'

/** The newest version that is meant: `3.5` stands for `3.5.30`. @throws UsageError if there is none */
export const findVersion = (system: System, asked: string): string => {
  if (asked === UNKNOWN_VERSION) return system.version
  const all = versionsOf(system)
  const isMeant = (one: string) => one.startsWith(`${asked}.`) || one.startsWith(`${asked}+`)
  const found = all.includes(asked) ? asked : all.findLast(isMeant)
  if (found !== undefined) return found
  throw new UsageError(`--version ${asked}: unknown${suggestion(asked, all)}`)
}

/** The version of each node; `asked` as the user wrote it. @throws UsageError for an unknown version or node */
export const readVersions = (
  system: System,
  members: readonly Member[],
  asked: string | undefined,
): ((name: string) => string) => {
  if (asked === undefined || asked === system.version) return () => system.version
  const read = readByNode(asked, members)
  const versions = new Map(
    members.map(({ name }) => {
      const text = read(name)
      return [name, text === undefined ? system.version : findVersion(system, text)]
    }),
  )
  // Spare nodes come later, with the first version.
  return (name) => versions.get(name) ?? [...versions.values()][0]!
}

/** The versions as the user would write them: one for all nodes, or one for each. */
export const formatVersions = (
  members: readonly Member[],
  versionOf: (name: string) => string,
): string => {
  const all = new Set(members.map(({ name }) => versionOf(name)))
  return all.size === 1
    ? [...all][0]!
    : members.map(({ name }) => `${name}=${versionOf(name)}`).join(',')
}

/**
 * The image of a member: the system's own choice, the user's image, or that of a version.
 * @param reference the user's image
 */
export const imageFor = (
  system: System,
  member: Member,
  version: string,
  reference: string | undefined,
): Image => {
  const own = system.imageOf?.(member)
  if (own !== undefined) return own
  if (reference !== undefined) return { reference }
  return system.versions?.[version] ?? system.image
}
