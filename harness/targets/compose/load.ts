/**
 * Merges compose files into one project, as `docker compose -f FILE -f FILE` does. Interpolates variables, resolves
 * `extends` and `include`, and makes relative paths absolute. Later files override earlier ones.
 */

import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { z } from 'zod'
import { fieldsOf, isRecord } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { findBestIssue } from '../../run/schedule/check.ts'
import { ComposeDocument, type YamlPath } from './document.ts'
import { type ComposeEnvironment, readProjectFile } from './environment.ts'
import { changeFields, mapValues, toLongForms } from './long-forms.ts'
import { mergeYamlMaps, type YamlMap } from './merge.ts'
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
  name: z.string().optional(),
  version: z.unknown().optional(),
  models: z.unknown().optional(),
  include: z
    .array(
      z.union([
        paths.transform((path) => ({ path, project_directory: undefined, env_file: undefined })),
        z.strictObject({
          path: paths,
          project_directory: z.string().optional(),
          env_file: paths.optional(),
        }),
      ]),
      { error: 'expected a list of files' },
    )
    .nullish(),
  services: emptyOrNamed('services'),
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
export const loadProject = (files: readonly string[], context: LoadContext): ProjectSections => {
  const merged = files.reduce((before, file) => mergeFile(file, before, context), emptySections)
  // Only now is it certain that no file names a context.
  const withContext = changeFields({ build: (build) => (isRecord(build) ? { context: '.', ...build } : build) })
  return {
    ...merged,
    services: mapValues(merged.services, (one) => withAbsolutePaths(withContext(one) as YamlMap, context.folder)),
    configs: mapValues(merged.configs, (one) => withAbsoluteFile(one, context.folder)),
    secrets: mapValues(merged.secrets, (one) => withAbsoluteFile(one, context.folder)),
  }
}

const parseFile = (file: string): readonly ComposeDocument[] =>
  ComposeDocument.parse(file, readProjectFile(file, 'required')!)

/** Returns the project's `name` from the last file that sets it. */
export const findProjectName = (files: readonly string[], environment: ComposeEnvironment): string | undefined =>
  files
    .flatMap(parseFile)
    .map((document) => document.interpolated({ value: (name) => environment.value(name), unset: () => {} }, 'name'))
    .findLast((name) => typeof name === 'string')

const mergeFile = (file: string, earlier: ProjectSections, context: LoadContext): ProjectSections =>
  read(file, context).reduce((before, { document, include, own }) => {
    const all = (include ?? []).reduce(
      (known, entry) => mergeSections(clear(loadIncluded(entry, file, document, context), document, known), known),
      own,
    )
    const place = { services: all.services, file, document, context }
    const services = mapValues(all.services, (_, name) => extendService(name, place, []))
    return withLongForms(mergeSections(clear(before, document), { ...all, services }))
  }, earlier)

const withLongForms = (project: ProjectSections): ProjectSections => ({
  ...project,
  services: mapValues(project.services, toLongForms),
})

type Include = NonNullable<z.infer<typeof schema>['include']>[number]

const loadIncluded = (
  entry: Include,
  file: string,
  document: ComposeDocument,
  context: LoadContext,
): ProjectSections => {
  const all = entry.path.map((one) => resolve(context.folder, one))
  const again = entry.path.find((one) => context.within.includes(resolve(context.folder, one)))
  if (again !== undefined) throw document.errorAt(['include'], `${again} includes itself`)
  const folder = resolve(context.folder, entry.project_directory ?? dirname(all[0]!))
  const files = entry.env_file?.map((one) => resolve(context.folder, one))
  const values = files ? context.environment.read(files, 'required') : context.environment.readDefault(folder)
  const environment = context.environment.withValues(values)
  const project = loadProject(all, { ...context, environment, folder, within: [...context.within, resolve(file)] })
  // The including project does not see these variables later.
  const lookUp = (name: unknown): string | undefined =>
    typeof name === 'string' && Object.hasOwn(values, name) ? environment.value(name) : undefined
  const fillList = (list: unknown): unknown =>
    Array.isArray(list) ? list.map((one) => (lookUp(one) === undefined ? one : `${one}=${lookUp(one)}`)) : list
  const fillSource = (source: YamlMap): YamlMap =>
    lookUp(source.environment) === undefined ? source : { content: lookUp(source.environment) }
  return {
    ...project,
    services: mapValues(project.services, (one) => changeFields({ environment: fillList })(one) as YamlMap),
    configs: mapValues(project.configs, fillSource),
    secrets: mapValues(project.secrets, fillSource),
  }
}

const read = (file: string, { documents, environment, unset }: LoadContext) =>
  parseFile(file).map((document) => {
    documents.push(document)
    const result = schema.safeParse(document.interpolated({ value: (name) => environment.value(name), unset }))
    if (!result.success) {
      const { path, message } = findBestIssue(result.error.issues)
      throw document.errorAt(path, message)
    }
    const known = Object.keys(schema.shape)
    const unknown = Object.keys(result.data).find((key) => !known.includes(key) && !key.startsWith('x-'))
    if (unknown !== undefined) throw document.errorAt([unknown], `unknown key${formatDidYouMean(unknown, known)}`)
    const { include, services, networks, volumes, configs, secrets } = result.data
    const own: ProjectSections = { services, networks, volumes, configs, secrets }
    return { document, include, own }
  })

/**
 * Removes the values that a document has tagged `!reset` or `!override`.
 * @param among if given, only the services and other entries that it has too are changed
 */
const clear = (project: ProjectSections, { cleared }: ComposeDocument, among?: ProjectSections): ProjectSections => ({
  ...emptySections,
  ...cleared
    .filter(([section, name]) => !among || Object.hasOwn(fieldsOf(fieldsOf(among)[String(section)]), name!))
    .reduce(withoutPath, project),
})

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
  const { services } = clear({ ...emptySections, services: { [name]: below } }, place.document)
  return mergeYamlMaps(getOwnValue(services, name) ?? {}, own)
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
  const documents = read(path, there)
  if (documents.length === 0) throw refuse(`${path} is empty`)
  const { services } = documents.reduce(
    (before, { document, own }) => withLongForms(mergeSections(clear(before, document), own)),
    emptySections,
  )
  return {
    services: mapValues(services, (one) => withAbsolutePaths(one, there.folder)),
    file: path,
    document: documents.at(-1)!.document,
    context: there,
  }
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
  if (rest.length === 0) return others as T
  return isRecord(there) ? { ...from, [String(key)]: withoutPath(there, rest) } : from
}
