/** Every key of the Compose specification is used, has no effect on a test, or is ignored for a stated reason. */
import { expect, test } from 'vitest'
import { findIgnoredKeys } from './keys.ts'

/** The keys that the Compose specification defines, grouped by section of the file. */
const specification = {
  service: `annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent command configs container_name
    cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec depends_on
    deploy develop device_cgroup_rules devices dns dns_opt dns_search domainname entrypoint env_file environment expose
    external_links extra_hosts gpus group_add healthcheck hostname image init ipc isolation label_file labels links logging
    mac_address mem_limit mem_reservation mem_swappiness memswap_limit models network_mode networks oom_kill_disable
    oom_score_adj pid pids_limit platform ports post_start pre_start pre_stop privileged profiles provider pull_policy
    pull_refresh_after read_only restart runtime scale secrets security_opt shm_size stdin_open stop_grace_period stop_signal
    storage_opt sysctls tmpfs tty ulimits use_api_socket user userns_mode uts volumes volumes_from working_dir`,
  build: `additional_contexts args cache_from cache_to context dockerfile dockerfile_inline entitlements extra_hosts isolation
    labels network no_cache no_cache_filter platforms privileged provenance pull sbom secrets shm_size ssh tags target ulimits`,
  deploy: 'endpoint_mode labels mode placement replicas resources restart_policy rollback_config update_config',
  healthcheck: 'disable interval retries start_interval start_period test timeout',
  membership: `aliases driver_opts gw_priority interface_name ipv4_address ipv6_address link_local_ips mac_address priority`,
  mount: 'bind consistency image read_only source target tmpfs type volume',
  network: 'attachable driver driver_opts enable_ipv4 enable_ipv6 external internal ipam labels name',
  volume: 'driver driver_opts external labels name',
} as const

test.each(Object.entries(specification))('schism knows every %s key of the Compose specification', (part, keys) => {
  const raw = Object.fromEntries(keys.split(/\s+/).map((key) => [key, 'something']))
  const found = findIgnoredKeys(part as keyof typeof specification, raw)
  expect(found.filter((one) => 'expected' in one)).toEqual([])
})

test('an ignored key is not reported if it has its default value', () => {
  expect(findIgnoredKeys('service', { ipc: null, privileged: false, network_mode: 'bridge' })).toEqual([])
  expect(findIgnoredKeys('service', { ipc: 'host', privlieged: true }).map(({ path }) => path.join())).toEqual([
    'ipc',
    'privlieged',
  ])
})
