/** The tree in which `journal.ts` remembers runs. */
import type { SnapshotObstacle } from './snapshot-obstacles.ts'
import type { Reply } from './supervisor-process.ts'

/** The end of a `run`. */
export interface RunStepResult {
  readonly time: number
  readonly nextWake: number
  readonly steps: number
  readonly digest: string
}

/** A state of the supervisor: a node of the tree. A batch of commands leads to it, or a use of the sandbox's files. */
export class Step {
  /** By the commands before the `run`, or by the name of the use. The batches under one key differ in their limit. */
  readonly next = new Map<string, Step[]>()
  /** Undefined for a use of files. */
  batch?: { readonly limit: number; readonly done: RunStepResult; readonly reply: Reply }
  /** What a use of files has read, once that is known. */
  read?: { readonly value: unknown }
  /** The commands that lead a supervisor past the dead ends so far (`supervisor/probes/spin.c`). */
  deadEnds = ''
  /** Whether the cluster is set up here. Runs part from here on. */
  isReady = false
  /** Whether a run has waited for this state, so that others can continue from it. */
  isBranchPoint = false
  /** Whether a snapshot has failed here. */
  isRefused = false
  /** How often a supervisor has had to repeat the batch. */
  repeats = 0
  /** The number of the last run that came here. */
  lastRun = 0
  bytes = 0

  add(key: string, step: Step): Step {
    this.next.set(key, [...(this.next.get(key) ?? []), step])
    return step
  }

  /** A `run` that has ended before its limit gives the same reply with any later limit. */
  findBatch(commands: string, wanted: number): Step | undefined {
    return this.next.get(commands)?.find(({ batch }) => {
      const { limit, done } = batch!
      return limit === wanted || done.time < Math.min(limit, wanted)
    })
  }
}

/** The state of a new supervisor. There is one for each seed. */
export class InitialStep extends Step {
  /** How often a restored supervisor has failed, or has not repeated a run. */
  failures = 0
  /** Whether even a new supervisor has not repeated a run. */
  isUnreliable = false
  /** Why the runs from here have no snapshot to continue from. */
  obstacle: SnapshotObstacle | undefined
}
