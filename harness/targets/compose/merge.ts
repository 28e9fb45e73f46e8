/**
 * Merges one compose file over another, or a service over its `extends` base, as docker compose does: maps are merged
 * by key, lists are concatenated, and commands are replaced. Fields that may be a list or a map are converted to maps
 * first.
 */
import { isRecord } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { splitAtColons } from '../../../results/platform.ts'

export type YamlMap = Readonly<Record<string, unknown>>

type Scalar = string | number | bigint | boolean

/** Only scalars are normalized. Other values stay as they are, and the schema reports their position. */
const isScalarList = (value: unknown): value is readonly Scalar[] =>
  Array.isArray(value) && value.every((item) => typeof item !== 'object')

/** Converts a list of `NAME=value` entries to a map. */
export const parseAssignments = (list: readonly Scalar[]): Readonly<Record<string, string | null>> =>
  Object.fromEntries(
    list.map(String).map((entry) => {
      const at = entry.indexOf('=')
      return at < 0 ? [entry, null] : [entry.slice(0, at), entry.slice(at + 1)]
    }),
  )

const asAssignments = (value: unknown): unknown => (isScalarList(value) ? parseAssignments(value) : value)
const asList = (value: unknown): unknown => (typeof value === 'string' || typeof value === 'number' ? [value] : value)
const byName =
  (of: () => unknown) =>
  (value: unknown): unknown =>
    isScalarList(value) ? Object.fromEntries(value.map((name) => [String(name), of()])) : value

/** Converts each field that has several syntaxes to a single one. */
const normalize: Readonly<Record<string, (value: unknown) => unknown>> = {
  environment: asAssignments,
  labels: asAssignments,
  annotations: asAssignments,
  sysctls: asAssignments,
  env_file: (value) => (isRecord(value) ? [value] : asList(value)),
  tmpfs: asList,
  dns: asList,
  dns_search: asList,
  networks: byName(() => null),
  depends_on: byName(() => ({ condition: 'service_started' })),
  build: (value) => {
    const build = typeof value === 'string' ? { context: value } : value
    return isRecord(build) && 'args' in build ? { ...build, args: asAssignments(build.args) } : build
  },
}

export const normalizeService = (service: YamlMap): YamlMap =>
  Object.fromEntries(
    Object.entries(service).map(([key, value]) => [key, getOwnValue(normalize, key)?.(value) ?? value]),
  )

/** A later file replaces these fields instead of merging with them. */
const replacedFields = new Set(['command', 'entrypoint', 'healthcheck.test', 'ipam.config'])
/** In these maps, a key without a value overrides an earlier value instead of being skipped. */
const assignmentFields = new Set(['environment', 'labels', 'annotations', 'sysctls', 'build.args'])
/** In these lists, a later entry replaces an earlier entry that has the same path in the container. */
const listsByTarget = new Set(['volumes', 'configs', 'secrets', 'devices'])

/** Merges `later` over `before`. Services must be normalized. @param within the dotted path of the parent */
export const mergeYamlMaps = (before: YamlMap, later: YamlMap, within = ''): YamlMap => {
  const both: Record<string, unknown> = { ...before }
  for (const [key, value] of Object.entries(later)) {
    const [earlierValue, path] = [getOwnValue(both, key), `${within}${key}`]
    if (earlierValue === undefined || earlierValue === null || replacedFields.has(path)) both[key] = value
    // A key without a value changes nothing.
    else if (value === null) continue
    else if (Array.isArray(earlierValue) && Array.isArray(value))
      both[key] = listsByTarget.has(path) ? joinByTarget(earlierValue, value) : [...earlierValue, ...value]
    else if (isRecord(earlierValue) && isRecord(value))
      both[key] = assignmentFields.has(path)
        ? { ...earlierValue, ...value }
        : mergeYamlMaps(earlierValue, value, `${path}.`)
    else both[key] = value
  }
  return both
}

const joinByTarget = (before: readonly unknown[], later: readonly unknown[]): readonly unknown[] => [
  ...new Map([...before, ...later].map((entry) => [targetOf(entry), entry])).values(),
]

/** Returns the path at which a mount, a config or a secret appears in the container. */
const targetOf = (entry: unknown): unknown => {
  if (isRecord(entry)) return entry.target ?? entry.source
  if (typeof entry !== 'string') return entry
  const [first = '', second] = splitAtColons(entry)
  return second ?? first
}
