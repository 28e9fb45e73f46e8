/**
 * Chooses where a supervisor takes snapshots while it repeats a run. A start that is never repeated costs none.
 *
 * The first one is where the cluster is ready, because every run passes there. Further ones follow the rule for renting
 * skis: a snapshot is taken once the repetitions that it would have saved have cost as much as it does. Costs are
 * counted in system calls, and not in time, so that the same jobs always use the same snapshots.
 */
import type { Step } from './steps.ts'

/** Saving costs about as much as this many system calls, and one more for each so many bytes. */
const BASE_PRICE = 1000
const BYTES_PER_CALL = 50_000
/** Calls on files are not counted, so each sync stands for those before it. */
const CALLS_PER_SYNC = 30
/** After a refusal, the first snapshot is tried at this many later places. */
const RETRIES = 8

/**
 * While a thread is about to run, the supervisor usually refuses.
 * Before any has run, the jails may be missing, which no restore can add.
 */
const isCalm = ({ batch, isRefused }: Step): boolean =>
  batch !== undefined && batch.done.steps > 0 && batch.done.nextWake > batch.done.time && !isRefused

export class SnapshotPolicy {
  private readonly last: number
  private first: readonly number[]
  /** The system calls that were repeated since the last snapshot on the path, in this run and in earlier ones. */
  private debt = 0
  private calls: number
  private hasCrashed = false

  /** @param base the index of the step that was restored, or 0 for a new supervisor */
  constructor(
    private readonly path: readonly Step[],
    base: number,
  ) {
    const calm = path.flatMap((step, index) => (index > base && isCalm(step) ? [index] : []))
    const hasBase = base > 0 || calm.some((index) => path[index]!.isBranchPoint)
    const ready = hasBase ? -1 : path.findIndex(({ isReady }) => isReady)
    const from = Math.max(
      0,
      calm.findLastIndex((index) => index <= ready),
    )
    this.first = ready < 0 ? [] : calm.slice(from, from + 1 + RETRIES)
    this.last = calm.at(-1) ?? -1
    this.calls = path[base]!.batch?.done.steps ?? 0
  }

  /** Call this for each batch that is repeated. Returns whether to take a snapshot after it. */
  passes(index: number, snapshotBytes: number): boolean {
    const step = this.path[index]!
    const { steps } = step.batch!.done
    const syncs = step.batch!.reply.filter(({ name }) => name === 'sync').length
    this.debt += ++step.repeats * (steps - this.calls + CALLS_PER_SYNC * syncs)
    this.calls = steps
    this.hasCrashed ||= step.batch!.reply.some(({ name }) => name === 'crash')
    // The other crash states of this moment will part here too, and the dead process need not be restored for them.
    const isWorthIt = this.hasCrashed || this.debt >= BASE_PRICE + snapshotBytes / BYTES_PER_CALL
    return (step.isBranchPoint && isCalm(step)) || this.first.includes(index) || (index === this.last && isWorthIt)
  }

  noteSaved(): void {
    this.first = []
    this.debt = 0
  }
}
