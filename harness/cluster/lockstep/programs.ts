/** Runs the nodes of a Maelstrom program under the supervisor, on virtual time. */
import { StringDecoder } from 'node:string_decoder'
import type { Clock } from '../../clock.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import type { ContactMonitor, Environment } from '../cluster.ts'
import type { ProgramHost, ProgramListener, ProgramProcess } from '../processes/host.ts'
import { explainMissingCommand } from '../processes/interpreter.ts'
import { createProgramCluster, type ProgramRun } from '../processes/processes.ts'
import { createLockstepClocks } from './clocks.ts'
import type { LockstepControls } from './controls.ts'
import { type Lockstep, lockstepEnvironment } from './environment.ts'
import { DATA_FOLDER, type ProgramSandbox, planProgramSandbox } from './program-sandbox.ts'

/**
 * A message reaches a node this long after its delivery, as through a real pipe. Without a delay, two nodes that answer each
 * other for ever would exchange a hundred thousand messages per virtual second.
 */
const INPUT_DELAY_NS = 100_000

/** The abilities that a program has on virtual time, and lacks in real time. */
export const supervisedAbilities: readonly Ability[] = ['clock']

/** @throws EnvironmentError if this host cannot run the supervisor */
export const lockstepProgramEnvironment = (
  program: ProgramRun,
  timeLimitS: number,
  controls: LockstepControls,
): Promise<Environment> =>
  lockstepEnvironment(
    { seed: program.seed, timeLimitS, fallback: 'programs', controls },
    (lockstep, request) => {
      const names = request.system.members(request.nodes).map(({ name }) => name)
      const host = new LockstepHost(
        lockstep,
        planProgramSandbox(program.argv),
        program.argv[0]!,
        names,
      )
      const cluster = createProgramCluster(program, request, host)
      const nodes = { ...lockstep, names, processes: cluster.processes! }
      return { ...cluster, clocks: createLockstepClocks(nodes) }
    },
  )

class LockstepHost implements ProgramHost {
  readonly clock: Clock
  readonly contact: ContactMonitor
  readonly facts: ProgramHost['facts']
  readonly startHint =
    'on virtual time, a program has no network, a private /tmp and few environment variables; if it needs more, use --cluster programs'

  constructor(
    private readonly lockstep: Lockstep,
    private readonly sandbox: ProgramSandbox,
    /** The first word of the command, as the user has written it. */
    private readonly command: string,
    private readonly names: readonly string[],
  ) {
    this.clock = lockstep.clock
    this.contact = lockstep.contact
    this.facts = {
      cluster: 'made of processes on virtual time',
      'variables passed to the program': sandbox.passedVariables.join(', ') || 'none',
    }
    for (const [source, target] of sandbox.mounts) lockstep.supervisor.bind(source, target)
  }

  setAlarm(ns: number, callback: () => void): () => void {
    return this.clock.after(ns, callback)
  }

  onBranch(listener: (seed: number) => void): void {
    this.lockstep.onBranch(listener)
  }

  locateData(node: string): string {
    return this.lockstep.supervisor.toHostPath(`${DATA_FOLDER}/${node}`)
  }

  start(node: string, listener: ProgramListener): ProgramProcess {
    const { argv, env, folder } = this.sandbox
    const decoders = { 1: new StringDecoder(), 2: new StringDecoder() }
    const owner = { name: node, folder: `${DATA_FOLDER}/${node}` }
    const onErrorOutput = (text: string): void =>
      // The supervisor prints this line in place of the program.
      text === `cannot run ${argv[0]}: No such file or directory\n`
        ? listener.onStartFailure(explainMissingCommand(this.command))
        : listener.onErrorOutput(text)
    const job = this.lockstep.supervisor.startJob(
      {
        node: this.names.indexOf(node),
        argv,
        env: { ...env, SCHISM_DATA: owner.folder },
        folder,
        owner,
      },
      {
        onOutput: (fd, bytes) =>
          (fd === 1 ? listener.onOutput : onErrorOutput)(decoders[fd].write(bytes)),
        onStuck: (reason) => this.lockstep.giveUp(`${node} ${reason}`),
        onExit: (code, signal) => listener.onExit({ code, signal, isOutOfMemory: false }),
      },
    )
    let isPaused = false
    const setPaused = (value: boolean): void => {
      isPaused = value
      job.setPaused(value)
    }
    return {
      // The real IDs are those of a namespace. Evidence only needs a number that changes with each start.
      pid: job.id,
      countUnreadBytes: () => job.backlogBytes,
      write: (text) => this.clock.after(INPUT_DELAY_NS, () => job.write(Buffer.from(text))),
      terminate: () => job.signal('SIGTERM'),
      kill: () => job.signal('SIGKILL'),
      pause: () => setPaused(true),
      resume: () => setPaused(false),
      isPaused: async () => isPaused,
    }
  }

  async close(): Promise<void> {
    await this.lockstep.supervisor.close()
  }
}
