/** The ways to look inside a run on virtual time. None of them changes the run before it triggers. */
import type { SituationCoverage } from '../judge/situations.ts'
import type { RecordedEvent } from '../plugin/recording.ts'

export interface RunControls {
  /** In a simulation: is told what the nodes receive and reach, in place of a log of messages. */
  readonly situations?: Pick<SituationCoverage, 'recordMessage' | 'recordAssertion'>
  /** The file that gets one line for each system call that the supervisor schedules. */
  readonly traceFile?: string
  /** Whether the logs also get the nodes' packets and disk calls. A captured run takes the same steps as any other. */
  readonly isCaptured?: boolean
  /** From this time on, the order of the threads and the fate of messages follow another seed. */
  readonly branch?: { readonly atNs: number; readonly seed: number }
  /** Gets what the supervisor sees, with its time in ns. A recorded run takes the same steps as any other. */
  readonly record?: (event: RecordedEvent, time: number) => void
  /** Gets what code the nodes have run, when the cluster is removed. Such a run takes the same steps as any other. */
  readonly onCode?: (code: ExecutedCodeInfo) => void
  /** Gets a digest of the code and the settings of all nodes and clients, if there can be one. */
  readonly onBuild?: (digest: string | undefined) => void
  /** After a warm start, a program's first restart continues a parked process, in place of starting one. */
  readonly usesSpares?: boolean
  /** The run is abandoned after this many system calls, apart from those that starting its nodes takes. */
  readonly maxSystemCalls?: number
  /** Gets what the run has cost, when the cluster is removed. */
  readonly onCost?: (cost: RunCost) => void
  /** Gets the digest of all steps and all output of the nodes, when the cluster is removed. */
  readonly onDigest?: (digest: string) => void
  /**
   * `onCode` also gets the functions of Node programs. Unlike the other controls, this changes the run from its start.
   */
  readonly coversNode?: boolean
  /**
   * Stops all nodes at this time, and calls `visit`. The run then goes on, as if the visit had changed nothing. `visit`
   * may return the time of the next stop.
   */
  readonly stop?: { readonly atNs: number; visit(run: StoppedRun): Promise<number | undefined> }
}

export interface RunCost {
  /** Is the same on every host. It leaves out the start of the cluster if an earlier run has had the same one. */
  readonly systemCalls: number
  /** How often the cluster was started, and how often a snapshot was restored. */
  readonly boots: number
  readonly restores: number
  /** Why the run's start could not be saved or restored: the node, the cause and a remedy. */
  readonly snapshotProblem?: string
}

export interface ExecutedCodeInfo {
  /** The nodes that have run native code with several threads. `isOwn` says that the user has built it. */
  readonly threaded: readonly { readonly node: string; readonly isOwn: boolean }[]
  /** Whether any of the user's own nodes has run Node. */
  readonly hasNode: boolean
  /** For each function of the user's own code, as `FILE:LINE NAME`: whether the run has reached it. */
  readonly functions: Readonly<Record<string, boolean>>
}

export interface StoppedRun {
  readonly nodes: readonly StoppedNode[]
  saveLogs(folder: string): Promise<void>
}

export interface StoppedNode {
  readonly name: string
  /** A path on this host under which the node's files are visible during the visit. */
  readonly folder: string
  /** The IDs of its processes on this host, the oldest first. They are stopped, and a debugger can attach to them. */
  readonly pids: readonly number[]
}

/** A shell writes an instant into this file of its folder, to stop there next. */
export const NEXT_STOP_FILE = 'next'

export interface ShellRequest {
  /** A new folder, in which the shell finds the nodes' files, logs and processes. */
  readonly folder: string
  /** Without a command, the shell is interactive. */
  readonly command: string | undefined
  readonly signal: AbortSignal
}
