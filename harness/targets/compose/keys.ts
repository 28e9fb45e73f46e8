/**
 * Lists the keys of a compose file that schism ignores. Some have no effect on a test. For the others, schism prints a
 * line with the reason before the run. A key that is in no list is unknown, and refused.
 */
import { isRecord } from '../../../checkers/core/js-values.ts'
import { getOwnValue } from '../../../checkers/core/maps.ts'
import type { YamlPath } from './document.ts'
import type { YamlMap } from './merge.ts'
import {
  buildSchema,
  dependencySchema,
  envFileSchema,
  grantSchema,
  healthSchema,
  mountSchema,
  networkSchema,
  portSchema,
  preStartSchema,
  restartSchema,
  serviceSchema,
  subnetSchema,
} from './schema.ts'

interface SectionKeys {
  /** Keys that schism uses. */
  readonly known: readonly string[]
  /** Keys without an effect on a test: logging, publishing, descriptions, updates. */
  readonly harmless: string
  /** Maps a reason to the keys that schism ignores for that reason. */
  readonly ignored?: Readonly<Record<string, string>>
  /** The sections inside it, by their keys. `*` stands for each entry of a map, and a list counts as its items. */
  readonly inner?: Readonly<Record<string, string>>
}

const limits = 'use the faults cpu and memory to limit nodes'
const newNetworkReason = 'each run has a new bridge network'

const parts = {
  service: {
    known: Object.keys(serviceSchema.shape),
    harmless: 'labels label_file annotations logging attach develop',
    inner: {
      build: 'build',
      configs: 'grant',
      'depends_on.*': 'dependency',
      deploy: 'deploy',
      env_file: 'envFile',
      healthcheck: 'healthcheck',
      'networks.*': 'membership',
      ports: 'port',
      pre_start: 'preStart',
      secrets: 'grant',
      volumes: 'mount',
    },
    ignored: {
      'all containers share one network': 'network_mode',
      'schism starts no privileged containers': 'privileged',
      [limits]: `mem_limit mem_reservation memswap_limit mem_swappiness cpus cpuset cpu_count cpu_percent cpu_shares
        cpu_quota cpu_period cpu_rt_period cpu_rt_runtime pids_limit blkio_config storage_opt`,
      'containers are isolated from this machine': `devices device_cgroup_rules gpus ipc pid uts userns_mode cgroup
        cgroup_parent use_api_socket credential_spec`,
      'the Docker engine’s default applies': 'security_opt runtime isolation oom_kill_disable oom_score_adj',
      'move the command to the entry point, or to pre_start': 'post_start',
      'a graceful stop only sends the stop signal': 'pre_stop',
      'schism pulls an image only if the engine lacks it': 'pull_policy pull_refresh_after',
      'containers find each other only by their full names and aliases': 'dns_search',
      'the network has no access to other DNS servers': 'dns dns_opt',
      'only services of the compose file can be linked': 'external_links',
      'mount a named volume in both services instead': 'volumes_from',
      'the Docker engine assigns the address': 'mac_address',
      'schism only starts containers': 'provider models',
    },
  },
  build: {
    known: Object.keys(buildSchema.shape),
    harmless: 'labels cache_from cache_to provenance sbom',
    inner: { secrets: 'grant' },
    ignored: {
      'build the image yourself, and refer to it with "image"': `ssh entitlements privileged isolation ulimits
        shm_size network no_cache no_cache_filter pull`,
    },
  },
  deploy: {
    known: ['replicas', 'restart_policy'],
    harmless: 'labels update_config rollback_config endpoint_mode',
    inner: { restart_policy: 'restart' },
    ignored: {
      [limits]: 'resources',
      '"replicas" alone decides the number of containers': 'mode',
      'all nodes run on this machine': 'placement',
    },
  },
  // docker compose uses `delay` and `window` no more than schism does.
  restart: { known: Object.keys(restartSchema.shape), harmless: 'delay window' },
  healthcheck: { known: Object.keys(healthSchema.shape), harmless: '' },
  // `restart` applies only to the commands of docker compose, not to a crash.
  dependency: { known: Object.keys(dependencySchema.shape), harmless: 'restart' },
  envFile: { known: Object.keys(envFileSchema.shape), harmless: '' },
  grant: { known: Object.keys(grantSchema.shape), harmless: '' },
  port: { known: Object.keys(portSchema.shape), harmless: 'name mode host_ip app_protocol' },
  preStart: {
    known: Object.keys(preStartSchema.shape),
    harmless: '',
    ignored: { 'schism starts no privileged containers': 'privileged' },
  },
  membership: {
    known: ['aliases', 'ipv4_address', 'ipv6_address'],
    harmless: 'priority gw_priority',
    ignored: { [newNetworkReason]: 'link_local_ips mac_address driver_opts interface_name' },
  },
  mount: {
    // schism reads `volume` only to know what it leaves out.
    known: Object.keys(mountSchema.omit({ volume: true }).shape),
    harmless: 'consistency bind',
    ignored: {
      'containers get the whole volume, with the image’s files in it': 'volume',
      'volumes start empty, or with the image’s files in them': 'image',
    },
  },
  network: {
    known: Object.keys(networkSchema.shape),
    harmless: 'name internal attachable labels',
    ignored: { [newNetworkReason]: 'driver driver_opts external enable_ipv4' },
    inner: { ipam: 'ipam' },
  },
  ipam: {
    known: ['config'],
    harmless: '',
    ignored: { [newNetworkReason]: 'driver options' },
    inner: { config: 'subnet' },
  },
  subnet: {
    known: Object.keys(subnetSchema.shape),
    harmless: '',
    ignored: { 'containers may get any address of the subnet': 'ip_range aux_addresses' },
  },
  volume: {
    known: ['name'],
    harmless: 'labels',
    ignored: {
      'each run has new local volumes': 'driver driver_opts',
      'each run has a new, empty volume, so that a test cannot change yours': 'external',
    },
  },
} as const satisfies Readonly<Record<string, SectionKeys>>

/** Ignored keys are not reported if they have one of these default values. */
const defaults: Readonly<Record<string, readonly unknown[]>> = {
  driver: ['bridge', 'local', 'default'],
  mode: ['replicated'],
  network_mode: ['bridge'],
  enable_ipv4: [true],
  network: ['default'],
  pull_policy: ['missing', 'if_not_present', 'build'],
}

export type SectionName = keyof typeof parts

export type IgnoredKey = { readonly path: YamlPath } & (
  | { readonly reason: string }
  /** The key is unknown. These are the keys that may stand there. */
  | { readonly expected: readonly string[] }
)

const split = (names: string): readonly string[] => names.match(/\S+/g) ?? []

/** Returns the keys that schism ignores in one section of a compose file, such as a service, and in those inside it. */
export const findIgnoredKeys = (part: SectionName, raw: YamlMap, within: YamlPath = []): readonly IgnoredKey[] => {
  const { known, harmless, ignored = {}, inner = {} }: SectionKeys = parts[part]
  const own = Object.entries(raw).flatMap(([key, value]): readonly IgnoredKey[] => {
    if (known.includes(key) || split(harmless).includes(key) || key.startsWith('x-')) return []
    const path = [...within, key]
    const [reason] = Object.entries(ignored).find(([, keys]) => split(keys).includes(key)) ?? []
    if (reason === undefined)
      return [{ path, expected: [...known, ...[harmless, ...Object.values(ignored)].flatMap(split)] }]
    return value === null || value === false || getOwnValue(defaults, key)?.includes(value) ? [] : [{ path, reason }]
  })
  const below = Object.entries(inner).flatMap(([pattern, section]) => {
    const [key = '', each] = pattern.split('.')
    const find = (one: unknown, ...path: YamlPath): readonly IgnoredKey[] =>
      isRecord(one) ? findIgnoredKeys(section as SectionName, one, [...within, key, ...path]) : []
    const value = raw[key]
    if (Array.isArray(value)) return value.flatMap((one, at) => find(one, at))
    return each ? Object.entries(value ?? {}).flatMap(([name, one]) => find(one, name)) : find(value)
  })
  return [...own, ...below]
}
