/**
 * Merges compose files into one project, as `docker compose -f FILE -f FILE` does. Interpolates variables, resolves
 * `extends` and `include`, and makes relative paths absolute. Later files override earlier ones.
 */

import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { z } from 'zod'
import { isRecord } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { findBestIssue } from '../../run/schedule/check.ts'
import { ComposeDocument, type YamlPath } from './document.ts'
import { type ComposeEnvironment, readProjectFile } from './environment.ts'
import { mergeYamlMaps, normalizeService, type YamlMap } from './merge.ts'
import { withAbsoluteFile, withAbsolutePaths } from './paths.ts'

const named = (what: string) =>
  z
    .record(
      z.string(),
      z.record(z.string(), z.unknown(), {
        error: `expected a map of settings, because this key names one of the ${what}; check the indentation`,
      }),
      {
        error: `expected a map from names to ${what}`,
      },
    )
    .nullish()
    .transform((found): Readonly<Record<string, YamlMap>> => found ?? {})
const emptyOrNamed = (what: string) =>
  z.preprocess(
    (found) =>
      isRecord(found) ? Object.fromEntries(Object.entries(found).map(([name, one]) => [name, one ?? {}])) : found,
    named(what),
  )
const paths = z
  .union([z.string().transform((path) => [path]), z.array(z.string()).min(1)])
  .transform((found): readonly string[] => found)

const schema = z.looseObject({
  include: z
    .array(
      z.union([
        paths.transform((path) => ({ path, project_directory: undefined, env_file: undefined })),
        z.object({
          path: paths,
          project_directory: z.string().optional(),
          env_file: paths.optional(),
        }),
      ]),
      { error: 'expected a list of files' },
    )
    .nullish(),
  services: named('services'),
  networks: emptyOrNamed('networks'),
  volumes: emptyOrNamed('volumes'),
  configs: emptyOrNamed('configs'),
  secrets: emptyOrNamed('secrets'),
})

const sections = ['services', 'networks', 'volumes', 'configs', 'secrets'] as const
export type ProjectSections = Readonly<Record<(typeof sections)[number], Readonly<Record<string, YamlMap>>>>

const emptySections: ProjectSections = {
  services: {},
  networks: {},
  volumes: {},
  configs: {},
  secrets: {},
}

interface LoadContext {
  readonly environment: ComposeEnvironment
  /** Relative paths are resolved against this folder. */
  readonly folder: string
  /** Collects every parsed file, so that error messages can give a position. */
  readonly documents: ComposeDocument[]
  /** Called for each unset variable. */
  readonly unset: (name: string) => void
  /** The chain of files that include this one, used to detect cycles. */
  readonly within: readonly string[]
}

/** Reads and merges compose files. @throws UsageError that names the file, line and column */
export const loadProject = (files: readonly string[], context: LoadContext): ProjectSections =>
  files.reduce((before, file) => mergeFile(file, before, context), emptySections)

/** Returns the project's `name` from the last file that sets it. */
export const findProjectName = (files: readonly string[], environment: ComposeEnvironment): string | undefined =>
  files
    .map((file) => {
      const document = new ComposeDocument(file, readProjectFile(file, 'required')!)
      const filled = document.interpolated({
        value: (name) => environment.value(name),
        unset: () => {},
      })
      return isRecord(filled) && typeof filled.name === 'string' ? filled.name : undefined
    })
    .findLast((name) => name !== undefined)

const mergeFile = (file: string, before: ProjectSections, context: LoadContext): ProjectSections => {
  const { document, found, own } = read(file, context)
  const services = Object.fromEntries(
    Object.keys(own.services).map((name) => [
      name,
      extendService(name, { services: own.services, file, document, context }, []),
    ]),
  )
  const included = (found.include ?? []).reduce((known, { path, ...more }) => {
    const all = path.map((one) => resolve(context.folder, one))
    const again = path.find((one) => context.within.includes(resolve(context.folder, one)))
    if (again !== undefined) throw document.errorAt(['include'], `${again} includes itself`)
    const folder = resolve(context.folder, more.project_directory ?? dirname(all[0]!))
    const files = more.env_file?.map((one) => resolve(context.folder, one))
    const environment = context.environment.with(
      files ?? [resolve(folder, '.env')],
      files === undefined ? 'optional' : 'required',
    )
    const within = [...context.within, resolve(file)]
    return mergeSections(known, loadProject(all, { ...context, environment, folder, within }))
  }, emptySections)
  const cleared = document.cleared.reduce(withoutPath, before)
  return mergeSections(cleared, mergeSections(included, { ...own, services }))
}

const read = (file: string, context: LoadContext) => {
  const document = new ComposeDocument(file, readProjectFile(file, 'required')!)
  context.documents.push(document)
  const { environment, folder, unset } = context
  const result = schema.safeParse(
    document.interpolated({ value: (name) => environment.value(name), unset }) ?? undefined,
  )
  if (!result.success) {
    const { path, message } = findBestIssue(result.error.issues)
    throw document.errorAt(path, message)
  }
  const found = result.data
  const each = (some: Readonly<Record<string, YamlMap>>, change: (one: YamlMap) => YamlMap) =>
    Object.fromEntries(Object.entries(some).map(([name, one]) => [name, change(one)]))
  const own: ProjectSections = {
    services: each(found.services, (one) => withAbsolutePaths(normalizeService(one), folder)),
    networks: found.networks,
    volumes: found.volumes,
    configs: each(found.configs, (one) => withAbsoluteFile(one, folder)),
    secrets: each(found.secrets, (one) => withAbsoluteFile(one, folder)),
  }
  return { document, found, own }
}

interface ExtendsContext {
  readonly services: Readonly<Record<string, YamlMap>>
  readonly file: string
  readonly document: ComposeDocument
  readonly context: LoadContext
}

/** The maximum length of a chain of `extends`. The limit prevents a stack overflow. */
const MAX_EXTENDS = 100

const describeType = (value: unknown): string => {
  if (value === undefined || value === null) return 'nothing'
  if (typeof value !== 'object') return `the ${typeof value === 'boolean' ? 'value' : 'number'} ${value}`
  return Array.isArray(value) ? 'a list' : 'a map'
}

/** Resolves `extends`: merges a service over its base service. */
const extendService = (name: string, place: ExtendsContext, chain: readonly string[]): YamlMap => {
  const { extends: base, ...own } = place.services[name]!
  if (base === undefined || base === null) return own
  const refuse = (message: string) => place.document.errorAt(['services', name, 'extends'], message)
  const { service: from, file } = isRecord(base) ? base : { service: base, file: undefined }
  if (typeof from !== 'string') throw refuse(`expected the name of a service, found ${describeType(from)}`)
  if (file !== undefined && file !== null && typeof file !== 'string')
    throw refuse(`expected the path of a file, found ${describeType(file)}`)
  const there = typeof file === 'string' ? readServicesFrom(file, place, refuse) : place
  if (!Object.hasOwn(there.services, from))
    throw refuse(`unknown service ${JSON.stringify(from)}${formatDidYouMean(from, Object.keys(there.services))}`)
  const step = `${resolve(there.file)} ${from}`
  if (chain.includes(step)) throw refuse(`${from} extends itself`)
  if (chain.length === MAX_EXTENDS) throw refuse(`expected a chain of at most ${MAX_EXTENDS} services`)
  const below = extendService(from, there, [...chain, step])
  const cleared = place.document.cleared.reduce(withoutPath, {
    ...emptySections,
    services: { [name]: below },
  })
  return mergeYamlMaps(getOwnValue(cleared.services, name) ?? {}, own)
}

/** Reads the services of another file, resolving its relative paths against its own folder. */
const readServicesFrom = (
  file: string,
  { context }: ExtendsContext,
  refuse: (message: string) => Error,
): ExtendsContext => {
  const path = resolve(context.folder, file)
  if (!existsSync(path)) throw refuse(`no file at ${path}`)
  const there = { ...context, folder: dirname(path) }
  const { document, own } = read(path, there)
  return { services: own.services, file: path, document, context: there }
}

/** Merges two projects; `later` overrides `before`. */
const mergeSections = (before: ProjectSections, later: ProjectSections): ProjectSections =>
  Object.fromEntries(
    sections.map((section) => {
      const both: Record<string, YamlMap> = { ...before[section] }
      for (const [name, one] of Object.entries(later[section])) {
        const earlier = getOwnValue(both, name)
        both[name] = earlier === undefined ? one : mergeYamlMaps(earlier, one)
      }
      return [section, both]
    }),
  ) as unknown as ProjectSections

/** Returns a copy without the value at the given path. */
const withoutPath = <T extends object>(from: T, [key, ...rest]: YamlPath): T => {
  const { [String(key)]: there, ...others } = from as YamlMap
  if (!Object.hasOwn(from, String(key))) return from
  return (
    rest.length > 0 && typeof there === 'object' && there !== null
      ? { ...from, [String(key)]: withoutPath(there, rest) }
      : others
  ) as T
}
