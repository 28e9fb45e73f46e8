/** Translates a service of a compose file into the settings of its containers. */

import { existsSync, readFileSync, statSync } from 'node:fs'
import { posix, resolve } from 'node:path'
import parseBytes from 'bytes'
import { omitUndefined } from '../../../results/defined.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import { addSecret } from '../../base/secrets.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import type {
  BindMount,
  ContainerSettings,
  HealthTimes,
  Image,
  NodeSpec,
  OwnedText,
  StartsAfter,
} from '../../plugin/container.ts'
import { whyImageInvalid } from '../container-rules.ts'
import { readProjectFile } from './environment.ts'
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

export const resolveImage = (file: ComposeProject, name: string): Image => {
  const { image, build } = file.service(name)
  if (build === undefined) {
    if (image === undefined) throw file.errorAt(['services', name], 'expected image or build')
    const builder = file.findBuilder(image)
    if (builder !== undefined) return resolveImage(file, builder)
    const problem = whyImageInvalid(image)
    if (problem !== undefined) throw file.errorAt(['services', name, 'image'], problem)
    return { reference: image }
  }
  const path = ['services', name, 'build']
  const { context: folder, dockerfile = 'Dockerfile', dockerfile_inline: text, args = {} } = build
  if (isRemoteBuildContext(folder)) throw file.errorAt(path, `${folder}: expected a local folder`)
  if (text === undefined && !existsSync(resolve(folder, dockerfile)))
    throw file.errorAt(path, `no Dockerfile at ${resolve(folder, dockerfile)}`)
  // Read these files now to reject named pipes, which would block the build.
  for (const name of [dockerfile, `${dockerfile}.dockerignore`, '.dockerignore'])
    readProjectFile(resolve(folder, name), 'optional')
  return {
    build: {
      folder,
      dockerfile,
      args: file.valuesOf(args),
      ...omitUndefined({ text, target: build.target, hosts: build.extra_hosts }),
      ...(build.secrets === undefined ? {} : { secrets: buildSecretsOf(file, name) }),
    },
  }
}

/** The command of a service's health check; undefined if there is none. */
export const findHealthCommand = ({ healthcheck }: ComposeService): readonly string[] | undefined => {
  if (healthcheck?.test === undefined || healthcheck.disable === true) return undefined
  const [kind, ...words] = healthcheck.test
  if (kind === 'NONE') return undefined
  if (kind === 'CMD-SHELL') return ['sh', '-c', words.join(' ')]
  return kind === 'CMD' ? words : [kind!, ...words]
}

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
    const [, first, last, protocol] = /(?:^|:)(\d+)(?:-(\d+))?(?:\/(tcp|udp|sctp))?$/.exec(entry) ?? []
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

/** Compose allows `256m`, but the `bytes` package needs `256mb`. */
const withByteSuffix = (size: string): string => size.replace(/[kmgt]$/i, '$&b')

/** Turns `name:[::1]` into `name:::1`. */
const withoutBrackets = (host: string): string => host.replace(/\[(.*)\]$/, '$1')

const settingsOf = (service: ComposeService): ContainerSettings => {
  const { sysctls, ulimits, healthcheck } = service
  const kernel = Object.entries(sysctls ?? {}).map(([key, value]) => [key, value ?? ''] as const)
  return omitUndefined({
    workingFolder: service.working_dir,
    hostname: service.hostname,
    domain: service.domainname,
    hosts: service.extra_hosts?.map(withoutBrackets),
    capabilities: service.cap_add,
    withoutCapabilities: service.cap_drop,
    groups: service.group_add,
    // Keep stdin open on request, because a container that runs a shell exits when its stdin closes.
    openInput: service.stdin_open || undefined,
    terminal: service.tty || undefined,
    sysctls: sysctls && Object.fromEntries(kernel),
    limits: ulimits && Object.entries(ulimits).map(([name, limit]) => ({ name, ...limit })),
    sharedMemoryBytes: parseBytes.parse(withByteSuffix(service.shm_size ?? '')) ?? undefined,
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
  const policy = (deploy?.restart_policy && (deploy.restart_policy.condition ?? 'any')) ?? restart ?? 'no'
  if (['no', 'none', 'false'].includes(policy)) return 'no'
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
    container_name ?? `${file.name}-${service}-${number}`,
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
  return [...linked, ...waited].flatMap(([service, until]) =>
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
  for (const { source, target = source, kind, folder, mode = 0o444, uid = 0, gid = 0 } of granted) {
    const found = sourceOf(file, name, { kind, source })
    if (kind === 'secrets') addSecretOf(found)
    const to = posix.resolve(folder, target)
    if ('path' in found) binds.push({ from: found.path, to })
    else texts.push({ to, text: found.text, mode, uid: Number(uid), gid: Number(gid) })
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
