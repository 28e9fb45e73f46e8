/** One node or helper of a real system under the supervisor: its process, its log, and commands that run beside it. */

import { readdirSync } from 'node:fs'
import type { CrashSite } from '../../../../checkers/shared/crash-site.ts'
import type { Exit } from '../../../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../../../results/defined.ts'
import { milliseconds } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import type { PrintedLine } from '../../../plugin/capabilities/logs.ts'
import type { Ending, NodeProcess, ProcessState } from '../../../plugin/capabilities/processes.ts'
import {
  chooseGraceMs,
  findStartCheck,
  type HealthCheck,
  type Lifecycle,
  planLifecycle,
} from '../../shared/lifecycle.ts'
import { quoteLoggedError, SEARCHED_LINES } from '../../shared/logged-error.ts'
import type { StartingNode } from '../../shared/ready.ts'
import { chooseRestartPolicy, type RestartPolicy } from '../../shared/restarts.ts'
import type { World } from '../environment.ts'
import { findSignalNumber, SIGNAL_EXIT_BASE } from '../signals.ts'
import type { ProcessTree } from '../trees.ts'
import { emptyFolder, type Jail, type JailPlan, NO_DATA_FOLDER } from './jail.ts'
import { NodeLog } from './log.ts'

export interface NodeContext extends World {
  onLine(line: PrintedLine): void
  /** Is called before each process starts. */
  onStart(jail: Jail): void
  /** Reports an exit that schism has not asked for. */
  onExit(exit: Exit): void
}

const toExitCode = (code: number | null, signal: NodeJS.Signals | null): number =>
  code ?? SIGNAL_EXIT_BASE + (signal ? findSignalNumber(signal) : 0)

export class ServerNode implements StartingNode {
  readonly name: string
  readonly address: string
  readonly restartPolicy: RestartPolicy | undefined
  readonly maxRestarts: number | undefined
  readonly isOneShot: true | undefined
  readonly lifecycle: Lifecycle
  readonly startCheck: HealthCheck | undefined
  readonly mayFinish: true | undefined
  readonly log: NodeLog
  /** Set while the node is down after an exit that schism has not asked for. */
  lastExit: Exit | undefined
  /** Of the last process; undefined while one runs, and before the first. */
  exitCode: number | undefined
  /** When the last process started, ns. */
  startedAt = 0
  private tree: ProcessTree | undefined
  private readonly commands = new Set<ProcessTree>()
  private ended = Promise.resolve()
  private isEnding = false
  private firstLine = 0

  constructor(
    readonly plan: JailPlan,
    readonly jail: Jail,
    private readonly context: NodeContext,
  ) {
    this.name = plan.peer.name
    this.address = plan.peer.address
    this.restartPolicy = chooseRestartPolicy(plan.spec)
    this.maxRestarts = plan.spec.settings?.maxRestarts
    this.isOneShot = plan.spec.settings?.isOneShot
    this.lifecycle = planLifecycle(plan.spec, plan.image.settings)
    this.startCheck = findStartCheck(this.lifecycle, plan.spec, plan.peer.serves)
    this.mayFinish = plan.spec.settings?.mayFinish
    this.log = new NodeLog(context.clock, (text) => context.onLine({ node: this.name, text }))
  }

  /** Does nothing if the node runs. */
  async start(): Promise<void> {
    if (this.isEnding) await this.ended
    if (this.tree !== undefined) return
    const { supervisor, clock, giveUp } = this.context
    const begun = clock.now()
    this.startedAt = begun
    this.context.onStart(this.jail)
    this.jail.boot()
    this.exitCode = undefined
    this.lastExit = undefined
    this.firstLine = this.log.count
    this.ended = new Promise((resolve) => {
      this.tree = supervisor.startTree(this.jail.tree, {
        onOutput: (fd, bytes) => this.log.add(fd, bytes),
        onStuck: (reason) => giveUp(`${this.name} ${reason}`),
        onCrash: () => {
          this.isEnding = true
        },
        onExit: (code, signal, site) => {
          this.handleExit(toExitCode(code, signal), signal, site, clock.now() - begun)
          resolve()
        },
      })
    })
  }

  async kill(): Promise<void> {
    this.isEnding = this.tree !== undefined
    this.tree?.signal('SIGKILL')
    await this.ended
  }

  async terminate(graceMs: number): Promise<Ending> {
    const { clock, supervisor } = this.context
    const begun = clock.now()
    const { pid } = await this.readState()
    if (pid === undefined || this.tree === undefined) return { node: this.name, by: 'was gone', afterMs: 0 }
    let by: Ending['by'] = 'itself'
    this.isEnding = true
    supervisor.send('signal_process', { pid, signal: findSignalNumber(this.lifecycle.stopSignal) })
    this.setPaused(false)
    const cancel = clock.after(milliseconds(chooseGraceMs(this.lifecycle, graceMs)), () => {
      by = 'killed'
      void this.kill()
    })
    await this.ended
    cancel()
    return { node: this.name, by, afterMs: Math.round((clock.now() - begun) / 1e6) }
  }

  setPaused(isPaused: boolean): void {
    for (const tree of [this.tree, ...this.commands]) tree?.setPaused(isPaused)
  }

  async readState(): Promise<ProcessState> {
    const { firstPid: pid, isPaused } = await this.askForProcesses()
    if (pid === 0) return { state: 'gone', pid: undefined, cpuNs: undefined }
    return { state: isPaused ? 'paused' : 'running', pid, cpuNs: undefined }
  }

  async listProcesses(): Promise<readonly NodeProcess[]> {
    const { lines } = await this.askForProcesses()
    return [...lines.matchAll(/^(\d+) ([01]) (.*)$/gm)].toReversed().map(([, pid, stopped, command]) => ({
      pid: Number(pid),
      command: command!.trim(),
      isStopped: stopped === '1',
    }))
  }

  /** @throws EnvironmentError if the node runs, or has no data folder */
  wipe(): void {
    if (this.tree !== undefined) throw new EnvironmentError(`${this.name} runs`)
    emptyFolder(this.context.supervisor, this.requireDataFolder())
  }

  async isWiped(): Promise<boolean> {
    const { supervisor } = this.context
    const folder = this.requireDataFolder()
    let isEmpty = false
    const countNames = () => readdirSync(supervisor.toHostPath(folder)).length
    await supervisor.readFiles(`count ${folder}`, countNames, (count) => (isEmpty = count === 0))
    return isEmpty
  }

  /**
   * Runs a command in the node's jail, and returns its output.
   * @throws EnvironmentError if it fails, or the node is down
   */
  exec(argv: readonly string[]): Promise<string> {
    const { supervisor, giveUp } = this.context
    const printed: Record<1 | 2, Buffer[]> = { 1: [], 2: [] }
    return new Promise((resolve, reject) => {
      if (this.tree === undefined) throw new EnvironmentError(`${this.name} is not running`)
      const tree = supervisor.startTree(
        { ...this.jail.tree, argv },
        {
          onOutput: (fd, bytes) => printed[fd].push(bytes),
          onStuck: (reason) => giveUp(`${argv[0]} on ${this.name} ${reason}`),
          onExit: (code, signal) => {
            this.commands.delete(tree)
            const [output, errors] = [`${Buffer.concat(printed[1])}`, `${Buffer.concat(printed[2])}`]
            if (code === 0) return resolve(output)
            const how = `${toExitCode(code, signal)}: ${(errors || output).trim()}`
            reject(new EnvironmentError(`${this.name}: ${argv.join(' ')} ended with exit code ${how}`))
          },
        },
      )
      this.commands.add(tree)
    })
  }

  /** The last lines of the current or last process. */
  readOutput(): readonly string[] {
    return this.log.readLast(Math.min(SEARCHED_LINES, this.log.count - this.firstLine))
  }

  async readExitCode(): Promise<number | undefined> {
    return this.exitCode
  }

  async readLastLines(count: number): Promise<readonly string[]> {
    return this.log.readLast(count)
  }

  private askForProcesses() {
    return this.context.supervisor.ask('list_processes', { tree: this.tree?.id ?? 0 })
  }

  private requireDataFolder(): string {
    if (this.jail.dataFolder !== undefined) return this.jail.dataFolder
    throw new EnvironmentError(`cannot wipe ${this.name}: ${NO_DATA_FOLDER}`, 'unsupported')
  }

  private handleExit(exitCode: number, signal: NodeJS.Signals | null, site: CrashSite | undefined, upNs: number): void {
    const wasAsked = this.isEnding
    this.tree = undefined
    this.exitCode = exitCode
    this.isEnding = false
    this.log.finishLines()
    for (const command of this.commands) command.signal('SIGKILL')
    if (wasAsked) return
    this.lastExit = {
      kind: 'exit',
      node: this.name,
      exitCode,
      ...omitUndefined({ signal: signal ?? undefined, site, isSupervised: this.plan.spec.isSupervised }),
      ...quoteLoggedError(this.readOutput()),
      upMs: Math.round(upNs / 1e6),
    }
    this.context.onExit(this.lastExit)
  }
}
