/**
 * The agent is a container, one per run, that injects faults from outside the tested containers, so these need no
 * changes to their images and no privileges. The agent itself is as powerful as root on the host (SECURITY.md): it
 * shares the host's PID namespace, enters the nodes' network namespaces and reads cgroups. It opens a node's files only
 * in a jail (disks/jail.ts), and never runs a node's programs.
 *
 * All requests share one persistent connection, because opening one takes as long as injecting a fault. If it breaks,
 * it is reopened and unanswered requests are retried once, so every request must be idempotent.
 */
import type Docker from 'dockerode'
import { EnvironmentError } from '../../base/errors.ts'
import { callEngine, describeEngine, type Engine, type EngineInfo } from '../shared/engine/engine.ts'
import { type Labels, labelKeys } from '../shared/engine/labels.ts'
import { type Channel, openChannel } from './channel.ts'
import type { ClockSample } from './clocks/skews.ts'
import { createVdsoAccess, type VdsoAccess } from './memory.ts'
import { createAgentOnPodman, createWithVolumes } from './podman.ts'
import { buildProgramCommand, readPerl } from './programs.ts'

export interface Agent {
  /** The full id of the agent's container. */
  readonly containerId: string
  /** Runs a command in the agent's container and returns its output. @throws EnvironmentError when it fails */
  run(argv: readonly string[], stdin?: string): Promise<string>
  /**
   * Whether a command exits with 0.
   * @throws EnvironmentError if the agent does not answer, so the outcome is unknown
   */
  succeeds(argv: readonly string[]): Promise<boolean>
  /**
   * Like `run`, but errors name the task instead of the command.
   * @throws EnvironmentError "cannot <task>: <its output>"
   */
  runTask(task: string, argv: readonly string[]): Promise<string>
  /**
   * Runs one of schism's Perl or shell scripts (programs.ts).
   * @throws EnvironmentError "cannot <task>: <its output>"
   */
  runProgram(task: string, file: string, args: readonly (string | number)[]): Promise<string>
  /** Runs a command in the network namespace of a process (a host pid). */
  runIn(pid: number, argv: readonly string[], stdin?: string): Promise<string>
  /** What the kernel reports about a process and its container; undefined when there is no such process. */
  observe(pid: number): Promise<ProcessReading | undefined>
  /** Lists all processes in the PID namespace of `pid`. Do not trust `command`: a process can set its own. */
  listProcesses(pid: number): Promise<readonly { readonly pid: number; readonly command: string }[]>
  /** Reads cgroup files (`CONTROLLER/FILE`) of the container that runs `pid`. Returns lines `CONTROLLER FILE LINE`. */
  readGroups(pid: number | 'self', files: readonly string[]): Promise<string>
  /** Reads the clocks of the engine's kernel, which may differ from this machine's clocks. */
  readTime(): Promise<ClockSample>
  readonly memory: VdsoAccess
  /** Aborts when the connection has broken and cannot be opened again. */
  readonly gone: AbortSignal
  close(): void
}

interface ProcessReading {
  /** The state letter from /proc/PID/stat; `Z` and `X` mean dead. */
  readonly state: string
  /** The CPU time of the whole container. */
  readonly cpuNs: number
  readonly isFrozen: boolean
}

const requestTimeoutMs = 10_000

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
  const agent = new AgentChannel(engine, name, id)
  // Make a broken agent fail now instead of during the run.
  await agent.run(['true'])
  return agent
}

interface Request {
  readonly line: string
  readonly resolve: (answer: Answer) => void
  readonly reject: (error: Error) => void
  attempts: number
}

interface Answer {
  readonly code: number
  readonly out: string
  readonly err: string
}

class AgentChannel implements Agent {
  readonly containerId: string
  readonly #engine: Engine
  readonly #container: string
  readonly #pending = new Map<number, Request>()
  #channel: Promise<Channel> | undefined
  #unread = ''
  #errorOutput = ''
  #lastId = 0
  #isClosed = false
  readonly #gone = new AbortController()
  readonly gone = this.#gone.signal

  readonly memory = createVdsoAccess(async (text) => {
    const answer = await this.#request(text)
    if (answer.code === 0) return answer.out
    throw new EnvironmentError(`${text.split(' ')[0]}: ${answer.err || answer.out}`)
  })

  constructor(engine: Engine, container: string, containerId: string) {
    this.containerId = containerId
    this.#engine = engine
    this.#container = container
  }

  run(argv: readonly string[], stdin = ''): Promise<string> {
    return this.#run('run', argv, stdin)
  }

  async succeeds(argv: readonly string[]): Promise<boolean> {
    return (await this.#request(`run ${['', ...argv].map(toHex).join(' ')}`)).code === 0
  }

  runProgram(task: string, file: string, args: readonly (string | number)[]): Promise<string> {
    return this.runTask(task, buildProgramCommand(file, args))
  }

  runTask(task: string, argv: readonly string[]): Promise<string> {
    return this.#run('run', argv, '', task)
  }

  runIn(pid: number, argv: readonly string[], stdin = ''): Promise<string> {
    return this.#run(`enter ${pid}`, argv, stdin)
  }

  async #run(verb: string, argv: readonly string[], stdin: string, task = ''): Promise<string> {
    const answer = await this.#request(`${verb} ${[stdin, ...argv].map(toHex).join(' ')}`)
    if (answer.code === 0) return answer.out
    const reason = (answer.err || answer.out).trim().replaceAll(/\s*\n\s*/g, '; ')
    if (task !== '') throw new EnvironmentError(`cannot ${task}: ${reason}`)
    // Omit inline program text, which would bury the reason.
    const command = argv.map((word) => (word.length > 200 ? '…' : word)).join(' ')
    throw new EnvironmentError(`${command} ended with exit code ${answer.code}: ${reason}`)
  }

  async observe(pid: number): Promise<ProcessReading | undefined> {
    const answer = await this.#request(`state ${pid}`)
    if (answer.code !== 0) return undefined
    const [state = '', , cpu = '', frozen] = answer.out.split(' ')
    return { state, cpuNs: Number(cpu), isFrozen: frozen === '1' }
  }

  async listProcesses(pid: number) {
    const { out } = await this.#request(`processes ${pid}`)
    return [...out.matchAll(/^(\d+) (\S+)$/gm)].map(([, number, command = '']) => ({
      pid: Number(number),
      command: fromHex(command).replaceAll('\0', ' ').trim(),
    }))
  }

  async readGroups(pid: number | 'self', files: readonly string[]): Promise<string> {
    return (await this.#request(`groups ${pid} ${files.join(' ')}`)).out
  }

  async readTime(): Promise<ClockSample> {
    const { out } = await this.#request('time')
    const [wall = '', monotonic = ''] = out.split(' ')
    return { wall: BigInt(wall), monotonic: BigInt(monotonic) }
  }

  close(): void {
    this.#isClosed = true
    this.#channel?.then(
      (channel) => channel.close(),
      () => {},
    )
    this.#failAll('the cluster is down')
  }

  async #request(text: string): Promise<Answer> {
    if (this.#isClosed) throw new EnvironmentError('the agent is closed: the cluster is down')
    const id = ++this.#lastId
    let timer: NodeJS.Timeout | undefined
    try {
      return await new Promise<Answer>((resolve, reject) => {
        const silent = `the agent ${this.#container} did not answer within ${requestTimeoutMs} ms`
        timer = setTimeout(() => reject(new EnvironmentError(silent)), requestTimeoutMs)
        this.#pending.set(id, { line: `${id} ${text}\n`, resolve, reject, attempts: 0 })
        this.#send(id)
      })
    } finally {
      clearTimeout(timer)
      this.#pending.delete(id)
    }
  }

  #send(id: number): void {
    const request = this.#pending.get(id)
    if (request === undefined) return
    request.attempts++
    this.#channel ??= this.#open()
    this.#channel.then(
      (channel) => channel.write(request.line),
      (error: Error) => {
        // This request fails, but the next one tries to connect again.
        this.#channel = undefined
        this.#giveUp(request, error)
      },
    )
  }

  #open(): Promise<Channel> {
    this.#unread = ''
    const argv = ['perl', '-e', readAgentProgram(), this.containerId]
    return openChannel(this.#engine, this.#container, argv, {
      onOutput: (bytes) => this.#read(bytes.toString()),
      onErrorOutput: (text) => {
        this.#errorOutput = text.trim()
      },
      onEnd: () => this.#reopen(),
    })
  }

  #read(text: string): void {
    const lines = (this.#unread + text).split('\n')
    this.#unread = lines.pop()!
    for (const line of lines) {
      const [id = '', code = '', out = '', err = ''] = line.split(' ')
      const answer = { code: Number(code), out: fromHex(out), err: fromHex(err) }
      this.#pending.get(Number(id))?.resolve(answer)
    }
  }

  /** Sends unanswered requests again, once, on a new connection. */
  #reopen(): void {
    this.#channel = undefined
    if (this.#isClosed) return
    // Reconnect even with nothing to send: other processes take the open connection as a sign that this run is alive
    // (leftovers.ts).
    if (this.#pending.size === 0) this.run(['true']).catch(() => {})
    for (const [id, request] of this.#pending) {
      if (request.attempts < 2) this.#send(id)
      else this.#giveUp(request, this.#broken(this.#errorOutput || 'the connection ended twice'))
    }
  }

  #giveUp(request: Request, error: Error): void {
    if (!this.#isClosed) this.#gone.abort()
    request.reject(error)
  }

  #failAll(reason: string): void {
    for (const request of this.#pending.values()) request.reject(this.#broken(reason))
  }

  #broken(reason: string): EnvironmentError {
    return new EnvironmentError(`the agent ${this.#container} is gone: ${reason}`)
  }
}

export const readAgentProgram = (): string => readPerl('clocks/vdso.pl', 'agent.pl')

const toHex = (text: string): string => (text === '' ? '-' : Buffer.from(text).toString('hex'))
const fromHex = (hex: string): string => (hex === '-' ? '' : Buffer.from(hex, 'hex').toString())
