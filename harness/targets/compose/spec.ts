/** Translates a service of a compose file into the settings of its containers. */

import { existsSync, readFileSync, statSync } from 'node:fs'
import { posix, resolve } from 'node:path'
import { omitUndefined } from '../../../results/defined.ts'
import { listNamedSources, shortenName } from '../../backends/shared/engine/sources.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import { addSecret } from '../../base/secrets.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type {
  BindMount,
  ContainerSettings,
  HealthTimes,
  ImageSource,
  NodeSpec,
  OwnedText,
  StartsAfter,
} from '../../plugin/container.ts'
import { whyImageInvalid } from '../container-rules.ts'
import type { YamlPath } from './document.ts'
import { readProjectFile } from './environment.ts'
import { mapValues } from './long-forms.ts'
import { isRemoteBuildContext } from './paths.ts'
import type { ComposeProject } from './read.ts'
import type { ComposeService } from './schema.ts'
import { parseLinks } from './select.ts'
import { planStorage, type ServiceContainer } from './volumes.ts'

/** Returns the names of a service's containers. */
type ContainersOf = (service: string) => readonly string[]

export const buildNodeSpec = (file: ComposeProject, place: ServiceContainer, containersOf: ContainersOf): NodeSpec => {
  const service = file.service(place.service)
  const { entrypoint, command } = service
  const { dataFolder, ...storage } = planStorage(file, place)
  const granted = listConfigFiles(file, place.service)
  return {
    argv: [...(entrypoint ?? []), ...(command ?? [])],
    env: file.variablesOf(place.service),
    ...omitUndefined({
      user: service.user,
      dataFolder,
      stopSignal: service.stop_signal,
      stopGraceMs: service.stop_grace_period,
    }),
    settings: {
      ...(entrypoint === undefined ? { entryPoint: 'image' } : {}),
      ...settingsOf(service),
      ...storage,
      binds: [...storage.binds, ...granted.binds],
      ...(granted.texts.length === 0 ? {} : { texts: granted.texts }),
      aliases: aliasesOf(file, place),
      after: afterOf(file, place.service, containersOf),
    },
  }
}

/** @param path the place of the reference in the file */
export const resolveReference = (
  file: ComposeProject,
  reference: string,
  path: YamlPath,
  platform?: string,
): ImageSource => {
  const builder = file.findBuilder(reference)
  if (builder !== undefined) return resolveImage(file, builder)
  const problem = whyImageInvalid(reference)
  if (problem !== undefined) throw file.errorAt(path, problem)
  return { reference, ...omitUndefined({ platform: platform ?? findDefaultPlatform(file) }) }
}

const findDefaultPlatform = (file: ComposeProject): string | undefined =>
  file.variable('DOCKER_DEFAULT_PLATFORM') || undefined

/** Like `docker compose up`, schism builds for one platform. Of several, it takes that of the engine. */
const choosePlatform = (file: ComposeProject, name: string): string | undefined => {
  const { platform = findDefaultPlatform(file), build } = file.service(name)
  const { platforms = [] } = build!
  if (platform === undefined) return platforms.length === 1 ? platforms[0] : undefined
  if (platforms.length === 0 || platforms.includes(platform)) return platform
  throw file.errorAt(['services', name, 'build', 'platforms'], `expected ${platform}, on which the service runs`)
}

/** @param chain the services whose builds need this context, ending with the one that names it */
const resolveContext = (file: ComposeProject, context: string, chain: readonly string[]): string | ImageSource => {
  const [, other] = /^service:(.*)/.exec(context) ?? []
  if (other === undefined) return context
  const refuse = (message: string) => file.errorAt(['services', chain.at(-1)!, 'build', 'additional_contexts'], message)
  if (!file.names.includes(other))
    throw refuse(`unknown service ${JSON.stringify(other)}${formatDidYouMean(other, file.names)}`)
  if (file.service(other).build === undefined) throw refuse(`expected a service with "build", found ${other}`)
  if (chain.includes(other)) throw refuse(`${other} is built from itself: ${[...chain, other].join(' -> ')}`)
  return resolveImage(file, other, chain)
}

/** @param chain the services whose builds need this image */
export const resolveImage = (file: ComposeProject, name: string, chain: readonly string[] = []): ImageSource => {
  const { image, build, platform } = file.service(name)
  if (build === undefined) {
    if (image === undefined) throw file.errorAt(['services', name], 'expected image or build')
    return resolveReference(file, image, ['services', name, 'image'], platform)
  }
  const path = ['services', name, 'build']
  const { context: folder, dockerfile = 'Dockerfile', dockerfile_inline: text, args = {} } = build
  if (isRemoteBuildContext(folder)) throw file.errorAt(path, `${folder}: expected a local folder`)
  if (text === undefined && !existsSync(resolve(folder, dockerfile)))
    throw file.errorAt(path, `no Dockerfile at ${resolve(folder, dockerfile)}`)
  // Read these files now to reject named pipes, which would block the build.
  for (const name of [dockerfile, `${dockerfile}.dockerignore`, '.dockerignore'])
    readProjectFile(resolve(folder, name), 'optional')
  const written = text ?? readProjectFile(resolve(folder, dockerfile), 'required')!
  // docker compose tags the image of each service, so a Dockerfile may name it. The engine's image may be outdated.
  const ofServices = listNamedSources(written, file.valuesOf(args)).flatMap((source) => {
    const builder = file.findBuilder(source)
    return builder === undefined || [...chain, name].includes(builder)
      ? []
      : [[shortenName(source), `service:${builder}`]]
  })
  const named: Record<string, string> = { ...Object.fromEntries(ofServices), ...build.additional_contexts }
  const contexts =
    Object.keys(named).length === 0 ? undefined : mapValues(named, (one) => resolveContext(file, one, [...chain, name]))
  return {
    build: {
      folder,
      dockerfile,
      args: file.valuesOf(args),
      ...omitUndefined({
        text,
        target: build.target,
        hosts: build.extra_hosts,
        platform: choosePlatform(file, name),
        contexts,
      }),
      ...(build.secrets === undefined ? {} : { secrets: buildSecretsOf(file, name) }),
    },
  }
}

/** The command of a service's health check; undefined if there is none. */
export const findHealthCommand = ({ healthcheck }: ComposeService): readonly string[] | undefined => {
  if (healthcheck?.test === undefined || healthcheck.disable === true) return undefined
  const [kind, ...words] = healthcheck.test
  if (kind === 'CMD-SHELL') return ['sh', '-c', ...words]
  return kind === 'CMD' ? words : undefined
}

/** `[[ADDRESS:]HOST:]PORT[/PROTOCOL]`, where each port may be a range. */
const PORT =
  /^(?:(?:(?:[\d.]*|\[[^\]]+\]|[\da-f]*:[\da-f:]*):)?(?:\d+(?:-\d+)?)?:)?(\d+)(?:-(\d+))?(?:\/(tcp|udp|sctp))?$/

const MAX_PORT = 65_535

/** The container's TCP ports, from `ports` and `expose`. */
export const listTcpPorts = (file: ComposeProject, name: string): readonly number[] => {
  const { ports = [], expose = [] } = file.service(name)
  const found = [
    ...ports.map((port, at) => ({ port, at, key: 'ports' })),
    ...expose.map((port, at) => ({ port, at, key: 'expose' })),
  ]
  const numbers = found.flatMap(({ port, at, key }) => {
    const entry = typeof port === 'string' ? port : `${port.target}/${port.protocol ?? 'tcp'}`
    const [, first, last, protocol] = PORT.exec(entry.toLowerCase()) ?? []
    const [from, to] = [Number(first), Number(last ?? first)]
    if (first === undefined || from > to || to > MAX_PORT)
      throw file.errorAt(
        ['services', name, key, at],
        `${JSON.stringify(entry)}: expected a port such as 6379 or 8080:80`,
      )
    if (protocol !== undefined && protocol !== 'tcp') return []
    return Array.from({ length: to - from + 1 }, (_, n) => from + n)
  })
  return [...new Set(numbers)]
}

/** The TCP ports that the service publishes at a fixed port of the host. */
export const listPublishedPorts = (
  file: ComposeProject,
  name: string,
): readonly { port: number; published: number }[] =>
  (file.service(name).ports ?? []).flatMap((port) => {
    const entry = typeof port === 'string' ? port : `${port.published ?? ''}:${port.target}/${port.protocol ?? 'tcp'}`
    const [, published, first, last = first] = /(?:^|:)(\d+)(?:-\d+)?:(\d+)(?:-(\d+))?(?:\/tcp)?$/i.exec(entry) ?? []
    const length = Number(published) > 0 ? Number(last) - Number(first) + 1 : 0
    return Array.from({ length }, (_, nth) => ({ port: Number(first) + nth, published: Number(published) + nth }))
  })

const settingsOf = (service: ComposeService): ContainerSettings => {
  const { sysctls, ulimits, healthcheck } = service
  const kernel = Object.entries(sysctls ?? {}).map(([key, value]) => [key, value ?? ''] as const)
  return omitUndefined({
    workingFolder: service.working_dir,
    hostname: service.hostname,
    domain: service.domainname,
    hosts: service.extra_hosts,
    capabilities: service.cap_add,
    withoutCapabilities: service.cap_drop,
    groups: service.group_add,
    // Keep stdin open on request, because a container that runs a shell exits when its stdin closes.
    openInput: service.stdin_open || undefined,
    terminal: service.tty || undefined,
    sysctls: sysctls && Object.fromEntries(kernel),
    limits: ulimits && Object.entries(ulimits).map(([name, limit]) => ({ name, ...limit })),
    sharedMemoryBytes: service.shm_size || undefined,
    init: service.init || undefined,
    readOnly: service.read_only || undefined,
    health: findHealthCommand(service),
    healthTimes: healthcheck && readHealthTimes(service),
    ignoresImageHealth: healthcheck?.disable || healthcheck?.test?.[0] === 'NONE' || undefined,
    restart: readRestartPolicy(service),
    maxRestarts: readMaxRestarts(service),
  })
}

/** The times that the compose file declares. The others come from the image. */
export const readHealthTimes = ({ healthcheck }: ComposeService): HealthTimes =>
  omitUndefined({
    intervalMs: healthcheck?.interval,
    timeoutMs: healthcheck?.timeout,
    startPeriodMs: healthcheck?.start_period,
    startIntervalMs: healthcheck?.start_interval,
    retries: healthcheck?.retries,
  })

export const readRestartPolicy = ({ restart, deploy }: ComposeService): NonNullable<ContainerSettings['restart']> => {
  const policy = (deploy?.restart_policy ? deploy.restart_policy.condition : restart) || 'no'
  if (['no', 'none'].includes(policy)) return 'no'
  return policy.startsWith('on-failure') ? 'on-failure' : 'always'
}

/** As in Docker, the limit 0 means none. */
const readMaxRestarts = ({ restart, deploy }: ComposeService): number | undefined => {
  const policy = deploy?.restart_policy
  return Number(policy ? policy.max_attempts : restart?.split(':')[1]) || undefined
}

/** A container's network aliases, including the name that docker compose would give it. */
const aliasesOf = (file: ComposeProject, { service, node, participants }: ServiceContainer): readonly string[] => {
  const { container_name, hostname, networks = {} } = file.service(service)
  const number = /^-(\d+)$/.exec(node.slice(service.length))?.[1] ?? '1'
  const links = participants.flatMap((other) =>
    parseLinks(file, other).flatMap((link) => (link.service === service ? [link.alias] : [])),
  )
  const names = [
    service,
    container_name ?? file.joinName(service, number),
    hostname,
    ...Object.values(networks).flatMap(({ aliases = [] }) => aliases),
    ...links,
  ]
  return [...new Set(names.filter((name) => name !== undefined && name !== node) as string[])]
}

const afterOf = (file: ComposeProject, name: string, containersOf: ContainersOf): readonly StartsAfter[] => {
  const linked = parseLinks(file, name).map(({ service }) => [service, 'started'] as const)
  const waited = Object.entries(file.service(name).depends_on ?? {}).map(
    ([service, { until }]) => [service, until] as const,
  )
  return [...new Map([...linked, ...waited])].flatMap(([service, until]) =>
    containersOf(service).map((one) => ({ name: one, until })),
  )
}

/** The files that configs and secrets put into a container. */
const listConfigFiles = (
  file: ComposeProject,
  name: string,
): {
  readonly texts: readonly OwnedText[]
  readonly binds: readonly BindMount[]
} => {
  const { configs = [], secrets = [] } = file.service(name)
  const granted = [
    ...configs.map((grant) => ({ ...grant, kind: 'configs' as const, folder: '/' })),
    ...secrets.map((grant) => ({ ...grant, kind: 'secrets' as const, folder: '/run/secrets' })),
  ]
  const texts: OwnedText[] = []
  const binds: BindMount[] = []
  const byTarget = new Map(granted.map((one) => [posix.resolve(one.folder, one.target ?? one.source), one]))
  for (const [to, { source, kind, mode = 0o444, uid = 0, gid = 0 }] of byTarget) {
    const found = sourceOf(file, name, { kind, source })
    if (kind === 'secrets') addSecretOf(found)
    if ('path' in found) binds.push({ from: found.path, to })
    else texts.push({ to, text: found.text, mode, uid, gid })
  }
  return { texts, binds }
}

/** Secret files up to this size are redacted from output. A larger file is unlikely to be a password or a key. */
const MAX_SECRET_BYTES = 2 ** 14

const addSecretOf = (source: ReturnType<typeof sourceOf>): void => {
  if ('text' in source) addSecret(source.text)
  // Ignore read errors here. They are reported later, when the file is copied into the container.
  else collectErrorMessages(() => addSecretFile(source.path))
}

const addSecretFile = (path: string): void => {
  const stats = statSync(path)
  if (stats.isFile() && stats.size <= MAX_SECRET_BYTES) addSecret(readFileSync(path, 'utf8'))
}

interface Wanted {
  readonly kind: 'configs' | 'secrets'
  readonly source: string
}

/** The content of a config or a secret: a local file, or text. */
const sourceOf = (
  file: ComposeProject,
  service: string,
  { kind, source }: Wanted,
): { readonly path: string } | { readonly text: string } => {
  const from = file.source(kind, source)
  if (from === undefined)
    throw file.errorAt(
      ['services', service, kind],
      `unknown ${kind.slice(0, -1)} ${JSON.stringify(source)}${formatDidYouMean(source, file.namesOf(kind))}`,
    )
  if (from.file !== undefined) {
    if (!existsSync(from.file)) throw file.errorAt([kind, source], `no file at ${from.file}`)
    const found = statSync(from.file)
    if (found.isFile() || found.isDirectory()) return { path: from.file }
    throw file.errorAt([kind, source], `${from.file} is a socket, pipe or device, expected a file`)
  }
  const { content, environment } = from
  const text = content ?? (environment === undefined ? undefined : file.variable(environment))
  if (text !== undefined) return { text }
  throw file.errorAt([kind, source], 'expected file, content or the name of an environment variable that is set')
}

/** Returns the secrets that are passed to a service's image build, keyed by ID. */
const buildSecretsOf = (file: ComposeProject, name: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    (file.service(name).build?.secrets ?? []).map(({ source, target = source }) => {
      const found = sourceOf(file, name, { kind: 'secrets', source })
      addSecretOf(found)
      return [target, 'path' in found ? readProjectFile(found.path, 'required')! : found.text]
    }),
  )
