/**
 * A node that already runs on a host: the process that listens on the first of the named ports, with its descendants.
 * Its name plays no part. schism never touches its files, and leaves it running.
 */
import { monotonicMs } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import { succeeds } from '../../../base/promises.ts'
import type { Attachment } from '../../backend.ts'
import { type Lifecycle, planLifecycle } from '../../shared/lifecycle.ts'
import type { Host } from './host.ts'
import { HostNode } from './node.ts'
import { listensAt, listSockets } from './sockets.ts'

/** These listen for a server that is somewhere else, where neither signals nor rules would reach it. */
const FORWARDERS = /^(docker-proxy|rootlessport|rootlesskit|slirp4netns|pasta|conmon|sshd)/

export class AttachedNode extends HostNode {
  readonly lifecycle: Lifecycle = planLifecycle({}, {})
  readonly restartPolicy = undefined
  /** Whether it has ended by itself. A supervisor may then start it again. */
  private hasCrashed = false
  private isWatching = false

  constructor(
    name: string,
    host: Host,
    private readonly given: Attachment,
    warn: (line: string) => void,
  ) {
    super(name, host)
    this.output.isFollowed = given.logCommand !== undefined
    host.agent.onEvent = ({ code, bytes }) => {
      if (code < 0) return this.output.write(bytes)
      this.output.gap = `${name}: --log-command ended with exit code ${code}, so the rest of the log is missing`
      warn(`warning: ${this.output.gap}`)
    }
  }

  async prepare(): Promise<void> {
    const { label, address, agent } = this.host
    if (!(await this.attach()))
      throw new EnvironmentError(
        `${label}: nothing listens on ${address}:${this.given.port}; start the node, or leave --attach out`,
      )
    const { logCommand } = this.given
    if (logCommand !== undefined) await agent.ask('follow', [logCommand])
  }

  override watch(): void {
    if (this.isWatching) return
    this.isWatching = true
    void succeeds(this.inspect().then(() => this.inTurn(async () => this.hasCrashed && this.attach()))).then(() => {
      this.isWatching = false
    })
  }

  async inspect(): Promise<void> {
    const { execution } = this
    if (execution === undefined || (await this.host.agent.observe(execution.pid)) || execution !== this.execution)
      return
    this.hasCrashed = execution.request === undefined
    this.ended(undefined, { isStatusUnknown: true })
  }

  /** A supervisor may be about to restart the node, so an exit does not end the wait for readiness. */
  async readExitCode(): Promise<undefined> {}

  exec(argv: readonly string[]): Promise<string> {
    return this.host.agent.ask('run', ['', ...argv])
  }

  locate(path: string): string {
    return path
  }

  wipe = () => this.refuseFiles()
  isWiped = () => this.refuseFiles()
  writeFiles = () => this.refuseFiles()

  protected async launch(): Promise<void> {
    if (await this.attach()) return
    await this.host.agent.ask('revive', this.describeRevival())
    if (!(await this.attach())) throw new EnvironmentError(`${this.name} ended as soon as it started`)
  }

  /** The host must know how to bring the node back before the node is ended. */
  protected override async prepareEnd(): Promise<void> {
    await this.host.agent.ask('note down', this.describeRevival())
  }

  private describeRevival(): readonly string[] {
    const { startCommand } = this.given
    if (startCommand === undefined) throw new EnvironmentError(`cannot start ${this.name} without --start-command`)
    return [`${this.host.address}:${this.given.port}`, startCommand]
  }

  private async refuseFiles(): Promise<never> {
    throw new EnvironmentError(`${this.name} was not started by schism, so its files stay as they are`)
  }

  /** @returns false if nothing listens */
  private async attach(): Promise<boolean> {
    const { agent, address, label } = this.host
    const owners = (await listSockets(agent))
      .filter((one) => one.protocol === 'tcp' && one.local.port === this.given.port && listensAt(one, address))
      // systemd also holds the sockets that it passes to a service.
      .flatMap(({ owners }) => owners.filter(({ pid }) => pid !== 1))
    const pids = [...new Set(owners.map(({ pid }) => pid))]
    if (pids.length === 0) return false
    const forwarder = owners.find(({ name }) => FORWARDERS.test(name))
    if (forwarder !== undefined)
      throw new EnvironmentError(
        `${label}: ${forwarder.name} only forwards port ${this.given.port}; the node must use the network of the host`,
      )
    this.began(Number(await agent.ask(`attach ${pids.join(' ')}`)), monotonicMs())
    this.hasCrashed = false
    return true
  }
}
