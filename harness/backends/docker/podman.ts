/**
 * Workarounds for Podman, which serves Docker's API but silently ignores some settings. These functions have the same
 * effect on both engines. Tested against Podman 4.3.
 */
import { promisify } from 'node:util'
import type { Container, ContainerCreateOptions, MountSettings } from 'dockerode'
import { describeEngine, type Engine } from '../shared/engine/engine.ts'

export const isPodman = async (engine: Engine): Promise<boolean> => (await describeEngine(engine)).product === 'Podman'

/**
 * Creates a container with its volumes. Podman ignores `VolumeOptions`, so we create its volumes explicitly. Otherwise
 * they would have no labels for clean-up to find, and no device of their own for disk faults to hit.
 */
export const createWithVolumes = async (engine: Engine, options: ContainerCreateOptions): Promise<Container> => {
  if (!(await isPodman(engine))) return engine.createContainer(options)
  const { Mounts = [], Binds = [] } = options.HostConfig ?? {}
  const volumes = Mounts.filter(({ Type }) => Type === 'volume')
  for (const volume of volumes) await ensureVolume(engine, volume)
  return engine.createContainer({
    ...options,
    HostConfig: {
      ...options.HostConfig,
      Mounts: Mounts.filter((mount) => !volumes.includes(mount)),
      Binds: [...Binds, ...volumes.map(formatBind)],
    },
  })
}

const ensureVolume = async (engine: Engine, { Source, VolumeOptions }: MountSettings) => {
  try {
    await engine.createVolume({
      Name: Source,
      Labels: VolumeOptions?.Labels ?? {},
      DriverOpts: VolumeOptions?.DriverConfig?.Options ?? {},
    })
  } catch (error) {
    // Ignore the error if the volume exists: another node that shares it may have just created it.
    await engine
      .getVolume(Source)
      .inspect()
      .catch(() => Promise.reject(error))
  }
}

const formatBind = ({ Source, Target, ReadOnly, VolumeOptions }: MountSettings): string =>
  `${Source}:${Target}:${ReadOnly ? 'ro' : 'rw'}${VolumeOptions?.NoCopy ? ',nocopy' : ''}`

/** The fields of Docker's request to update a container. */
export interface Limits {
  readonly CpuPeriod?: number
  readonly CpuQuota?: number
  readonly Memory?: number
  readonly MemorySwap?: number
}

/** Sets limits on a running container; a restart clears them. Before 5.1, Podman lacks Docker's update endpoint. */
export const updateOnPodman = (engine: Engine, container: string, limits: Limits) =>
  post(engine, `containers/${container}/update`, {
    ...('CpuQuota' in limits && { cpu: { period: limits.CpuPeriod, quota: limits.CpuQuota } }),
    ...('Memory' in limits && { memory: { limit: limits.Memory, swap: limits.MemorySwap } }),
  })

/** Creates the agent's container with access to devices. Podman 4.3 drops `DeviceCgroupRules` from Docker's request. */
export const createAgentOnPodman = async (
  engine: Engine,
  { name, Image, Cmd, Labels, HostConfig = {} }: ContainerCreateOptions,
): Promise<Container> => {
  const { CapAdd, CapDrop, Binds = [], DeviceCgroupRules = [] } = HostConfig
  const created = await post(engine, 'containers/create', {
    name,
    // Pass the ID, because Podman's own API resolves short names against different registries than Docker's API.
    image: (await engine.getImage(Image!).inspect()).Id,
    command: Cmd,
    labels: Labels,
    pidns: { nsmode: 'host' },
    netns: { nsmode: 'none' },
    cgroupns: { nsmode: 'host' },
    cap_add: CapAdd,
    cap_drop: CapDrop,
    apparmor_profile: 'unconfined',
    selinux_opts: ['disable'],
    log_configuration: { driver: 'none' },
    mounts: Binds.map((bind) => {
      const [source, destination, mode] = bind.split(':')
      return { type: 'bind', source, destination, options: ['rbind', mode] }
    }),
    device_cgroup_rule: DeviceCgroupRules.map(parseDeviceRule),
  })
  return engine.getContainer((created as { Id: string }).Id)
}

/** @example parseDeviceRule('b 7:* rwm') */
const parseDeviceRule = (rule: string) => {
  const [type, major, minor, access] = rule.split(/[ :]/)
  return {
    allow: true,
    type,
    major: Number(major),
    ...(minor !== '*' && { minor: Number(minor) }),
    access,
  }
}

/** A request to Podman's own API. */
const post = (engine: Engine, path: string, body: object) =>
  promisify(engine.modem.dial.bind(engine.modem))({
    method: 'POST',
    path: `/v4.3.0/libpod/${path}`,
    options: body,
    statusCodes: { 200: true, 201: true, 404: 'not found', 500: 'server error' },
  })
