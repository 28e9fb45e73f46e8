/** A node on a host: what is the same whether schism has started it (`started.ts`) or not (`attached.ts`). */
import type { Exit } from '../../../../checkers/shared/fault-events.ts'
import { milliseconds, monotonicMs, realClock, sleep } from '../../../base/clock.ts'
import { EnvironmentError } from '../../../base/errors.ts'
import { createSerialQueue } from '../../../base/promises.ts'
import type { Ending, NodeProcess, Processes, ProcessState } from '../../../plugin/capabilities/processes.ts'
import { findNode } from '../../cluster.ts'
import { describeExitCode, KILLED } from '../../shared/agent/exit-codes.ts'
import { SignalFreezer } from '../../shared/agent/signal-freezer.ts'
import { chooseGraceMs, type Lifecycle, sumDeclaredGraceMs } from '../../shared/lifecycle.ts'
import { quoteLoggedError, SEARCHED_LINES } from '../../shared/logged-error.ts'
import type { RestartPolicy } from '../../shared/restarts.ts'
import type { Host } from './host.ts'
import { NodeOutput } from './output.ts'

const POLL_MS = 10
/** How long a process may take to die of SIGKILL. */
const KILL_MS = 30_000

/** One process of a node, from its start to its exit. */
interface Execution {
  readonly pid: number
  readonly startedMs: number
  /** How schism has asked it to end. */
  request?: 'kill' | 'stop'
}

export abstract class HostNode {
  readonly output = new NodeOutput()
  /** Gets each exit that schism has not asked for. */
  onExit: ((exit: Exit) => void) | undefined
  abstract readonly lifecycle: Lifecycle
  abstract readonly restartPolicy: RestartPolicy | undefined
  protected execution: Execution | undefined
  /** Starts and kills of overlapping faults take turns. */
  protected readonly inTurn = createSerialQueue()
  private lastStartMs = 0

  constructor(
    readonly name: string,
    readonly host: Host,
  ) {}

  /** Checks the host and sets it up. It starts nothing. */
  abstract prepare(): Promise<void>
  /** Starts a process, and calls `began`. */
  protected abstract launch(): Promise<void>
  /** Returns once an exit that has happened is reported. */
  abstract inspect(): Promise<void>
  abstract exec(argv: readonly string[]): Promise<string>
  abstract wipe(): Promise<void>
  abstract isWiped(): Promise<boolean>
  abstract writeFiles(files: Readonly<Record<string, string>>): Promise<void>
  /** The path on the host of a file that the node sees at this path. */
  abstract locate(path: string): string
  /** Undefined while the node runs. */
  abstract readExitCode(): Promise<number | undefined>
  /** Looks for an exit or a new process, where nothing reports them. It is called several times a second. */
  watch(): void {}
  protected async prepareEnd(): Promise<void> {}

  get pid(): number | undefined {
    return this.execution?.pid
  }

  readOutput(): readonly string[] {
    return this.output.readLast(SEARCHED_LINES, this.lastStartMs)
  }

  start(): Promise<void> {
    return this.inTurn(async () => {
      await this.inspect()
      if (this.execution === undefined) await this.launch()
    })
  }

  kill(): Promise<void> {
    return this.inTurn(async () => {
      if (!(await this.requestEnd('kill'))) return
      const pids = (await this.host.agent.listProcesses(0)).map(({ pid }) => pid)
      await this.signal(pids, 'SIGKILL')
      if (!(await this.awaitEnd(KILL_MS))) throw new EnvironmentError(`${this.name} does not die of SIGKILL`)
    })
  }

  /** @param resume lets a paused node handle its stop signal */
  async terminate(graceMs: number, resume: () => Promise<unknown>): Promise<Ending> {
    const begun = monotonicMs()
    const ended = (by: Ending['by']): Ending => ({ node: this.name, by, afterMs: Math.round(monotonicMs() - begun) })
    const execution = await this.inTurn(() => this.requestEnd('stop'))
    if (execution === undefined) return ended('was gone')
    await this.signal([execution.pid], this.lifecycle.stopSignal)
    await resume()
    if (await this.awaitEnd(chooseGraceMs(this.lifecycle, graceMs), execution)) return ended('itself')
    await this.kill()
    return ended('killed')
  }

  async list(): Promise<readonly NodeProcess[]> {
    const { agent } = this.host
    const found = (await agent.listProcesses(0)).map(async (one): Promise<readonly NodeProcess[]> => {
      const state = (await agent.observe(one.pid))?.state
      return state === undefined || 'ZX'.includes(state) ? [] : [{ ...one, isStopped: state === 'T' }]
    })
    return (await Promise.all(found)).flat()
  }

  async signal(pids: readonly number[], signal: string): Promise<void> {
    if (pids.length > 0) await this.host.agent.ask(`signal ${signal.replaceAll(/^SIG|\W/g, '')} ${pids.join(' ')}`)
  }

  protected began(pid: number, startedMs: number): void {
    this.execution = { pid, startedMs }
    this.lastStartMs = startedMs
  }

  /** @param exitCode undefined if schism is not the parent of the process */
  protected ended(exitCode: number | undefined, more: Partial<Exit> = {}): void {
    const { execution } = this
    this.execution = undefined
    this.output.flush()
    if (execution === undefined || execution.request === 'stop') return
    if (execution.request === 'kill' && (exitCode ?? KILLED) === KILLED) return
    this.onExit?.({
      kind: 'exit',
      node: this.name,
      ...(exitCode !== undefined && describeExitCode(exitCode, 'outsider')),
      ...quoteLoggedError(this.readOutput()),
      upMs: Math.round(monotonicMs() - execution.startedMs),
      ...more,
    })
  }

  private async requestEnd(request: 'kill' | 'stop'): Promise<Execution | undefined> {
    await this.inspect()
    const { execution } = this
    if (execution === undefined) return undefined
    await this.prepareEnd()
    execution.request ??= request
    return execution
  }

  private async awaitEnd(withinMs: number, execution = this.execution): Promise<boolean> {
    for (const deadline = monotonicMs() + withinMs; ; await sleep(realClock(), milliseconds(POLL_MS))) {
      await this.inspect()
      if (execution === undefined || this.execution !== execution) return true
      if (monotonicMs() > deadline) return false
    }
  }
}

/** The process faults of the one node on a host. A pause is SIGSTOP, because the node has no cgroup of its own. */
export const createHostProcesses = (node: HostNode): Processes => {
  const freezer = new SignalFreezer({ list: () => node.list(), signal: (pids, signal) => node.signal(pids, signal) })
  const onEach = async (names: readonly string[], work: (one: HostNode) => Promise<unknown>): Promise<void> => {
    await Promise.all(names.map((name) => work(findNode([node], name))))
  }
  const resume = () => freezer.resume([node.name])
  return {
    kill: (names) => onEach(names, (one) => one.kill()),
    declaredGraceMs: sumDeclaredGraceMs([node]),
    terminate: (names, graceMs) => Promise.all(names.map((name) => findNode([node], name).terminate(graceMs, resume))),
    start: (names) => onEach(names, (one) => one.start()),
    pause: (names) => onEach(names, ({ name }) => freezer.pause([name])),
    resume: (names) => onEach(names, resume),
    state: async (name): Promise<ProcessState> => {
      const { pid } = findNode([node], name)
      const reading = pid === undefined ? undefined : await node.host.agent.observe(pid)
      if (reading === undefined) return { state: 'gone', pid: undefined, cpuNs: undefined }
      const isPaused = 'Tt'.includes(reading.state) && freezer.holds(name, pid!)
      return { state: isPaused ? 'paused' : 'running', pid, cpuNs: reading.cpuNs }
    },
    list: (name) => freezer.list(name),
    signal: (pids, signal) => freezer.signal(pids, signal),
    wipe: (names) => onEach(names, (one) => one.wipe()),
    isWiped: (name) => findNode([node], name).isWiped(),
  }
}
