/**
 * Podman serves Docker's API, but accepts some settings without applying them. This file has the requests that get the
 * same effect from both engines. It was measured against Podman 4.3.
 */
import { promisify } from 'node:util'
import type { Container, ContainerCreateOptions, MountSettings } from 'dockerode'
import { describeEngine, type Engine } from './engine.ts'

export const isPodman = async (engine: Engine): Promise<boolean> =>
  (await describeEngine(engine)).product === 'Podman'

/**
 * Creates a container with its volumes. Podman ignores `VolumeOptions`: a volume would have no labels, so that nothing
 * removes it, and would not be on its own device, so that disk faults miss it.
 */
export const createWithVolumes = async (
  engine: Engine,
  options: ContainerCreateOptions,
): Promise<Container> => {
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
    // Two nodes that share a volume create it at the same time.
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

/** Limits a running container. Before 5.1, Podman lacks Docker's request. A restart lifts the limits. */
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
    // Podman's own API would look a short name up in other registries than Docker's API does.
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
