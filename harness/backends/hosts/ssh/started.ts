/** A node that schism starts on a host from the system's `spec`, and removes after the run. */
import { posix } from 'node:path'
import { withMistake } from '../../../../checkers/core/mistakes.ts'
import { omitUndefined } from '../../../../results/defined.ts'
import { milliseconds, monotonicMs, realClock, sleep } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { NodeSpec } from '../../../plugin/container.ts'
import type { Peer } from '../../../plugin/members.ts'
import type { PortRange } from '../../shared/agent/addresses.ts'
import { type Lifecycle, planLifecycle } from '../../shared/lifecycle.ts'
import { chooseRestartPolicy, type RestartPolicy } from '../../shared/restarts.ts'
import type { Host } from './host.ts'
import { HostNode } from './node.ts'
import { listSockets, requireFreePorts } from './sockets.ts'

interface StartPlan {
  readonly spec: NodeSpec
  readonly peers: readonly Peer[]
  readonly ports: readonly PortRange[]
  /** The name of the run's own folder inside the data folder. */
  readonly namespace: string
}

/** How long the last output of a dead node may take to arrive. */
const DRAIN_MS = 10_000

export class StartedNode extends HostNode {
  readonly lifecycle: Lifecycle
  readonly restartPolicy: RestartPolicy | undefined
  private ownFolder: string | undefined
  private exitCode: number | undefined

  constructor(
    name: string,
    host: Host,
    private readonly plan: StartPlan,
  ) {
    super(name, host)
    this.lifecycle = planLifecycle(plan.spec, {})
    this.restartPolicy = chooseRestartPolicy(plan.spec)
    host.agent.onEvent = ({ code, bytes }) => (code < 0 ? this.output.write(bytes) : this.handleExit(code))
  }

  async prepare(): Promise<void> {
    const { agent, label } = this.host
    const { spec, peers, ports, namespace } = this.plan
    const { argv, env = {}, user = '0', dataFolder, files = {}, settings: { workingFolder = '/' } = {} } = spec
    requireFreePorts(label, await listSockets(agent), ports)
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
    const names = peers.map(({ name, address }) => `${address} ${name}\n`).join('')
    await agent.ask('define', [this.name, user, workingFolder, names, `${variables.length}`, ...variables, ...argv])
    if (dataFolder !== undefined) this.ownFolder = await agent.ask('data', [posix.resolve(dataFolder), namespace])
    for (const [path, text] of Object.entries(files))
      await this.writeFiles({ [path]: typeof text === 'string' ? text : await text() })
  }

  async writeFiles(files: Readonly<Record<string, string>>): Promise<void> {
    for (const [path, text] of Object.entries(files)) await this.host.agent.ask('put', [this.locate(path), text])
  }

  locate(path: string): string {
    const inside = posix.relative(this.plan.spec.dataFolder ?? '/', path)
    return this.ownFolder && inside.split('/')[0] !== '..' ? posix.join(this.ownFolder, inside) : posix.resolve(path)
  }

  async inspect(): Promise<void> {
    const { execution } = this
    if (execution === undefined || (await this.host.agent.observe(execution.pid))) return
    for (const deadline = monotonicMs() + DRAIN_MS; this.execution === execution && monotonicMs() < deadline;)
      await sleep(realClock(), milliseconds(5))
  }

  async readExitCode(): Promise<number | undefined> {
    return this.exitCode
  }

  exec(argv: readonly string[]): Promise<string> {
    return this.host.agent.ask('inside', argv)
  }

  async wipe(): Promise<void> {
    if (this.pid !== undefined) throw new EnvironmentError(`${this.name} runs: its data cannot be taken away`)
    await this.findInData('-delete')
  }

  async isWiped(): Promise<boolean> {
    return (await this.findInData('-print', '-quit')) === ''
  }

  protected async launch(): Promise<void> {
    const startedMs = monotonicMs()
    this.exitCode = undefined
    this.began(Number(await this.host.agent.ask('launch')), startedMs)
    // The exit may have arrived together with the answer.
    if (this.exitCode !== undefined) this.handleExit(this.exitCode)
  }

  private handleExit(code: number): void {
    this.exitCode = code
    this.ended(code, omitUndefined({ isSupervised: this.plan.spec.isSupervised }))
  }

  private findInData(...action: readonly string[]): Promise<string> {
    if (this.ownFolder === undefined)
      throw withMistake(new EnvironmentError(`${this.name} has no data folder`), 'no-data-folder')
    return this.host.agent.ask('run', ['', 'find', this.ownFolder, '-xdev', '-mindepth', '1', ...action])
  }
}
