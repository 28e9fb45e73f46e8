/** A process of the supervisor, with the snapshots that it holds (`supervisor/snapshot/`). */
import { availableParallelism, totalmem } from 'node:os'
import { IdleProcessors } from './idle-processor.ts'
import { type EventFields, encodeMessage } from './protocol.ts'
import type { SnapshotObstacle } from './snapshot-obstacles.ts'
import type { Step } from './steps.ts'
import { SupervisorProcess } from './supervisor-process.ts'

const MAX_SNAPSHOTS = 48
const MAX_BYTES = 2 ** 31

const idleProcessors = new IdleProcessors()

/** The memory that the snapshots of one journal may take. Each processor may have a journal. */
export const findSnapshotBudget = (): number => Math.min(MAX_BYTES, totalmem() / availableParallelism() / 4)

export class SnapshottingSupervisor extends SupervisorProcess {
  /** The memory that its snapshots take. */
  bytes = 0
  /** The IDs of the snapshots, the most recently used last. */
  private readonly ids = new Map<Step, number>()
  private lastId = 0

  /** @param deadEnds the commands that it gets first, as in `Step` */
  constructor(
    executable: string,
    argv: readonly string[],
    readonly deadEnds: string,
  ) {
    super(executable, argv)
    if (deadEnds !== '') this.write(Buffer.from(deadEnds))
  }

  get hasSnapshots(): boolean {
    return this.ids.size > 0
  }

  /** Whether a snapshot may be to blame if it fails. */
  get hasTriedSnapshots(): boolean {
    return this.lastId > 0
  }

  /** The usual size of a snapshot in bytes, or 0 if there is none. */
  get snapshotBytes(): number {
    return this.bytes / Math.max(1, this.ids.size)
  }

  has(step: Step): boolean {
    return this.ids.has(step)
  }

  /**
   * Saves the present state, which is that of `step`. Returns why it cannot be saved, or undefined.
   * @param limit the most bytes that the state may take. It may exceed the budget, which applies only to further
   * snapshots.
   */
  async save(
    step: Step,
    limit = Math.min(MAX_BYTES, Math.floor(totalmem() / 8)),
  ): Promise<SnapshotObstacle | undefined> {
    const problem = await this.command(encodeMessage('snapshot', { id: ++this.lastId, limit }))
    if (problem !== undefined) return problem
    this.ids.set(step, this.lastId)
    await this.trim(findSnapshotBudget(), step)
    return undefined
  }

  /** Forgets the least recently used snapshots. The oldest one serves every run, and the last branch point most. */
  async trim(maxBytes: number, needed?: Step): Promise<void> {
    const branchPoints = [...this.ids].flatMap(([step, id]) => (step.isBranchPoint ? id : []))
    const kept = [Math.min(...this.ids.values()), Math.max(...branchPoints)]
    for (const [unused, id] of this.ids) {
      if (this.ids.size <= MAX_SNAPSHOTS && this.bytes <= maxBytes) break
      if (kept.includes(id) || unused === needed) continue
      this.ids.delete(unused)
      await this.command(encodeMessage('forget', { id }))
    }
  }

  /** Returns why the supervisor cannot go back to any of its snapshots, or undefined. */
  restore(step: Step): Promise<SnapshotObstacle | undefined> {
    const id = this.ids.get(step)!
    this.ids.delete(step)
    this.ids.set(step, id)
    return this.command(encodeMessage('restore', { id, idleProcessor: idleProcessors.find() }))
  }

  private async command(message: readonly Buffer[]) {
    const [reply] = await this.exchange(message)
    const { bytes, ...obstacle } = reply![0]!.values as EventFields<'snapshots'>
    this.bytes = bytes
    return obstacle.cause === '' ? undefined : obstacle
  }
}
