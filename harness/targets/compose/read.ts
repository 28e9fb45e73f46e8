/** A project made of one or more compose files, or of Kubernetes manifests. Each service is validated on first use. */

import { basename, dirname, resolve } from 'node:path'
import type { z } from 'zod'
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { UsageError } from '../../base/errors.ts'
import { addPasswordsIn, addPublicText, addSecretVariables } from '../../base/secrets.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { findBestIssue } from '../../run/schedule/check.ts'
import { whyNameInvalid } from '../container-rules.ts'
import { type Manifests, readManifests } from '../kubernetes/manifests.ts'
import { findInconsistency } from './consistency.ts'
import type { ComposeDocument, YamlPath } from './document.ts'
import { type EnvValues, readRawVariables, readVariables } from './dotenv.ts'
import { ComposeEnvironment } from './environment.ts'
import { findIgnoredKeys, type SectionName } from './keys.ts'
import { findProjectName, loadProject, type ProjectSections } from './load.ts'
import type { YamlMap } from './merge.ts'
import {
  type ComposeNetwork,
  type ComposeService,
  type ConfigSource,
  configSourceSchema,
  networkSchema,
  serviceSchema,
} from './schema.ts'

export interface ComposeOptions {
  /** The environment variables of schism. */
  readonly shell: Readonly<Record<string, string | undefined>>
  /** Env files to read instead of the `.env` beside the first compose file. */
  readonly envFiles?: readonly string[]
  /** The services that the user has declared to be jobs. */
  readonly jobs?: readonly string[]
}

export class ComposeProject {
  /** The path of the first compose file, as the user typed it. */
  readonly file: string
  /** The project's name: `COMPOSE_PROJECT_NAME`, else `name` in the files, else the folder's name. */
  readonly name: string
  readonly jobs: readonly string[]
  /** Present if the files are Kubernetes manifests. Each service is then a pod or an init container. */
  readonly manifests: Manifests | undefined
  /** Maps each remark for the user to the services that it concerns. Remarks are added as services are parsed. */
  /** What the remarks so far have named as not started, and as ignored. */
  readonly leftOut = { services: new Set<string>(), settings: new Set<string>() }
  private readonly servicesByRemark = new Map<string, Set<string>>()
  private readonly environment: ComposeEnvironment
  private readonly documents: ComposeDocument[] = []
  private readonly sections: ProjectSections
  private readonly read = new Map<string, ComposeService>()

  /** Later files override earlier files. @throws UsageError that names the file, line and column */
  constructor(files: readonly string[], { shell, envFiles = [], jobs = [] }: ComposeOptions) {
    this.file = files[0]!
    this.jobs = jobs
    const folder = dirname(resolve(this.file))
    this.manifests = readManifests(files, (line, about, ignored = []) => {
      this.remark(line, about)
      for (const setting of ignored) this.leftOut.settings.add(setting)
    })
    const outside = ComposeEnvironment.of(shell).withValues({ PWD: process.cwd() })
    const around = this.manifests
      ? outside.withValues(outside.read(envFiles, 'required'))
      : outside.forProject(folder, envFiles)
    const unset = new Set<string>()
    const given = around.value('COMPOSE_PROJECT_NAME')
    if (given && given !== normalizeName(given))
      throw new UsageError(
        `COMPOSE_PROJECT_NAME: found ${JSON.stringify(given)}, expected lowercase letters, digits, "_" and "-"`,
      )
    const written = given || findProjectName(this.manifests ? [] : files, around)
    this.name = normalizeName(written ?? '') || normalizeName(basename(folder)) || 'own'
    this.environment = around.withProjectName(this.name)
    this.sections =
      this.manifests?.sections ??
      loadProject(files, {
        environment: this.environment,
        folder,
        documents: this.documents,
        unset: (one) => unset.add(one),
        within: [],
      })
    addPublicText(`${folder} ${this.name}`)
    for (const [service, { image, container_name, hostname }] of Object.entries(this.sections.services))
      addPublicText([service, image, container_name, hostname].filter((one) => typeof one === 'string').join(' '))
    if (this.names.length === 0) throw this.errorAt(['services'], 'expected at least one service')
    const unknown = jobs.find((job) => !this.names.includes(job))
    if (unknown !== undefined)
      throw new UsageError(`jobs: ${this.file} has no service "${unknown}"${formatDidYouMean(unknown, this.names)}`)
    for (const one of unset) this.remark(`variable ${one} is not set, so it is replaced by an empty string`)
  }

  /** The names of all services, in file order. */
  get names(): readonly string[] {
    return Object.keys(this.sections.services)
  }

  /** The name by which users refer to a service: that of its workload if it is a pod. */
  groupOf(service: string): string {
    return this.manifests?.containers.get(service)?.group ?? service
  }

  /** The services that can get faults or clients. Jobs, init containers and sidecars cannot. */
  get selectable(): readonly string[] {
    return this.names.filter((name) => {
      const { isOneShot, schedule, joins } = this.manifests?.containers.get(name)?.settings ?? {}
      return !this.jobs.includes(name) && !(isOneShot || schedule || joins)
    })
  }

  /** The environment variables that the compose files used. The command that repeats the run must set them. */
  get variables(): EnvValues {
    return this.environment.used
  }

  /** Whether a service starts only on request. It is not validated for that, because it may never start. */
  hasProfile(name: string): boolean {
    const profiles =
      this.parsed(serviceSchema.shape.profiles, this.sections.services[name]!.profiles, [
        'services',
        name,
        'profiles',
      ]) ?? []
    if (profiles.length === 0) return false
    const active = this.environment.value('COMPOSE_PROFILES')?.split(',') ?? []
    return !active.some((one) => one.trim() === '*' || profiles.includes(one.trim()))
  }

  /** The service that builds an image and gives it this name. */
  findBuilder(image: string): string | undefined {
    const withTag = (name: unknown): string => (/:[^/]*$/.test(`${name}`) ? `${name}` : `${name}:latest`)
    return this.names.find((name) => {
      const { build, image: built } = this.sections.services[name]!
      const names = [built || this.joinName(name), fieldsOf(build).tags ?? []].flat()
      return Boolean(build) && names.some((one) => withTag(one) === withTag(image))
    })
  }

  /** The name that docker compose gives to a container or an image of this project. */
  joinName(...parts: readonly string[]): string {
    const isOld = /^(1|t|true|y)$/i.test(this.environment.value('COMPOSE_COMPATIBILITY')?.trim() ?? '')
    return [this.name, ...parts].join(isOld ? '_' : '-')
  }

  /** Returns the first volume that has the same `name` as this one. They are one volume. */
  identifyVolume(key: string): string {
    const nameOf = (one: string): unknown => getOwnValue(this.sections.volumes, one)?.name || `${this.name}_${one}`
    return Object.keys(this.sections.volumes).find((other) => nameOf(other) === nameOf(key)) ?? key
  }

  variable(name: string): string | undefined {
    return this.environment.value(name)
  }

  /** Returns a service's validated definition. @throws UsageError if the service is invalid */
  service(name: string): ComposeService {
    const known = this.read.get(name)
    if (known !== undefined) return known
    const wrongName = whyNameInvalid(name)
    if (wrongName !== undefined) throw this.errorAt(['services', name], wrongName)
    const raw = this.sections.services[name]!
    const service = withImpliedDependencies(this.parsed(serviceSchema, raw, ['services', name]), raw)
    this.checkKeys('service', raw, ['services', name], name)
    const problem = this.manifests ? undefined : findInconsistency(service, raw, this.sections)
    if (problem !== undefined) throw this.errorAt(['services', name, ...problem.path], problem.message)
    this.read.set(name, service)
    this.addSecretsOf(service)
    return service
  }

  listIgnoredKeys(service: string): readonly string[] {
    return findIgnoredKeys('service', this.sections.services[service]!).map(({ path }) => path.join('.'))
  }

  /** Returns a network's definition. It is empty if the file does not define the network. */
  network(name: string): ComposeNetwork {
    const raw = getOwnValue(this.sections.networks, name) ?? {}
    return this.parsed(networkSchema, raw, ['networks', name])
  }

  /** The source of a config or a secret; undefined if there is none of that name. */
  source(kind: 'configs' | 'secrets', name: string): ConfigSource | undefined {
    const raw = getOwnValue(this.sections[kind], name)
    return raw === undefined ? undefined : this.parsed(configSourceSchema, raw, [kind, name])
  }

  /** The names of all configs or secrets. */
  namesOf(kind: 'configs' | 'secrets'): readonly string[] {
    return Object.keys(this.sections[kind])
  }

  /** Tells the user which keys schism ignores in the networks and volumes of these services. */
  remarkShared(services: readonly string[]): void {
    const used = (kind: 'networks' | 'volumes', name: string): boolean =>
      services.some((service) => {
        const { networks = {}, volumes = [] } = this.service(service)
        return kind === 'networks' ? Object.hasOwn(networks, name) : volumes.some(({ source }) => source === name)
      })
    for (const [kind, part] of [
      ['networks', 'network'],
      ['volumes', 'volume'],
    ] as const)
      for (const [name, raw] of Object.entries(this.sections[kind]))
        if (used(kind, name)) this.checkKeys(part, raw, [kind, name])
  }

  /** Builds a one-line error that starts with the position of `path`. */
  errorAt(path: YamlPath, message: string): UsageError {
    if (this.manifests) return this.manifests.errorAt(path, message)
    // Blame the file that contains the longest prefix of the path. On a tie, the later file wins.
    const [nearest] = this.documents.toReversed().toSorted((a, b) => b.matchedDepth(path) - a.matchedDepth(path))
    return nearest?.errorAt(path, message) ?? new UsageError(`${this.file}: ${message}, found an empty file`)
  }

  /** Like `remark`, for a setting that the run lacks. */
  remarkIgnored(setting: string, line: string, service?: string): void {
    this.remark(line, service)
    this.leftOut.settings.add(service === undefined ? setting : `${setting} of ${service}`)
  }

  /** Adds a line that is shown before the run. */
  remark(line: string, service?: string): void {
    const services = this.servicesByRemark.getOrInsertComputed(line, () => new Set())
    if (service !== undefined) services.add(this.groupOf(service))
  }

  get remarks(): readonly string[] {
    return [...this.servicesByRemark].map(([line, services]) => {
      const about = services.size === 0 ? '' : `service${services.size === 1 ? '' : 's'} `
      return `${this.file}: ${about}${[...services].join(', ')}${about === '' ? '' : ': '}${line}`
    })
  }

  /** The environment of a service's container. `environment` takes precedence over `env_file`, even without a value. */
  variablesOf(name: string): EnvValues {
    const { environment = {}, env_file = [] } = this.service(name)
    const own = this.valuesOf(environment)
    const files: Record<string, string> = {}
    const around = this.environment.withValues(own)
    for (const { path, required, format } of env_file) {
      const read = format === 'raw' ? readRawVariables : readVariables
      Object.assign(files, around.read([path], required ? 'required' : 'optional', read, files))
    }
    return { ...withoutKeys(files, environment), ...own }
  }

  /** Fills in variables without a value from the environment. Omits a variable if the environment lacks it too. */
  valuesOf(assignments: Readonly<Record<string, string | null>>): EnvValues {
    return Object.fromEntries(
      Object.entries(assignments).flatMap(([name, value]) => {
        const found = value ?? this.environment.value(name)
        return found === undefined ? [] : [[name, found] as const]
      }),
    )
  }

  /** Registers secrets for redaction, because a container may log its variables and commands. */
  private addSecretsOf(service: ComposeService): void {
    const { environment = {}, build, entrypoint = [], command = [], healthcheck } = service
    addSecretVariables(environment)
    addSecretVariables(build?.args ?? {})
    for (const hook of service.pre_start ?? []) {
      addSecretVariables(hook.environment ?? {})
      addPasswordsIn((hook.command ?? []).join(' '))
    }
    addPasswordsIn([...entrypoint, ...command, ...(healthcheck?.test ?? [])].join(' '))
  }

  /** Tells the user which keys schism ignores in one section of the file. @throws UsageError for an unknown key */
  private checkKeys(part: SectionName, raw: YamlMap, within: YamlPath, service?: string): void {
    for (const found of findIgnoredKeys(part, raw)) {
      const path = [...within, ...found.path]
      if ('expected' in found)
        throw this.errorAt(path, `unknown key${formatDidYouMean(String(path.at(-1)), found.expected)}`)
      const key = (service === undefined ? path : found.path).join('.')
      this.remarkIgnored(key, `${key} is ignored: ${found.reason}`, service)
    }
  }

  private parsed<T extends z.ZodType>(type: T, value: unknown, path: YamlPath): z.output<T> {
    const result = type.safeParse(value)
    if (result.success) return result.data
    const { path: within, message } = findBestIssue(result.error.issues)
    throw this.errorAt([...path, ...within], message)
  }
}

const normalizeName = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '')

const withoutKeys = (values: EnvValues, keys: object): EnvValues =>
  Object.fromEntries(Object.entries(values).filter(([name]) => !Object.hasOwn(keys, name)))

/** A service starts after those whose namespaces or volumes it asks for. */
const withImpliedDependencies = (service: ComposeService, raw: YamlMap): ComposeService => {
  const namespaces = [raw.network_mode, raw.ipc, raw.pid, raw.uts].map(
    (one) => typeof one === 'string' && /^service:(.*)/.exec(one),
  )
  const volumes = [raw.volumes_from].flat().map((one) => typeof one === 'string' && /^(?!container:)([^:]+)/.exec(one))
  const implied = [...namespaces, ...volumes].flatMap((match) =>
    match ? [[match[1]!, { until: 'started', required: true }] as const] : [],
  )
  return implied.length === 0
    ? service
    : { ...service, depends_on: { ...Object.fromEntries(implied), ...service.depends_on } }
}
