/**
 * Lists the keys of a compose file that schism ignores. Some have no effect on a test. For the others, and for unknown
 * keys, schism prints a line with the reason before the run.
 */
import { getOwnValue } from '../../../checkers/core/maps.ts'
import type { YamlMap } from './merge.ts'
import { buildSchema, mountSchema, networkSchema, serviceSchema } from './schema.ts'

interface SectionKeys {
  /** Keys that schism uses. */
  readonly known: readonly string[]
  /** Keys without an effect on a test: logging, publishing, descriptions, updates. */
  readonly harmless: string
  /** Maps a reason to the keys that schism ignores for that reason. */
  readonly ignored: Readonly<Record<string, string>>
}

const limits = 'use the faults cpu and memory to limit nodes'
const newNetworkReason = 'each run has a new bridge network'

const parts = {
  service: {
    known: Object.keys(serviceSchema.shape),
    harmless: `labels label_file annotations logging attach profiles develop pull_policy pull_refresh_after
      extends dns_search`,
    ignored: {
      'all containers share one network': 'network_mode',
      'schism starts no privileged containers': 'privileged',
      [limits]: `mem_limit mem_reservation memswap_limit mem_swappiness cpus cpuset cpu_count cpu_percent cpu_shares
        cpu_quota cpu_period cpu_rt_period cpu_rt_runtime pids_limit blkio_config storage_opt`,
      'containers are isolated from this machine': `devices device_cgroup_rules gpus ipc pid uts userns_mode cgroup
        cgroup_parent use_api_socket credential_spec`,
      'the Docker engine’s default applies': 'security_opt runtime isolation oom_kill_disable oom_score_adj',
      'move the command to the entry point, or to a service that you start with --helper':
        'post_start pre_start pre_stop',
      'the network has no access to other DNS servers': 'dns dns_opt',
      'only services of the compose file can be linked': 'external_links',
      'mount a named volume in both services instead': 'volumes_from',
      'the Docker engine assigns the address': 'mac_address',
      'images run on this machine’s architecture': 'platform',
      'schism only starts containers': 'provider models',
    },
  },
  build: {
    known: Object.keys(buildSchema.shape),
    harmless: 'labels tags cache_from cache_to no_cache pull shm_size network',
    ignored: {
      'build the image yourself, and refer to it with "image"': `ssh additional_contexts entitlements privileged platforms
        isolation ulimits provenance sbom`,
    },
  },
  deploy: {
    known: ['replicas', 'restart_policy'],
    harmless: 'labels update_config rollback_config endpoint_mode',
    ignored: {
      [limits]: 'resources',
      '"replicas" alone decides the number of containers': 'mode',
      'all nodes run on this machine': 'placement',
    },
  },
  healthcheck: {
    known: ['test', 'disable', 'interval', 'timeout', 'retries', 'start_period', 'start_interval'],
    harmless: '',
    ignored: {},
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
  },
  volume: {
    known: [],
    harmless: 'name labels',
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
}

/** Returns the keys that schism ignores in one section of a compose file, such as a service, with the reasons. */
export const findIgnoredKeys = (
  part: keyof typeof parts,
  raw: YamlMap,
): readonly { readonly key: string; readonly reason: string }[] => {
  const { known, harmless, ignored }: SectionKeys = parts[part]
  const names = (text: string): readonly string[] => text.split(/\s+/)
  return Object.entries(raw).flatMap(([key, value]) => {
    if (known.includes(key) || names(harmless).includes(key) || key.startsWith('x-')) return []
    if (value === null || value === false || getOwnValue(defaults, key)?.includes(value)) return []
    const found = Object.entries(ignored).find(([, keys]) => names(keys).includes(key))
    return [{ key, reason: found?.[0] ?? 'unknown key' }]
  })
}
