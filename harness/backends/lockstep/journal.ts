/**
 * Remembers what runs have asked of their supervisors, and what they got, so that runs can share their beginning.
 *
 * schism's own side of a run cannot be saved, but it is deterministic and cheap. So each run executes from its start, and gets
 * remembered replies for as long as it repeats an earlier run. Only at its first new request does it need a supervisor, which
 * restores the nearest snapshot and catches up (`timeline.ts`).
 *
 * Example: two runs lose different requests, 0.6 s and 0.7 s into the test. The second one gets the cluster's start and the
 * first 0.6 s from the tree, and executes only the rest.
 */
import { availableParallelism, totalmem } from 'node:os'
import type { Kept } from '../memory.ts'
import type { SavingSupervisor } from './saving-supervisor.ts'
import type { Reply } from './supervisor-process.ts'

/** The end of a `run`. */
export interface Done {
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
  batch?: { readonly limit: number; readonly done: Done; readonly reply: Reply }
  /** What a use of files has read, once that is known. */
  read?: { readonly value: unknown }
  /** The commands that lead a supervisor past the dead ends so far (`supervisor/spin.c`). */
  deadEnds = ''
  /** Whether the cluster is set up here. Runs part from here on. */
  isReady = false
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
export class Start extends Step {
  /** How often a restored supervisor has failed, or has not repeated a run. */
  failures = 0
  /** Whether even a new supervisor has not repeated a run. */
  isUnreliable = false
}

/** How much the runs of a journal have shared. */
export interface SharingCounts {
  snapshots: number
  restores: number
  /** Why states could not be saved, and why restored ones were dropped. */
  readonly problems: string[]
}

const MAX_PROBLEMS = 1000
const MAX_REMEMBERED_BYTES = 2 ** 26
/** Runs that differ before their cluster is ready need a supervisor each. */
const MAX_SUPERVISORS = 4

/** The memory that the snapshots of one journal may take. Each processor may have a journal. */
export const findSnapshotBudget = (): number =>
  Math.min(2 ** 31, totalmem() / availableParallelism() / 4)

export class Journal implements Kept {
  readonly counts: SharingCounts = { snapshots: 0, restores: 0, problems: [] }
  hasMisled = false
  private readonly starts = new Step()
  /** Those that no run uses, the most recent last. */
  private readonly idle: SavingSupervisor[] = []
  private runs = 0
  private bytes = 0

  /** @param name tells supervisors apart that would answer differently */
  beginRun(name: string): { readonly start: Start; readonly run: number } {
    this.hasMisled = false
    const start = this.starts.next.get(name)?.[0] ?? this.starts.add(name, new Start())
    start.lastRun = ++this.runs
    return { start: start as Start, run: this.runs }
  }

  noteBytes(step: Step, bytes: number): void {
    step.bytes += bytes
    this.bytes += bytes
  }

  noteProblem(problem: string): void {
    if (this.counts.problems.length < MAX_PROBLEMS) this.counts.problems.push(problem)
  }

  /** Takes the supervisor with the highest rank, unless all ranks are negative. */
  takeSupervisor(rank: (supervisor: SavingSupervisor) => number): SavingSupervisor | undefined {
    const ranks = this.idle.map(rank)
    const best = Math.max(0, ...ranks)
    return ranks.includes(best) ? this.idle.splice(ranks.indexOf(best), 1)[0] : undefined
  }

  /** Keeps the supervisor of a run that has ended, if it has snapshots. Frees what has not been used for longest. */
  async endRun(supervisor: SavingSupervisor | undefined): Promise<void> {
    if (supervisor?.isIdle && supervisor.hasSnapshots) this.idle.push(supervisor)
    else await supervisor?.close()
    const { idle } = this
    const isTooMuch = () =>
      idle.length > MAX_SUPERVISORS ||
      idle.reduce((sum, { bytes }) => sum + bytes, 0) > findSnapshotBudget()
    while (idle.length > 1 && isTooMuch()) await idle.shift()!.close()
    if (this.bytes <= MAX_REMEMBERED_BYTES) return
    for (let kept = this.runs; this.bytes > MAX_REMEMBERED_BYTES / 2; ) {
      kept = Math.floor(kept / 2)
      this.forgetRunsUpTo(this.runs - kept)
    }
  }

  /** Ends the supervisors. The journal can be used again. */
  async close(): Promise<void> {
    this.forgetRunsUpTo(this.runs)
    await Promise.all(this.idle.splice(0).map((supervisor) => supervisor.close()))
  }

  private forgetRunsUpTo(run: number): void {
    this.bytes = 0
    // The tree is too deep for recursion.
    const open = [this.starts]
    for (let step = open.pop(); step !== undefined; step = open.pop()) {
      this.bytes += step.bytes
      for (const [key, steps] of step.next) {
        const kept = steps.filter(({ lastRun }) => lastRun > run)
        if (kept.length === 0) step.next.delete(key)
        else step.next.set(key, kept)
        open.push(...kept)
      }
    }
  }
}
