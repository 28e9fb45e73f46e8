/** A project made of one or more compose files, or of Kubernetes manifests. Each service is validated on first use. */

import { basename, dirname, join, resolve } from 'node:path'
import type { z } from 'zod'
import { isRecord } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import { splitAtColons } from '../../../results/platform.ts'
import { UsageError } from '../../base/errors.ts'
import { addPasswordsIn, addPublicText, addSecretVariables } from '../../base/secrets.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { findBestIssue } from '../../run/schedule/check.ts'
import { whyNameInvalid } from '../container-rules.ts'
import { type Manifests, readManifests } from '../kubernetes/manifests.ts'
import type { ComposeDocument, YamlPath } from './document.ts'
import { type EnvValues, readRawVariables, readVariables } from './dotenv.ts'
import { ComposeEnvironment } from './environment.ts'
import { findIgnoredKeys } from './keys.ts'
import { findProjectName, loadProject, type ProjectSections } from './load.ts'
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
    const around = ComposeEnvironment.of(shell).with(
      envFiles.length > 0 || this.manifests ? envFiles : [join(folder, '.env')],
      envFiles.length > 0 ? 'required' : 'optional',
    )
    const unset = new Set<string>()
    const name =
      around.value('COMPOSE_PROJECT_NAME') ?? findProjectName(this.manifests ? [] : files, around) ?? basename(folder)
    this.name = name.toLowerCase().replaceAll(/[^a-z0-9_-]/g, '') || 'own'
    this.environment = around.withValues({ COMPOSE_PROJECT_NAME: this.name })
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
    const profiles = [this.sections.services[name]!.profiles ?? []].flat()
    if (profiles.length === 0) return false
    const active = this.environment.value('COMPOSE_PROFILES')?.split(',') ?? []
    return !profiles.some((profile) => active.includes(String(profile)))
  }

  /** The service that builds an image and gives it this name. */
  findBuilder(image: string): string | undefined {
    const withTag = (name: unknown): string => (/:[^/]*$/.test(`${name}`) ? `${name}` : `${name}:latest`)
    return this.names.find((name) => {
      const { build, image: built } = this.sections.services[name]!
      return (build ?? undefined) !== undefined && withTag(built) === withTag(image)
    })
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
    const service = this.parsed(serviceSchema, raw, ['services', name])
    this.remarkKeys('', 'service', raw, name)
    for (const part of ['build', 'deploy', 'healthcheck'] as const) this.remarkKeys(`${part}.`, part, raw[part], name)
    for (const [network, membership] of Object.entries(service.networks ?? {}))
      this.remarkKeys(`networks.${network}.`, 'membership', membership, name)
    for (const mount of Array.isArray(raw.volumes) ? raw.volumes : [])
      this.remarkKeys('volumes: ', 'mount', mount, name)
    this.read.set(name, service)
    this.addSecretsOf(service)
    return service
  }

  listIgnoredKeys(service: string): readonly string[] {
    return findIgnoredKeys('service', this.sections.services[service]!).map(({ key }) => key)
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
        return kind === 'networks' ? Object.hasOwn(networks, name) : volumes.some((one) => sourceOf(one) === name)
      })
    for (const [kind, part] of [
      ['networks', 'network'],
      ['volumes', 'volume'],
    ] as const)
      for (const [name, raw] of Object.entries(this.sections[kind]))
        if (used(kind, name)) this.remarkKeys(`${kind}.${name}.`, part, raw)
  }

  /** Builds a one-line error that starts with the position of `path`. */
  errorAt(path: YamlPath, message: string): UsageError {
    if (this.manifests) return this.manifests.errorAt(path, message)
    // Blame the file that contains the longest prefix of the path. On a tie, the later file wins.
    const [nearest] = this.documents.toReversed().toSorted((a, b) => b.matchedDepth(path) - a.matchedDepth(path))
    return nearest!.errorAt(path, message)
  }

  /** Like `remark`, for a setting that the run lacks. */
  remarkIgnored(setting: string, line: string, service?: string): void {
    this.remark(line, service)
    this.leftOut.settings.add(service === undefined ? setting : `${setting} of ${service}`)
  }

  /** Adds a line that is shown before the run. */
  remark(line: string, service?: string): void {
    const services = this.servicesByRemark.get(line) ?? new Set()
    if (service !== undefined) services.add(this.groupOf(service))
    this.servicesByRemark.set(line, services)
  }

  get remarks(): readonly string[] {
    return [...this.servicesByRemark].map(([line, services]) => {
      const about = services.size === 0 ? '' : `service${services.size === 1 ? '' : 's'} `
      return `${this.file}: ${about}${[...services].join(', ')}${about === '' ? '' : ': '}${line}`
    })
  }

  /** The environment of a service's container. `environment` takes precedence over `env_file`. */
  variablesOf(name: string): EnvValues {
    const { environment = {}, env_file = [] } = this.service(name)
    const own = this.valuesOf(environment)
    const files: Record<string, string> = {}
    const around = this.environment.withValues(own)
    for (const { path, required, format } of env_file) {
      const read = format === 'raw' ? readRawVariables : readVariables
      Object.assign(files, around.read([path], required ? 'required' : 'optional', read, files))
    }
    return { ...files, ...own }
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
    addPasswordsIn([...entrypoint, ...command, ...(healthcheck?.test ?? [])].join(' '))
  }

  /** Tells the user which keys schism ignores in one section of the file. */
  private remarkKeys(place: string, part: Parameters<typeof findIgnoredKeys>[0], raw: unknown, service?: string): void {
    if (!isRecord(raw)) return
    for (const { key, reason } of findIgnoredKeys(part, raw))
      this.remarkIgnored(place + key, `${place}${key} is ignored: ${reason}`, service)
  }

  private parsed<T extends z.ZodType>(type: T, value: unknown, path: YamlPath): z.output<T> {
    const result = type.safeParse(value)
    if (result.success) return result.data
    const { path: within, message } = findBestIssue(result.error.issues)
    throw this.errorAt([...path, ...within], message)
  }
}

/** Returns the source of a mount: a volume name or a local path. */
const sourceOf = (volume: NonNullable<ComposeService['volumes']>[number]): string | undefined =>
  typeof volume === 'string' ? splitAtColons(volume)[0] : volume.source
