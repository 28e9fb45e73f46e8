/**
 * Rewrites the short forms in a service to the long ones, and removes the entries of lists that later entries replace.
 * docker compose does this after each file. Malformed values stay as they are, so that the schema reports them.
 */
import { isAbsolute, posix } from 'node:path'
import { isRecord } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { splitAtColons } from '../../../results/platform.ts'

type Change = (value: unknown) => unknown

const isTextList = (value: unknown): value is readonly string[] =>
  Array.isArray(value) && value.every((item) => typeof item === 'string')

/** Converts a list of `NAME=value` entries to a map. */
export const parseAssignments = (list: readonly string[]): Readonly<Record<string, string | null>> =>
  Object.fromEntries(
    list.map((entry) => {
      const at = entry.indexOf('=')
      return at < 0 ? [entry, null] : [entry.slice(0, at), entry.slice(at + 1)]
    }),
  )

export const mapValues = <T, U>(
  map: Readonly<Record<string, T>>,
  change: (value: T, key: string) => U,
): Record<string, U> => Object.fromEntries(Object.entries(map).map(([key, value]) => [key, change(value, key)]))

/** Changes the listed fields of a map. */
export const changeFields =
  (changes: Readonly<Record<string, Change>>): Change =>
  (map) =>
    isRecord(map) ? mapValues(map, (value, key) => getOwnValue(changes, key)?.(value) ?? value) : map

/** Changes each item of a list, or each value of a map. */
export const changeEach =
  (change: Change): Change =>
  (all) => {
    if (Array.isArray(all)) return all.map((item) => change(item))
    return isRecord(all) ? mapValues(all, (item) => change(item)) : all
  }

export const expandBuild: Change = (build) => (typeof build === 'string' ? { context: build } : build)

export const expandNames: Change = (names) =>
  isTextList(names) ? Object.fromEntries(names.map((name) => [name, null])) : names

export const expandDependencies: Change = (value) => {
  if (isTextList(value))
    return Object.fromEntries(value.map((name) => [name, { condition: 'service_started', required: true }]))
  return changeEach((one) => (isRecord(one) ? { required: true, ...one } : one))(value)
}

/** Removes `.`, `..` and needless slashes from a path in a container. */
export const cleanPath = (path: string): string => posix.normalize(path).replace(/(?<=.)\/$/, '')

/**
 * docker compose gives a short form empty options. So a later file that has the same mount in its long form does not
 * repeat it, and that mount comes last.
 */
const expandMount: Change = (mount) => {
  if (typeof mount !== 'string') return mount
  const parts = splitAtColons(mount)
  if (parts.length > 3 || parts.includes('')) return mount
  const [source = '', target, modes = ''] = parts
  if (target === undefined) return { type: 'volume', target: cleanPath(source), volume: null }
  const options = modes.split(',')
  return {
    type: /^[./~]/.test(source) || isAbsolute(source) ? 'bind' : 'volume',
    source,
    target: cleanPath(target),
    read_only: options.lastIndexOf('ro') > options.lastIndexOf('rw'),
    volume: options.includes('nocopy') ? { nocopy: true } : null,
  }
}

const expandTo =
  (key: string): Change =>
  (value) =>
    typeof value === 'string' ? { [key]: value } : value

/** Expands the items of a list. An item replaces an earlier one with the same key, and takes its place. */
const keepLast =
  (keyOf: Change, expand: Change = (item) => item): Change =>
  (list) =>
    Array.isArray(list)
      ? [...new Map(list.map((item) => expand(item)).map((item) => [keyOf(item), item])).values()]
      : list

const keepLastByName = keepLast((item) => (typeof item === 'string' ? item.split('=', 1)[0] : item))

const keepLastGrant = (folder: string): Change =>
  keepLast((item) => (isRecord(item) ? (item.target ?? `${folder}/${item.source}`) : item), expandTo('source'))

const keepLastFile = keepLast((item) => (isRecord(item) ? item.path : item), expandTo('path'))

const findTarget: Change = (mount) => {
  if (typeof mount !== 'string') return isRecord(mount) ? mount.target : mount
  const [first, second = first] = splitAtColons(mount)
  return second
}

const changeBuild = changeFields({
  args: keepLastByName,
  additional_contexts: (value) => (isTextList(value) ? parseAssignments(value) : value),
})

const changeService = changeFields({
  build: (build) => changeBuild(expandBuild(build)),
  cap_add: keepLastByName,
  cap_drop: keepLastByName,
  configs: keepLastGrant(''),
  depends_on: expandDependencies,
  env_file: (files) => keepLastFile(typeof files === 'string' ? [files] : files),
  environment: keepLastByName,
  networks: expandNames,
  secrets: keepLastGrant('/run/secrets'),
  sysctls: keepLastByName,
  tmpfs: keepLastByName,
  // Targets are compared as they are written, and again once they are clean.
  volumes: (mounts) => keepLast(findTarget, expandMount)(keepLast(findTarget)(mounts)),
})

export const toLongForms = <Service extends object>(service: Service): Service => changeService(service) as Service
