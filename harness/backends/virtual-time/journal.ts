/**
 * Remembers what runs have asked of their supervisors, and what they got, so that runs can share their beginning.
 *
 * schism's own side of a run cannot be saved, but it is deterministic and cheap. So each run executes from its start,
 * and gets remembered replies for as long as it repeats an earlier run. Only at its first new request does it need a
 * supervisor, which restores the nearest snapshot and catches up (`timeline.ts`).
 *
 * Example: two runs lose different requests, 0.6 s and 0.7 s into the test. The second one gets the cluster's start and
 * the first 0.6 s from the tree, and executes only the rest.
 */
import { succeeds } from '../../base/promises.ts'
import type { BackendCacheEntry } from '../memory.ts'
import { findSnapshotBudget, type SnapshottingSupervisor } from './saving-supervisor.ts'
import { InitialStep, Step } from './steps.ts'

/** How much the runs of a journal have shared. */
export interface SharingCounts {
  snapshots: number
  /** The snapshots among them that a run has asked for. */
  requested: number
  restores: number
  /** How often a run has had to start again, because a snapshot or a restore had gone wrong. */
  failures: number
  /** How often the search for a spin loop has cost a supervisor for nothing. That depends on the speed of the host. */
  retries: number
  /** The memory of the snapshots in the supervisor that has saved last. */
  bytes: number
  /** Why states could not be saved, and why restored ones were dropped. */
  readonly problems: string[]
}

const MAX_PROBLEMS = 1000
const MAX_REMEMBERED_BYTES = 2 ** 26
/** Runs that differ before their cluster is ready need a supervisor each. */
const MAX_SUPERVISORS = 8
/** The runs of a visit take turns with references of two seeds, and none of them may have to start again. */
const MIN_SUPERVISORS = 3

export class Journal implements BackendCacheEntry {
  readonly counts: SharingCounts = {
    snapshots: 0,
    requested: 0,
    restores: 0,
    failures: 0,
    retries: 0,
    bytes: 0,
    problems: [],
  }
  hasMisled = false
  private readonly starts = new Step()
  /** Those that no run uses, the most recent last. */
  private readonly idle: SnapshottingSupervisor[] = []
  private readonly facts = new Map<string, unknown>()
  private runs = 0
  private bytes = 0

  /** @param name tells supervisors apart that would answer differently */
  beginRun(name: string): { readonly start: InitialStep; readonly run: number } {
    const start = this.starts.next.get(name)?.[0] ?? this.starts.add(name, new InitialStep())
    start.lastRun = ++this.runs
    return { start: start as InitialStep, run: this.runs }
  }

  /** Computes something about the user's files once. The snapshots would not notice a change of those either. */
  recall<T>(name: string, compute: () => T): T {
    return this.facts.getOrInsertComputed(name, compute) as T
  }

  noteBytes(step: Step, bytes: number): void {
    step.bytes += bytes
    this.bytes += bytes
  }

  noteProblem(problem: string): void {
    if (this.counts.problems.length < MAX_PROBLEMS) this.counts.problems.push(problem)
  }

  /** Takes the supervisor with the highest rank, unless all ranks are negative. */
  takeSupervisor(rank: (supervisor: SnapshottingSupervisor) => number): SnapshottingSupervisor | undefined {
    const ranks = this.idle.map(rank)
    const best = Math.max(0, ...ranks)
    return ranks.includes(best) ? this.idle.splice(ranks.indexOf(best), 1)[0] : undefined
  }

  /** Keeps the supervisor of a run that has ended, if it has snapshots. Frees what has not been used for longest. */
  async endRun(supervisor: SnapshottingSupervisor | undefined): Promise<void> {
    if (supervisor?.isIdle && supervisor.hasSnapshots) this.idle.push(supervisor)
    else await supervisor?.close()
    const { idle } = this
    const isTooMuch = () =>
      idle.length > MAX_SUPERVISORS || idle.reduce((sum, { bytes }) => sum + bytes, 0) > findSnapshotBudget()
    while (idle.length > MIN_SUPERVISORS && isTooMuch()) await idle.shift()!.close()
    // One that fails here also fails at its next restore, and that run starts again.
    for (const older of idle.slice(0, -1)) if (isTooMuch()) await succeeds(older.trim(findSnapshotBudget() / 4))
    if (this.bytes <= MAX_REMEMBERED_BYTES) return
    const needed = this.listPathsToBranchPoints()
    for (let kept = this.runs; this.bytes > MAX_REMEMBERED_BYTES / 2;) {
      kept = Math.floor(kept / 2)
      this.forgetRunsUpTo(this.runs - kept, needed)
    }
  }

  /** Ends the supervisors. The journal can be used again. */
  async close(): Promise<void> {
    this.facts.clear()
    this.forgetRunsUpTo(this.runs)
    await Promise.all(this.idle.splice(0).map((supervisor) => supervisor.close()))
  }

  /** No run finds a snapshot without the steps that lead to it. One large run must not cost the next one its start. */
  private listPathsToBranchPoints(): ReadonlySet<Step> {
    const parents = new Map<Step, Step | undefined>([[this.starts, undefined]])
    const needed = new Set<Step>()
    for (const step of parents.keys()) {
      for (const next of [...step.next.values()].flat()) parents.set(next, step)
      if (step.isBranchPoint && this.idle.some((one) => one.has(step))) needed.add(step)
    }
    for (const step of needed) needed.add(parents.get(step) ?? step)
    return needed
  }

  private forgetRunsUpTo(run: number, needed?: ReadonlySet<Step>): void {
    this.bytes = 0
    // The tree is too deep for recursion.
    const open = [this.starts]
    for (let step = open.pop(); step !== undefined; step = open.pop()) {
      if (step.lastRun > run) this.bytes += step.bytes
      for (const [key, steps] of step.next) {
        const kept = steps.filter((one) => one.lastRun > run || needed?.has(one))
        if (kept.length === 0) step.next.delete(key)
        else step.next.set(key, kept)
        // A snapshot may still point to a forgotten step, which must not keep all later ones in memory.
        open.push(...steps)
      }
    }
  }
}
