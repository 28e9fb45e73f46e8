/**
 * Describes what the containers of a project get, twice: from schism's reader, and from the model that
 * `docker compose config` prints. The second follows the way from that model to the engine, and shares no code with
 * the first.
 */
import { posix } from 'node:path'
import { buildPreStartSpec, listPreStarts } from '../pre-start.ts'
import type { ComposeProject } from '../read.ts'
import { countReplicas, selectServices } from '../select.ts'
import { buildNodeSpec, listTcpPorts, resolveImage } from '../spec.ts'
import { mountsOf } from '../volumes.ts'

// biome-ignore lint/suspicious/noExplicitAny: the JSON of another program
type Json = any

const toSet = <T>(items: readonly T[] = []): T[] => [...new Set(items)].toSorted()

const withoutNulls = (map: Json = {}): Json =>
  Object.fromEntries(Object.entries(map).filter(([, value]) => value !== null))

const sortHosts = (image: Json): Json =>
  image.build
    ? {
        build: {
          ...image.build,
          hosts: toSet(image.build.hosts),
          contexts: Object.fromEntries(
            Object.entries(image.build.contexts ?? {}).map(([name, one]) => [name, sortHosts(one)]),
          ),
        },
      }
    : image

const describeOwn = (file: ComposeProject, service: string) => {
  const spec = buildNodeSpec(file, { service, node: service, participants: [service] }, (name) => [name])
  const { argv, env, user, stopSignal, stopGraceMs, settings = {} } = spec
  const { volumes: _, copies: __, binds = [], texts = [], after = [], healthTimes, limits = [], ...rest } = settings
  const mounts = mountsOf(file, service).filter(({ kind }) => kind !== 'tmpfs')
  return {
    ...rest,
    ...{ argv, env, user, stopSignal, stopGraceMs, ...healthTimes },
    image: sortHosts(resolveImage(file, service)),
    replicas: countReplicas(file, service),
    ports: toSet(listTcpPorts(file, service)),
    aliases: toSet(rest.aliases),
    hosts: toSet(rest.hosts),
    capabilities: toSet(rest.capabilities),
    withoutCapabilities: toSet(rest.withoutCapabilities),
    groups: toSet(rest.groups),
    sysctls: rest.sysctls ?? {},
    limits: toSet(limits.map(({ name, soft, hard }) => `${name} ${soft} ${hard}`)),
    after: toSet(after.map(({ name, until }) => `${name} ${until}`)),
    mounts: mounts.map(({ kind, from, to, readOnly }) => ({ kind, from, to, readOnly })),
    files: toSet([
      ...binds.filter(({ to }) => mounts.every((one) => one.to !== to)).map(({ from, to }) => `${to} ${from}`),
      ...texts.map(({ to, text, mode, uid, gid }) => `${to} ${text} ${mode} ${uid} ${gid}`),
    ]),
    preStarts: listPreStarts(file, service).map((step) => {
      const { argv, env, user, settings } = buildPreStartSpec(step, spec, service)
      return { argv, env, user, folder: settings?.workingFolder, image: sortHosts(step.image) }
    }),
  }
}

export const describeRead = (file: ComposeProject) => {
  const active = file.names.filter((name) => !file.hasProfile(name))
  selectServices(file, { services: ['pulled'], helpers: active })
  return { name: file.name, ...Object.fromEntries(active.map((name) => [name, describeOwn(file, name)])) }
}

/** Parses a duration as Go prints it. */
const toMs = (duration: string | undefined): number | undefined => {
  if (duration === undefined) return undefined
  const [, hours = 0, minutes = 0, count, prefix] = /^(?:(\d+)h)?(?:(\d+)m(?!s))?([\d.]+)([mµn]?)s$/.exec(duration)!
  const ns = Math.round(Number(count) * ({ m: 1e6, µ: 1e3, n: 1 }[prefix!] ?? 1e9))
  return Number(hours) * 3_600_000 + Number(minutes) * 60_000 + Math.ceil(ns / 1e6)
}

const toHosts = (lines: readonly string[] = []): string[] => toSet(lines.map((line) => line.replace('=', ':')))

type Shell = Readonly<Record<string, string>>

const expectImage = (model: Json, { image, build, platform: own }: Json, shell: Shell): Json => {
  const platform = own || shell.DOCKER_DEFAULT_PLATFORM || undefined
  if (!build) return { reference: image, platform }
  const contexts = Object.entries<string>(build.additional_contexts ?? {}).map(([name, one]) => [
    name,
    one.startsWith('service:') ? expectImage(model, model.services[one.slice(8)], shell) : one,
  ])
  return {
    build: {
      folder: build.context,
      dockerfile: build.dockerfile,
      args: withoutNulls(build.args),
      target: build.target,
      hosts: toHosts(build.extra_hosts),
      platform: platform ?? (build.platforms?.length === 1 ? build.platforms[0] : undefined),
      contexts: Object.fromEntries(contexts),
    },
  }
}

const expectHealth = ({ test: [kind, ...words] = [], disable, retries, ...times }: Json = {}) => ({
  health: disable ? undefined : { CMD: words, 'CMD-SHELL': ['sh', '-c', ...words] }[kind as string],
  ignoresImageHealth: disable || kind === 'NONE' || undefined,
  retries,
  intervalMs: toMs(times.interval),
  timeoutMs: toMs(times.timeout),
  startPeriodMs: toMs(times.start_period),
  startIntervalMs: toMs(times.start_interval),
})

const expectRestart = ({ restart = '', deploy }: Json) => {
  const policy = deploy?.restart_policy
  const [name, count] = policy ? [policy.condition, policy.max_attempts] : restart.split(':')
  const policies: Json = { any: 'always', always: 'always', 'unless-stopped': 'always', 'on-failure': 'on-failure' }
  return { restart: policies[name] ?? 'no', maxRestarts: Number(count) || undefined }
}

const expectStorage = (model: Json, { volumes = [], tmpfs = [] }: Json) => {
  const memory = volumes
    .filter(({ type }: Json) => type === 'tmpfs')
    .map(({ target, read_only, tmpfs: { size, mode } = {} }: Json) => {
      const options = [read_only && 'ro', size && `size=${size}`, mode && `mode=${mode.toString(8)}`]
      return [target, options.filter(Boolean).join()]
    })
  // The generated volumes `data` and `same` have one name.
  const identify = (key?: string) => (key && model.volumes[key].name === 'shared' ? 'data' : key)
  return {
    memoryFolders: Object.fromEntries([...memory, ...tmpfs.map((one: string) => `${one}:`.split(':', 2))]),
    mounts: volumes
      .filter(({ type }: Json) => type !== 'tmpfs')
      .map(({ type, source, target, read_only = false }: Json) => ({
        kind: type,
        from: type === 'volume' ? identify(source) : source,
        to: target,
        readOnly: read_only,
      })),
  }
}

const expectFiles = (model: Json, service: Json, shell: Shell): string[] => {
  const files = Object.entries({ configs: '/', secrets: '/run/secrets' }).flatMap(([kind, folder]) =>
    (service[kind] ?? []).map(({ source, target = source, mode = '444', uid = 0, gid = 0 }: Json) => {
      const { file, environment } = model[kind][source]
      const text = `${shell[environment]} ${Number.parseInt(mode, 8)} ${Number(uid)} ${Number(gid)}`
      return [posix.resolve(folder, target), file ?? text]
    }),
  )
  return toSet([...new Map<string, string>(files)].map((one) => one.join(' ')))
}

const expectService = (model: Json, name: string, shell: Shell) => {
  const service = model.services[name]
  const { entrypoint, command, environment, ports = [], expose = [], networks = {}, pre_start = [] } = service
  const image = expectImage(model, service, shell)
  const replicas = service.scale ?? service.deploy?.replicas ?? 1
  const graceMs = toMs(service.stop_grace_period)
  const exposed = expose
    .filter((one: string) => !one.endsWith('udp'))
    .flatMap((one: string) => one.match(/\d+/g)!.map(Number))
  const aliases = Object.values<Json>(networks).flatMap((one) => one?.aliases ?? [])
  return {
    ...expectHealth(service.healthcheck),
    ...expectRestart(service),
    ...expectStorage(model, service),
    image,
    replicas,
    argv: [...(entrypoint?.join() === '' ? [] : (entrypoint ?? [])), ...(command ?? [])],
    entryPoint: entrypoint ? undefined : 'image',
    env: withoutNulls(environment),
    user: service.user,
    workingFolder: service.working_dir,
    hostname: service.hostname,
    domain: service.domainname,
    stopSignal: service.stop_signal,
    stopGraceMs: graceMs && 1000 * Math.floor(graceMs / 1000),
    ports: toSet([...ports.filter((one: Json) => one.protocol === 'tcp').map((one: Json) => one.target), ...exposed]),
    aliases: toSet([service.container_name ?? `${model.name}-${name}-1`, service.hostname ?? [], aliases].flat()),
    hosts: toHosts(service.extra_hosts),
    capabilities: toSet(service.cap_add),
    withoutCapabilities: toSet(service.cap_drop),
    groups: toSet(service.group_add),
    openInput: service.stdin_open,
    terminal: service.tty,
    init: service.init || undefined,
    readOnly: service.read_only,
    sysctls: service.sysctls ?? {},
    sharedMemoryBytes: service.shm_size && Number(service.shm_size),
    limits: toSet(
      Object.entries<Json>(service.ulimits ?? {}).map(([key, one]) =>
        typeof one === 'number' ? `${key} ${one} ${one}` : `${key} ${one.soft ?? 0} ${one.hard ?? 0}`,
      ),
    ),
    after: toSet(
      Object.entries<Json>(service.depends_on ?? {}).map(([key, one]) => `${key} ${one.condition.split('_')[1]}`),
    ),
    files: expectFiles(model, service, shell),
    preStarts: (replicas === 0 ? [] : pre_start).map((hook: Json) => ({
      argv: hook.command ?? [],
      env: withoutNulls({ ...environment, ...hook.environment }),
      user: hook.user,
      folder: hook.working_dir,
      image: hook.image === service.image ? image : expectImage(model, hook, shell),
    })),
  }
}

/** @param json the output of `docker compose config --format json` */
export const describeModel = (json: string, shell: Shell) => {
  // The output is a compose file again, in which each `$` is doubled.
  const model = JSON.parse(json.replaceAll('$$', () => '$'))
  const services = Object.keys(model.services).map((name) => [name, expectService(model, name, shell)])
  return { name: model.name, ...Object.fromEntries(services) }
}
