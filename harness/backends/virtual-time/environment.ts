/**
 * `--backend virtual-time`: the clock of a run whose nodes run under the supervisor, and the check whether this host
 * can do that.
 */
import { dirname } from 'node:path'
import { seconds, sleep } from '../../base/clock.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { whyNotSupportedLinux } from '../../base/platform.ts'
import type { ClusterRequest, ConnectionMonitor, Environment, RunningCluster } from '../cluster.ts'
import type { RunControls } from '../controls.ts'
import type { Idling } from '../idling.ts'
import { EventStorm, Scheduler } from '../shared/simulated/scheduler.ts'
import { ensureSupervisor } from './build.ts'
import { Capture } from './capture/capture.ts'
import { ExecutedCodeTracker } from './code/watch.ts'
import { KernelDifferenceLog } from './differences.ts'
import { letIdle } from './idle.ts'
import { listWithheldFiles } from './in-engine/controller.ts'
import type { Journal } from './journal.ts'
import type { DiskRules } from './nodes.ts'
import { Supervisor } from './supervisor.ts'
import { withRemedy } from './user-namespaces.ts'

/** The virtual time that a run may take beyond its time limit, to start and to recover. */
const OVERTIME_S = 1800
/** A virtual second with more events would take minutes. */
const MAX_EVENTS_PER_SECOND = 2_000_000

export interface SupervisedRun {
  readonly seed: number
  readonly timeLimitS: number
  readonly startDate?: Date | undefined
  /** Returns the advice for what the supervisor cannot run. */
  readonly advise: () => string
  readonly controls: RunControls
  /** Lets the run share its beginning with earlier ones. */
  readonly journal?: Journal | undefined
  readonly diskRules: DiskRules
}

/** What a cluster on virtual time gets from its environment. */
export interface World {
  readonly clock: Scheduler
  readonly supervisor: Supervisor
  readonly diskRules: DiskRules
  /** Its `lost` aborts after `giveUp`. */
  readonly contact: ConnectionMonitor
  /** Undefined unless the run is recorded. */
  readonly record: RunControls['record']
  readonly usesSpares: RunControls['usesSpares']
  /** Undefined unless the run is captured. The cluster must call `attach`. */
  readonly capture: Capture | undefined
  /** The cluster must call `watch` before any process tree starts. */
  readonly code: ExecutedCodeTracker
  /** Ends the run without a verdict. @param reason a sentence about what the supervisor cannot run */
  giveUp(reason: string): void
  /**
   * The listener gets a new seed when the run branches. The cluster should draw its delays from that seed from then on.
   */
  onBranch(listener: (seed: number) => void): void
}

/**
 * Builds and starts a supervisor, and returns the environment that runs on its clock. The cluster's `down` must close
 * the supervisor.
 * @param hasRights whether a node could elsewhere make the calls that an ordinary container refuses
 * @throws EnvironmentError if this host cannot run the supervisor
 */
export const supervisedEnvironment = async (
  { seed, timeLimitS, startDate, advise, controls, journal, diskRules }: SupervisedRun,
  createCluster: (world: World, request: ClusterRequest) => RunningCluster,
  hasRights: (node: string) => boolean = () => true,
): Promise<Environment> => {
  const executable = await ensureSupervisor()
  const clock = new Scheduler(seconds(timeLimitS + OVERTIME_S), MAX_EVENTS_PER_SECOND)
  const loss = new AbortController()
  const contact = { lost: loss.signal, watch: () => () => {}, confirm: async () => {} }
  const giveUp = (reason: string): void => {
    // The other nodes would probably get stuck, too, and each would use up the watchdog's limit.
    clock.companion = undefined
    loss.abort(new EnvironmentError(`${reason}${advise()}`, 'abandoned'))
  }
  return {
    clock,
    drive: (work) =>
      clock.run(work).catch((error: unknown) => {
        // In real time the system would merely be slow, so a storm proves nothing here.
        if (error instanceof EventStorm) giveUp(`the nodes caused ${error.message}`)
        throw loss.signal.reason ?? error
      }),
    up: async (request) => {
      const { traceFile, branch, stop, record, usesSpares } = controls
      const differences = new KernelDifferenceLog(hasRights, advise)
      const options = {
        executable,
        seed,
        startDate,
        traceFile,
        journal,
        onDifference: differences.add.bind(differences),
      }
      const supervisor = await clock.standStill(Supervisor.start(clock, options))
      const { signal } = request
      const hurry = (): void => supervisor.limitTurns(signal.reason)
      if (signal.aborted) hurry()
      else signal.addEventListener('abort', hurry)
      const onBranch = (listener: (seed: number) => void): void =>
        void (branch && clock.at(branch.atNs, () => listener(branch.seed)))
      onBranch((other) => supervisor.reseed(other))
      const code = new ExecutedCodeTracker(supervisor, clock, controls)
      const capture = controls.isCaptured ? new Capture(supervisor) : undefined
      const watchers = { record, capture, code }
      const world = { clock, supervisor, diskRules, contact, usesSpares, ...watchers, giveUp, onBranch }
      const watched = code.attach(differences.attach(createCluster(world, request)))
      const cluster = followPhases(watched, world, controls)
      if (stop) stopAt(stop.atNs, { stop, world, cluster, signal, onError: (why) => loss.abort(why) })
      // Node keeps a combined signal for as long as it has a listener, and this one would keep the whole run.
      return { ...cluster, down: () => cluster.down().finally(() => signal.removeEventListener('abort', hurry)) }
    },
  }
}

/** Faults restart nodes, so a run may also repeat the work of its start this often. */
const MAX_STARTS = 10
/** Ten more minutes of quiet are twenty times the usual settling time. */
const LONGER_RUN_FACTOR = 20

/** Call this once the cluster has started. The history up to the limit is still judged. */
const limitWork = ({ supervisor, giveUp }: World, maxSystemCalls: number): void => {
  let limit: number | undefined
  supervisor.onProgress = (systemCalls) => {
    limit ??= maxSystemCalls + MAX_STARTS * systemCalls
    if (systemCalls > limit) giveUp(`the run has reached its limit of ${limit} system calls`)
  }
}

/** How long `awaitIdle` waits at first and between two looks, and how often it looks. */
const IDLE = { firstS: 0.1, laterS: 0.013, looks: 40 }

const awaitIdle = async ({ supervisor, clock }: World): Promise<void> => {
  await sleep(clock, seconds(IDLE.firstS))
  for (let look = 0; look < IDLE.looks && !supervisor.isIdle; look++) await sleep(clock, seconds(IDLE.laterS))
  await clock.standStill(supervisor.markBranchPoint())
}

const followPhases = (
  cluster: RunningCluster,
  world: World,
  { onCost, onDigest, maxSystemCalls }: RunControls,
): RunningCluster & Idling => ({
  ...cluster,
  down: () => {
    onCost?.(world.supervisor.cost)
    onDigest?.(world.supervisor.digest)
    return cluster.down()
  },
  finish: async (observe) => {
    await cluster.finish?.(observe)
    const parts = listWithheldFiles()
    if (parts.length > 0) observe({ kind: 'left-out', excuse: 'left-out-file', parts })
  },
  awaitIdle: () => awaitIdle(world),
  letIdle: (request) =>
    letIdle(
      world,
      cluster.nodes.map(({ name }) => name),
      request,
    ),
  allowLongerRun: () => maxSystemCalls !== undefined && limitWork(world, LONGER_RUN_FACTOR * maxSystemCalls),
  // A run begins to watch its nodes when the cluster is set up.
  watchNodes: (observe) => {
    world.supervisor.markReady()
    if (maxSystemCalls !== undefined) limitWork(world, maxSystemCalls)
    return cluster.watchNodes!(observe)
  },
})

interface Stopping {
  readonly stop: NonNullable<RunControls['stop']>
  readonly world: World
  readonly cluster: RunningCluster
  readonly signal: AbortSignal
  onError(error: unknown): void
}

const stopAt = (ns: number, stopping: Stopping): void => {
  const { stop, cluster, signal, onError } = stopping
  const { clock, supervisor } = stopping.world
  const visit = async (): Promise<void> => {
    clock.companion = undefined
    const nodes = await supervisor.release()
    const saveLogs = async (folder: string): Promise<void> => {
      await cluster.saveLogs(folder)
      await cluster.saveTraffic?.(folder)
    }
    const nextNs = await stop.visit({ nodes, saveLogs })
    signal.throwIfAborted()
    clock.companion = supervisor
    if (nextNs !== undefined) stopAt(nextNs, stopping)
  }
  clock.at(ns, () => clock.standStill(visit().catch(onError)))
}

let obstacle: Promise<string | undefined> | undefined

/**
 * Runs a small process tree, once per process. Returns why that fails, as a sentence without its subject, or else
 * undefined.
 */
export const whyNoVirtualTime = (): Promise<string | undefined> => {
  obstacle ??= Promise.resolve(whyNotSupportedLinux()).then(
    (why) => why ?? runProbe('sandbox').catch((error) => `does not work here (${withRemedy(messageOf(error))})`),
  )
  return obstacle
}

let serverObstacle: Promise<string | undefined> | undefined

/**
 * The same for real systems. Their process tree runs in a jail, which needs an overlay mount and more namespaces.
 */
export const whyNoSupervisedServers = (): Promise<string | undefined> => {
  serverObstacle ??= whyNoVirtualTime().then(
    (why) => why ?? runProbe('jail').catch((error) => `cannot run real systems here (${messageOf(error)})`),
  )
  return serverObstacle
}

const runProbe = async (place: 'sandbox' | 'jail'): Promise<undefined> => {
  const clock = new Scheduler(seconds(1))
  const executable = await ensureSupervisor()
  const supervisor = await Supervisor.start(clock, { executable, seed: 0 })
  // The supervisor's folder stands in for an image, because both are in the cache.
  if (place === 'jail') supervisor.createJail(0, 'probe', { image: dirname(executable) })
  let errors = ''
  const exit = new Promise((onExit) => {
    const onOutput = (_: number, bytes: Buffer) => (errors += bytes)
    const tree = { node: 0, argv: ['/missing'], env: {}, folder: '/' }
    const onStuck = (reason: string) => (errors += `a process tree ${reason}`)
    supervisor.startTree(tree, { onOutput, onStuck, onExit })
  })
  // The sandbox is empty. So a process tree that gets as far as `execve` exits with the code of a missing command.
  const code = await clock.run(exit).finally(() => supervisor.close())
  if (code !== 127) throw new Error(errors.trim() || 'a process tree cannot be traced')
}
