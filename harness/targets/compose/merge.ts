/**
 * Merges one compose file over another, or a service over its `extends` base, as docker compose does: maps are merged
 * by key, lists are concatenated, and commands are replaced.
 */
import { isDeepStrictEqual } from 'node:util'
import { isRecord } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { expandBuild, expandDependencies, expandNames } from './long-forms.ts'

export type YamlMap = Readonly<Record<string, unknown>>

type Merger = (before: unknown, later: unknown, path: string) => unknown

/** Converts a text or a map to a list. A malformed value stays as it is, so that the schema reports its position. */
const toList = (value: unknown): unknown => {
  if (typeof value === 'string') return [value]
  if (!isRecord(value) || Object.values(value).flat().some(isRecord)) return value ?? []
  return Object.entries(value).flatMap(([name, one]) =>
    one === null ? [name] : [one].flat().map((item) => `${name}=${item}`),
  )
}

const mergePlainly: Merger = (before, later, path) => {
  if (later === null) return before
  if (isRecord(before) && isRecord(later)) return mergeYamlMaps(before, later, `${path}.`)
  if (!Array.isArray(before) || !Array.isArray(later)) return later
  const both: unknown[] = [...before]
  for (const item of later) if (!both.some((other) => isDeepStrictEqual(other, item))) both.push(item)
  return both
}

const mergeAs =
  (convert: (value: unknown) => unknown): Merger =>
  (before, later, path) =>
    mergePlainly(convert(before), convert(later), path)

const replace: Merger = (_, later) => later

const mergeSubnets: Merger = (before, later) =>
  Array.isArray(before) && Array.isArray(later) && later.every(isRecord)
    ? later.map((one) => ({ ...before.find((other) => other?.subnet === one.subnet), ...one }))
    : later

const LISTS = `annotations build.additional_contexts build.args build.extra_hosts build.labels dns dns_opt dns_search
  env_file environment extra_hosts label_file labels sysctls tmpfs`.split(/\s+/)

const mergers: Readonly<Record<string, Merger>> = {
  ...Object.fromEntries(LISTS.map((path) => [path, mergeAs(toList)])),
  build: mergeAs(expandBuild),
  depends_on: mergeAs((value) => (Array.isArray(value) ? expandDependencies(value) : value)),
  networks: mergeAs(expandNames),
  command: replace,
  entrypoint: replace,
  'healthcheck.test': replace,
  'ipam.config': mergeSubnets,
}

/** Merges `later` over `before`. @param within the dotted path of the parent */
export const mergeYamlMaps = (before: YamlMap, later: YamlMap, within = ''): YamlMap => {
  const merged = Object.entries(later).map(([key, value]) => {
    const merge = getOwnValue(mergers, within + key) ?? mergePlainly
    return [key, Object.hasOwn(before, key) ? merge(before[key], value, within + key) : value]
  })
  return { ...before, ...Object.fromEntries(merged) }
}
