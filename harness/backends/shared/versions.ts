/**
 * Resolves the version and image of each node. Users write `3.5.16` for all nodes, or `n1=3.4.23,n2=3.5.30` per node.
 */

import { UsageError } from '../../base/errors.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type { Image } from '../../plugin/container.ts'
import type { Member } from '../../plugin/members.ts'
import type { System } from '../../plugin/system.ts'

/** Parses `VALUE`, `NODE=VALUE`, or a comma-separated mix of both. @throws UsageError for an unknown node */
export const parsePerNode = (text: string, members: readonly Member[]): ((name: string) => string | undefined) => {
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
export const listSystemVersions = ({ version, versions = {} }: System): readonly string[] =>
  [...new Set([version, ...Object.keys(versions)])].toSorted(compareVersions)

let collator: Intl.Collator | undefined

export const compareVersions = (a: string, b: string): number => {
  collator ??= new Intl.Collator('en', { numeric: true })
  return collator.compare(a, b)
}

/** The version that a run records for a user-supplied image. Such a node is configured like the default version. */
export const UNKNOWN_VERSION = 'custom-image'

/** Resolves a prefix to the newest matching version, such as `3.5` to `3.5.30`. @throws UsageError if none matches */
export const findVersion = (system: System, asked: string): string => {
  if (asked === UNKNOWN_VERSION) return system.version
  const all = listSystemVersions(system)
  const hasPrefix = (one: string) => one.startsWith(`${asked}.`) || one.startsWith(`${asked}+`)
  const found = all.includes(asked) ? asked : all.findLast(hasPrefix)
  if (found !== undefined) return found
  throw new UsageError(`--version ${asked}: unknown${formatDidYouMean(asked, all)}`)
}

/** Resolves the user's `--version` to a version for each node. @throws UsageError for an unknown version or node */
export const readVersions = (
  system: System,
  members: readonly Member[],
  asked: string | undefined,
): ((name: string) => string) => {
  if (asked === undefined || asked === system.version) return () => system.version
  const read = parsePerNode(asked, members)
  const versions = new Map(
    members.map(({ name }) => {
      const text = read(name)
      return [name, text === undefined ? system.version : findVersion(system, text)]
    }),
  )
  // Spare nodes are not in `members`. They get the version of the first node.
  return (name) => versions.get(name) ?? [...versions.values()][0]!
}

/** Formats versions in the syntax of `--version`: a single one if all nodes agree, otherwise one per node. */
export const formatVersions = (members: readonly Member[], versionOf: (name: string) => string): string => {
  const all = new Set(members.map(({ name }) => versionOf(name)))
  return all.size === 1 ? [...all][0]! : members.map(({ name }) => `${name}=${versionOf(name)}`).join(',')
}

/**
 * Chooses a member's image. In order of priority: the system's `imageOf`, the user's image, the version's image.
 * @param reference the user's image
 */
export const chooseImage = (system: System, member: Member, version: string, reference: string | undefined): Image => {
  const own = system.imageOf?.(member)
  if (own !== undefined) return own
  if (reference !== undefined) return { reference }
  return system.versions?.[version] ?? system.image
}
