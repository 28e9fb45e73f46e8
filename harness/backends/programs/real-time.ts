/** Runs the nodes of a user's program as plain processes of this machine, in real time. It needs no privileges. */
import type { ChildProcess } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { availableParallelism, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Clock, realClock, wallTime } from '../../base/clock.ts'
import {
  countMemoryKills,
  isPaused,
  killTree,
  signalTree,
  spawnProgram,
  startWatchdog,
  terminateGracefully,
} from '../../base/platform.ts'
import { removeFolder } from '../../base/temp-folder.ts'
import type { Environment } from '../cluster.ts'
import type { ChangedFile } from '../shared/maelstrom/changes.ts'
import type { ProgramHost, ProgramListener, ProgramProcess } from '../shared/maelstrom/host.ts'
import { explainMissingCommand } from '../shared/maelstrom/interpreter.ts'
import { createProgramCluster, type ProgramRun } from '../shared/maelstrom/processes.ts'
import { SDK_VARIABLE } from '../shared/node/sdk-writer.ts'
import type { Layers } from './layer-plan.ts'
import { createLayers, NOT_FOUND } from './layers.ts'

/** How long to wait for remaining output after a process has exited. */
const DRAIN_MS = 500
/** Longer than a shell's message about any path. */
const MAX_MESSAGE_LENGTH = 8192

export const realTimeProgramEnvironment = (program: ProgramRun): Environment => {
  const clock = realClock()
  return {
    clock,
    origin: wallTime(),
    drive: (work) => work,
    up: async (request) =>
      createProgramCluster(program, request, new RealTimeHost(program.argv, clock, request.hasAssertions === true)),
  }
}

class RealTimeHost implements ProgramHost {
  readonly facts = { cluster: 'made of processes, with schism as their network' }
  readonly setAlarm = realClock('without polling').after
  private readonly folder = mkdtempSync(join(tmpdir(), 'schism-nodes-'))
  private readonly watchdog = startWatchdog(this.folder)
  private readonly layers: Layers
  /** The running processes, each with a promise of its end. */
  private readonly children = new Map<ChildProcess, Promise<void>>()

  constructor(
    private readonly argv: readonly string[],
    readonly clock: Clock,
    private readonly hasAssertions: boolean,
  ) {
    // No node has a name that starts with a dot.
    this.layers = createLayers(argv, process.cwd(), join(this.folder, '.layers'))
  }

  listChanges(node: string): readonly ChangedFile[] {
    return this.layers.listChanges(node)
  }

  readLoad(): number {
    return Math.round((10 * loadavg()[0]!) / availableParallelism()) / 10
  }

  locateData(node: string): string {
    return join(this.folder, node)
  }

  locateAssertions(node: string): string {
    return join(this.folder, `${node}.assertions.jsonl`)
  }

  start(node: string, listener: ProgramListener): ProgramProcess {
    const { argv, cwd } = this.layers.prepare(node)
    const env = {
      ...process.env,
      PWD: cwd,
      SCHISM_DATA: this.locateData(node),
      ...(this.hasAssertions && { [SDK_VARIABLE]: this.locateAssertions(node) }),
    }
    const child = spawnProgram(argv, env, cwd)
    const memoryKills = countMemoryKills()
    // Ignore write errors. They mean that the process has exited, which the 'close' handler reports.
    child.stdin.on('error', () => {})
    child.stdout.setEncoding('utf8').on('data', listener.onOutput)
    // A shell writes its message in several parts.
    let firstErrors = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      if (!firstErrors.includes('\n')) {
        firstErrors = (firstErrors + text).slice(0, MAX_MESSAGE_LENGTH)
        if (NOT_FOUND.test(firstErrors)) return listener.onStartFailure(explainMissingCommand(this.argv[0]!))
      }
      listener.onErrorOutput(text)
    })
    child.on('error', ({ code, message }: NodeJS.ErrnoException) =>
      listener.onStartFailure(code === 'ENOENT' ? explainMissingCommand(this.argv[0]!) : message),
    )
    child.on('exit', () => {
      killTree(child)
      // Close the pipes soon, because a child that has left the process group could hold them open forever.
      setTimeout(() => [child.stdout.destroy(), child.stderr.destroy()], DRAIN_MS).unref()
    })
    child.on('close', (code, signal) => {
      this.children.delete(child)
      this.updateWatchdog()
      const isOutOfMemory = signal === 'SIGKILL' && countMemoryKills() > memoryKills
      listener.onExit({ code, signal, isOutOfMemory })
    })
    this.children.set(child, new Promise((resolve) => child.on('close', () => resolve())))
    this.updateWatchdog()
    return {
      pid: child.pid,
      countUnreadBytes: () => child.stdin.writableLength,
      write: (text) => child.stdin.write(text),
      closeInput: () => child.stdin.end(),
      terminate: () => terminateGracefully(child),
      kill: () => killTree(child),
      pause: () => signalTree(child, 'SIGSTOP'),
      resume: () => signalTree(child, 'SIGCONT'),
      isPaused: () => isPaused(child.pid!),
    }
  }

  async close(): Promise<void> {
    for (const child of this.children.keys()) killTree(child)
    await Promise.all(this.children.values())
    this.watchdog.stop()
    await removeFolder(this.folder)
  }

  private updateWatchdog(): void {
    this.watchdog.watch([...this.children.keys()].flatMap(({ pid }) => pid ?? []))
  }
}
