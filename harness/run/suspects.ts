/**
 * Tracks the parts of a system that may be dead while the rest works: nodes whose last operation timed out, and
 * operation types that were answered earlier but not on the last attempt. A node that rejects an operation counts as
 * alive, because a follower may do that forever. A node that waits, and then does not know the outcome, has only run
 * into a timeout of its own.
 */
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { isAnswered } from './answers.ts'

/** A node that takes this long for an error has waited for something, ns. */
const WAITED_NS = 5e8

export class UnresponsiveTracker {
  readonly nodes = new Set<string>()
  readonly kinds = new Set<string>()
  private readonly answeredKinds = new Set<string>()
  /** By process: when its pending operation began, ns. */
  private readonly invokedAt = new Map<HistoryEvent['process'], number>()

  /** @param safe the operations without side effects */
  constructor(
    private readonly timeoutNs: number,
    private readonly safe: ReadonlySet<string>,
  ) {}

  /** Updates the suspected nodes and operation types with a client's invocation or completion. */
  handleEvent(event: HistoryEvent): void {
    const { type, process, time, node, f } = event
    if (type === 'invoke') {
      this.invokedAt.set(process, time)
      return
    }
    const tookNs = time - this.invokedAt.get(process)!
    // 90 % of the timeout counts as timed out, because the invocation may be recorded a little after its timer starts.
    const isLate = tookNs >= 0.9 * this.timeoutNs
    // A read always ends as `fail`, so it can only keep up a suspicion.
    const hasGivenUp = tookNs >= WAITED_NS && (this.safe.has(f) ? this.nodes.has(node!) : type === 'info')
    this.invokedAt.delete(process)
    if (isAnswered(event)) {
      this.answeredKinds.add(f)
      this.kinds.delete(f)
    } else if (this.answeredKinds.has(f)) this.kinds.add(f)
    if ((isLate || hasGivenUp) && !isAnswered(event)) this.nodes.add(node!)
    else this.nodes.delete(node!)
  }
}
