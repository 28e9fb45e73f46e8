/** Runs the nodes of a Maelstrom program under the supervisor, on virtual time. */
import { existsSync, writeFileSync } from 'node:fs'
import { StringDecoder } from 'node:string_decoder'
import type { Clock } from '../../base/clock.ts'
import { succeeds } from '../../base/promises.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import type { ClusterRequest, ConnectionMonitor, Environment, RunningCluster } from '../cluster.ts'
import type { ChangedFile } from '../shared/maelstrom/changes.ts'
import type { ProgramHost, ProgramListener, ProgramProcess } from '../shared/maelstrom/host.ts'
import { explainMissingCommand } from '../shared/maelstrom/interpreter.ts'
import { createProgramCluster, type ProgramRun } from '../shared/maelstrom/processes.ts'
import { SDK_VARIABLE } from '../shared/node/sdk-writer.ts'
import { digestBuild } from './build-digest.ts'
import { COVERAGE_SCRIPT, COVERAGE_SCRIPT_PATH, withCoverageScript } from './code/node-coverage.ts'
import type { SupervisedDisks } from './disks.ts'
import { type SupervisedRun, supervisedEnvironment, type World } from './environment.ts'
import { createSupervisedFaults } from './faults.ts'
import { isInJobContainer } from './in-engine/controller.ts'
import { listLayerChanges, mountLayers } from './program-layers.ts'
import { DATA_FOLDER, type ProgramSandbox, recallProgramSandbox } from './program-sandbox.ts'
import { parkSpare } from './spare.ts'
import type { ProcessTree, TreeListener, TreeSpec } from './trees.ts'

/**
 * A message reaches a node this long after its delivery, as through a real pipe. Without a delay, two nodes that answer
 * each other for ever would exchange a hundred thousand messages per virtual second.
 */
const INPUT_DELAY_NS = 100_000

/** @throws EnvironmentError if this host cannot run the supervisor */
export const supervisedProgramEnvironment = (program: ProgramRun, run: SupervisedRun): Promise<Environment> =>
  supervisedEnvironment(run, (world, request) => {
    const sandbox = recallProgramSandbox(program.argv, run.journal)
    run.controls.onBuild?.(digestBuild([sandbox.argv, sandbox.env], [], sandbox))
    return createCluster(program, sandbox, world, request)
  })

const locateInSandbox = (node: string): string => `${DATA_FOLDER}/${node}`

/** The file is outside the node's data folder, so that disk faults do not affect it. */
const locateSdkFile = (node: string): string => `/tmp/${node}.assertions.jsonl`

const announceVariables = ({ variables }: ProgramSandbox, { progress }: ClusterRequest): void => {
  const { passed, withheld } = variables
  if (withheld.length === 0) return
  const gets = passed.length === 0 ? 'none of your variables' : `only ${passed.join(', ')} of your variables`
  progress(`the program gets ${gets}; to pass another, start its command with "env NAME=VALUE"`)
}

const addCoverageScript = ({ supervisor }: World, sandbox: ProgramSandbox): ProgramSandbox => {
  supervisor.changeFiles('coverage script', () =>
    writeFileSync(supervisor.toHostPath(COVERAGE_SCRIPT_PATH), COVERAGE_SCRIPT),
  )
  return { ...sandbox, env: withCoverageScript(sandbox.env) }
}

const createCluster = (
  program: ProgramRun,
  planned: ProgramSandbox,
  world: World,
  request: ClusterRequest,
): RunningCluster => {
  const names = request.system.members(request.nodes).map(({ name }) => name)
  const state: Processes['state'] = (name) => processes.state(name)
  const faults = createSupervisedFaults(
    { ...world, names, processes: { state }, sharesCrashes: world.usesSpares === true && names.length === 1 },
    { ...request, seed: program.seed, hasDisks: names.length === 1, locateData: locateInSandbox },
  )
  faults.disks?.startRecording()
  world.code.watch(names.map((name) => ({ name, isOwn: true, root: '' })))
  const sandbox = world.code.coversNode ? addCoverageScript(world, planned) : planned
  announceVariables(sandbox, request)
  const host = new SupervisedHost(world, sandbox, program.argv[0]!, names, faults.disks, request.hasAssertions === true)
  const cluster = createProgramCluster(program, request, host)
  const processes = cluster.processes!
  const wipe: Processes['wipe'] = (wiped) => {
    faults.disks?.writeBack(wiped)
    return processes.wipe(wiped)
  }
  const whole = { ...cluster, ...faults, processes: { ...processes, wipe }, parkSpares: () => host.parkSpares() }
  return world.capture?.attach(whole, names) ?? whole
}

class SupervisedHost implements ProgramHost {
  readonly clock: Clock
  readonly contact: ConnectionMonitor
  readonly facts: ProgramHost['facts']
  private readonly spares = new Map<string, Awaited<ReturnType<typeof parkSpare>>>()
  readonly sandboxHint =
    'on virtual time, a program has no network, a private /tmp, few environment variables and no relative paths out of its project; ' +
    (isInJobContainer()
      ? "here it runs in the container engine, with Debian's runtime and a copy of its project; "
      : '') +
    'if it needs more, use --backend programs'

  constructor(
    private readonly world: World,
    private readonly sandbox: ProgramSandbox,
    /** The first word of the command, as the user has written it. */
    private readonly command: string,
    private readonly names: readonly string[],
    private readonly disks: SupervisedDisks | undefined,
    private readonly hasAssertions: boolean,
  ) {
    this.clock = world.clock
    this.contact = world.contact
    this.facts = {
      cluster: 'made of processes on virtual time',
      path: sandbox.env.PATH!,
      'variables passed to the program': sandbox.variables.passed.join(', ') || 'none',
      'variables withheld from the program': sandbox.variables.withheld.join(', ') || 'none',
    }
    for (const [source, target] of sandbox.mounts) world.supervisor.bind(source, target)
    mountLayers(world.supervisor, sandbox, names.length)
  }

  setAlarm(ns: number, callback: () => void): () => void {
    return this.clock.after(ns, callback)
  }

  onBranch(listener: (seed: number) => void): void {
    this.world.onBranch(listener)
  }

  locateData(node: string): string {
    return this.world.supervisor.toHostPath(locateInSandbox(node))
  }

  changeFiles(name: string, change: () => void): void {
    this.world.supervisor.changeFiles(name, change)
  }

  readFiles<T>(name: string, read: () => T, use: (value: T) => void): Promise<void> {
    return this.world.supervisor.readFiles(name, read, use)
  }

  listChanges(node: string): readonly ChangedFile[] {
    return listLayerChanges(this.world.supervisor, this.sandbox, this.names.indexOf(node))
  }

  locateAssertions(node: string): string {
    return this.world.supervisor.toHostPath(locateSdkFile(node))
  }

  async parkSpares(): Promise<void> {
    for (const node of this.names) {
      // A run that confirms a finding parks one too, so that it takes the same steps up to the crash.
      const use = await parkSpare(this.world, this.specify(node))
      if (this.world.usesSpares) this.spares.set(node, use)
    }
  }

  private specify(node: string): TreeSpec {
    const { argv, env, folder } = this.sandbox
    const owner = { name: node, folder: locateInSandbox(node) }
    const own = { SCHISM_DATA: owner.folder, ...(this.hasAssertions && { [SDK_VARIABLE]: locateSdkFile(node) }) }
    return { node: this.names.indexOf(node), argv, env: { ...env, ...own }, folder, owner }
  }

  start(node: string, listener: ProgramListener): ProgramProcess {
    const { argv } = this.sandbox
    const decoders = { 1: new StringDecoder(), 2: new StringDecoder() }
    const startedAt = this.clock.now()
    let isPlanned = false
    const onErrorOutput = (text: string): void =>
      // The supervisor prints this line in place of the program.
      text === `cannot run ${argv[0]}: No such file or directory\n`
        ? listener.onStartFailure(explainMissingCommand(this.command))
        : listener.onErrorOutput(text)
    const watcher: TreeListener = {
      onOutput: (fd, bytes) => (fd === 1 ? listener.onOutput : onErrorOutput)(decoders[fd].write(bytes)),
      onStuck: (reason) => this.world.giveUp(`${node} ${reason}`),
      onCrash: () => {
        isPlanned = true
      },
      onExit: (code, signal, site) => {
        const hadDiskErrors = this.disks?.hasFailedSince(node, startedAt) ?? false
        listener.onExit({ code, signal, site, isOutOfMemory: false, isPlanned, hadDiskErrors })
      },
    }
    const spare = this.spares.get(node)?.(watcher)
    const tree = spare ?? this.world.supervisor.startTree(this.specify(node), watcher)
    let isPaused = false
    const setPaused = (value: boolean): void => {
      isPaused = value
      tree.setPaused(value)
    }
    return {
      // The real IDs are those of a namespace. Evidence only needs a number that changes with each start.
      pid: tree.id,
      countUnreadBytes: () => tree.backlogBytes,
      write: (text) => this.clock.after(INPUT_DELAY_NS, () => tree.write(Buffer.from(text))),
      closeInput: () =>
        this.clock.after(INPUT_DELAY_NS, () => (spare ? this.endSpare(node, spare) : tree.closeInput())),
      terminate: () => tree.signal('SIGTERM'),
      kill: () => tree.signal('SIGKILL'),
      pause: () => setPaused(true),
      resume: () => setPaused(false),
      isPaused: async () => isPaused,
    }
  }

  /** An orderly exit costs as much as a recovery. It matters only to a program that may still flush its assertions. */
  private endSpare(node: string, tree: ProcessTree): void {
    const end = (hasAssertions: boolean): void => (hasAssertions ? tree.closeInput() : tree.signal('SIGKILL'))
    // If the read fails, so does the supervisor's next step.
    void succeeds(this.readFiles(`has assertions ${node}`, () => existsSync(this.locateAssertions(node)), end))
  }

  async close(): Promise<void> {
    await this.world.supervisor.close()
  }
}
