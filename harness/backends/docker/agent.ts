/**
 * The agent is a container, one per run, that injects faults from outside the tested containers, so these need no
 * changes to their images and no privileges. The agent itself is as powerful as root on the host (SECURITY.md): it
 * shares the host's PID namespace, enters the nodes' network namespaces and reads cgroups. It opens a node's files only
 * in a jail (disks/jail.ts), and never runs a node's programs.
 */
import type Docker from 'dockerode'
import {
  AgentConnection,
  assembleAgent,
  type Channel,
  type ChannelEvents,
  type Agent as SharedAgent,
} from '../shared/agent/agent.ts'
import { callEngine, describeEngine, type Engine, type EngineInfo } from '../shared/engine/engine.ts'
import { type Labels, labelKeys } from '../shared/engine/labels.ts'
import { openChannel } from './channel.ts'
import { createAgentOnPodman, createWithVolumes } from './podman.ts'

export interface Agent extends SharedAgent {
  /** The full id of the agent's container. */
  readonly containerId: string
  /** Reads cgroup files (`CONTROLLER/FILE`) of the container that runs `pid`. Returns lines `CONTROLLER FILE LINE`. */
  readGroups(pid: number | 'self', files: readonly string[]): Promise<string>
  /** Controls a count of failed calls (`failed-calls.ts`). `containers.pl` lists the arguments. */
  askCounter(verb: 'watch' | 'watched' | 'unwatch', ...args: readonly (string | number)[]): Promise<string>
}

/** The extra container settings that the agent needs for disk faults. */
export type AgentStorage = Pick<Docker.HostConfig, 'DeviceCgroupRules' | 'Mounts'> & {
  readonly CapAdd: readonly string[]
}

/**
 * SYS_ADMIN enters network namespaces, SYS_PTRACE opens another user's /proc/PID/ns, NET_ADMIN sets rules, and KILL
 * signals another user's processes. SETUID and SETGID switch to that user in order to lower its process limits.
 * SYS_CHROOT confines work on a node's files.
 */
const capabilities = ['NET_ADMIN', 'SYS_ADMIN', 'SYS_PTRACE', 'KILL', 'SETUID', 'SETGID', 'SYS_CHROOT']

const hostConfig = (
  { CapAdd, DeviceCgroupRules, ...storage }: AgentStorage,
  { isRootless, product }: EngineInfo,
): Docker.HostConfig => ({
  ...storage,
  // Omit the device rules on a rootless engine, which may reject them. The ability probes then report what is
  // unavailable.
  ...(DeviceCgroupRules && !isRootless && { DeviceCgroupRules }),
  PidMode: 'host',
  NetworkMode: 'none',
  // In a namespace of its own the agent would not see the nodes' control groups. dockerode's types lack this field.
  ...({ CgroupnsMode: 'host' } as object),
  CapDrop: ['ALL'],
  CapAdd: [...capabilities, ...CapAdd],
  // The default AppArmor and SELinux profiles would block the use of these capabilities.
  SecurityOpt: ['apparmor=unconfined', 'label=disable'],
  Binds: [
    '/sys/fs/cgroup:/host/cgroup:ro',
    // Bind the host's /proc. Before version 23, rootless Docker would try to mount a new one, which needs root.
    ...(isRootless && product === 'Docker' ? ['/proc:/proc'] : []),
  ],
})

/** Starts the agent's container and opens its channel. */
export const startAgent = async (
  engine: Engine,
  options: {
    readonly name: string
    readonly image: string
    readonly labels: Labels
    readonly storage: AgentStorage
  },
): Promise<Agent> => {
  const { name, image, labels, storage } = options
  const info = await describeEngine(engine)
  const config = hostConfig(storage, info)
  const hasDevices = config.DeviceCgroupRules !== undefined
  const create = info.product === 'Podman' && hasDevices ? createAgentOnPodman : createWithVolumes
  const id = await callEngine(`start the agent ${name}`, async () => {
    const container = await create(engine, {
      name,
      Image: image,
      Cmd: ['sleep', 'infinity'],
      Labels: { ...labels, [labelKeys.agent]: 'true' },
      HostConfig: { ...config, LogConfig: { Type: 'none', Config: {} } },
    })
    await container.start()
    return container.id
  })
  const agent = new ContainerAgent(engine, name, id)
  // Make a broken agent fail now instead of during the run.
  await agent.run(['true'])
  return agent
}

class ContainerAgent extends AgentConnection implements Agent {
  constructor(
    private readonly engine: Engine,
    private readonly container: string,
    readonly containerId: string,
  ) {
    super(container)
  }

  async readGroups(pid: number | 'self', files: readonly string[]): Promise<string> {
    return (await this.request(`groups ${pid} ${files.join(' ')}`)).out
  }

  async askCounter(verb: string, ...args: readonly (string | number)[]): Promise<string> {
    return (await this.request([verb, ...args].join(' '))).out
  }

  protected connect(events: ChannelEvents): Promise<Channel> {
    return openChannel(this.engine, this.container, ['perl', '-e', readAgentProgram(), this.containerId], events)
  }
}

export const readAgentProgram = (): string => assembleAgent('docker/containers.pl')
