/**
 * The enqueues and dequeues of each element of a queue. An element may be enqueued more than once; its copies cannot be
 * told apart. O(n).
 */
import { FAIL, type History, INFO, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { growArray } from '../../core/history/typed-arrays.ts'
import type { Primitive } from '../../core/model.ts'
import { requireAcknowledgements } from '../../core/results.ts'
import { readList, unexpectedOperationError } from '../../shared/define-checker.ts'
import type { ResourceMeter } from '../../shared/limits.ts'
import { VersionTable } from '../../shared/registers/versions.ts'
import { bucketSort, filterIndices } from '../../shared/sorting.ts'

/** Elements that were acknowledged but never dequeued. An element is listed once for each missing copy. */
interface Missing {
  /** Elements that are certainly gone, because the queue was found empty after they were acknowledged. */
  readonly proven: readonly number[]
  /** Elements that may still be in the queue, because it was not found empty after they were acknowledged. */
  readonly waiting: readonly number[]
}

export class QueueFlow {
  /** For each element, the positions at which its enqueues were invoked. Failed enqueues are left out. */
  readonly enqueues = new PositionsByElement()
  /** For each element, the completion positions of the dequeues and drains that returned it. */
  readonly dequeues = new PositionsByElement()
  /** For each element, the completion position of the first peek that returned it. */
  private readonly peeked = new Map<number, number>()
  /** Elements with an enqueue that failed. */
  readonly failed = new Set<number>()
  attempted = 0
  acknowledged = 0
  /** How many elements indeterminate dequeues and drains may have removed. */
  maybeRemoved = 0
  /** The invocation position of the last operation that found the queue empty, or NONE. */
  emptyStart = NONE
  private emptyEnd = NONE
  /** The invocation position of the last dequeue or peek that returned an element. */
  private lastNonEmptyStart = NONE
  private readonly values: VersionTable

  constructor(
    readonly history: History,
    private readonly meter: ResourceMeter,
  ) {
    this.values = new VersionTable(1, null, history.length, history.columns.value.span)
    requireAcknowledgements(history, ['enqueue'])
    const { type, process, f } = history.columns
    for (let position = 0; position < history.length; position++) {
      meter.step()
      if (process[position] === NEMESIS) continue
      const name = history.fs[f[position]!]!
      if (name !== 'enqueue' && name !== 'dequeue' && name !== 'drain' && name !== 'peek')
        throw unexpectedOperationError(history, position, 'enqueue, dequeue, drain or peek')
      const isInvoked = type[position] === INVOKE
      if (name !== 'enqueue' && !isInvoked) this.noteAnswer(name, position)
      else if (name === 'enqueue' && isInvoked) this.noteEnqueue(position)
      else if (name !== 'peek' && this.outcome(position) === INFO)
        this.maybeRemoved += name === 'drain' ? Number.POSITIVE_INFINITY : 1
    }
    this.enqueues.group(this.values.size)
    this.dequeues.group(this.values.size)
  }

  /** Returns the value that an element ID stands for. */
  element(element: number): Primitive {
    return this.values.value(element)
  }

  /**
   * Returns the position at which the last operation that found the queue empty was invoked. Every element acknowledged
   * before that position must have left the queue. Returns 0 if the queue was never found empty, or if a later dequeue
   * or peek returned an element.
   */
  emptyFrom(): number {
    return this.emptyStart === NONE || this.lastNonEmptyStart > this.emptyEnd ? 0 : this.emptyStart
  }

  /**
   * Finds the acknowledged elements that were never dequeued.
   * @param empty the position at which the queue was last known to be empty
   */
  missing(empty: number): Missing {
    const proven: number[] = []
    const waiting: number[] = []
    const { partner } = this.history.columns
    for (let element = 0; element < this.values.size; element++) {
      this.meter.step()
      if (this.enqueues.count(element) === 0) continue
      const once = this.enqueues.count(element) === 1 && this.dequeues.count(element) === 1
      if (once && this.dequeues.first(element) > this.enqueues.first(element)) continue
      const dequeues = this.dequeues.of(element)
      const acked = this.acked(element)
      const early = acked.filter((put) => partner[put]! < empty)
      const unmatchedCount = acked.length - countMatched(acked, dequeues)
      const certain = early.length - countMatched(early, dequeues)
      for (let copy = 0; copy < unmatchedCount; copy++) (copy < certain ? proven : waiting).push(element)
    }
    return { proven, waiting }
  }

  /** Returns the position at which a dequeue, drain or peek first returned the element, or Infinity if none did. */
  findFirstReturn(element: number): number {
    const out = this.dequeues.count(element) === 0 ? Number.POSITIVE_INFINITY : this.dequeues.first(element)
    return Math.min(out, this.peeked.get(element) ?? out)
  }

  /** Finds elements that were returned before any enqueue of them had begun. */
  unexpected(): readonly number[] {
    const { enqueues } = this
    return filterIndices(this.values.size, (element) => {
      const put = enqueues.count(element) === 0 ? Number.POSITIVE_INFINITY : enqueues.first(element)
      return this.findFirstReturn(element) < put
    })
  }

  /** Finds elements that, at some point in the history, had been dequeued more often than they had been enqueued. */
  duplicated(): readonly number[] {
    return filterIndices(this.values.size, (element) => {
      if (this.enqueues.count(element) === 0 || this.dequeues.count(element) < 2) return false
      const enqueues = this.enqueues.of(element)
      const later = this.dequeues.of(element).filter((out) => out > enqueues[0]!)
      return countMatched(enqueues, later) < later.length
    })
  }

  /** The number of dequeued copies whose enqueue was indeterminate. */
  recovered(): number {
    let copies = 0
    for (let element = 0; element < this.values.size; element++) {
      const out = Math.min(this.enqueues.count(element), this.dequeues.count(element))
      const isOne = this.enqueues.count(element) === 1
      if (out === 0 || (isOne && this.outcome(this.enqueues.first(element)) === OK)) continue
      copies += Math.max(0, out - this.acked(element).length)
    }
    return copies
  }

  /** Returns the positions at which the acknowledged enqueues of an element were invoked. */
  acked(element: number): readonly number[] {
    return this.enqueues.of(element).filter((put) => this.outcome(put) === OK)
  }

  private outcome(start: number): number {
    const { partner, type } = this.history.columns
    return partner[start] === NONE ? INFO : type[partner[start]!]!
  }

  private noteEnqueue(start: number): void {
    const element = this.values.of(0, this.history.columns.value.at(start))
    const outcome = this.outcome(start)
    this.attempted++
    if (outcome === FAIL) this.failed.add(element)
    else this.enqueues.add(element, start)
    if (outcome === OK) this.acknowledged++
    this.meter.bytes = this.values.bytes + (this.enqueues.size + this.dequeues.size) * 16
  }

  private noteAnswer(name: 'dequeue' | 'drain' | 'peek', end: number): void {
    const { value, partner, type } = this.history.columns
    const start = partner[end]!
    const isOk = type[end] === OK
    if (type[end] === INFO || (name === 'drain' && !isOk)) return
    if (name === 'drain')
      for (const element of readList(this.history, end)) {
        this.meter.step()
        this.dequeues.add(this.values.of(0, element), end)
      }
    else {
      const given = isOk ? (value.at(end) ?? null) : null
      if (given !== null) {
        const element = this.values.of(0, given)
        if (name === 'dequeue') this.dequeues.add(element, end)
        else if (!this.peeked.has(element)) this.peeked.set(element, end)
        this.lastNonEmptyStart = Math.max(this.lastNonEmptyStart, start)
        return
      }
      const error = this.history.error(end)
      if (!isOk && error !== undefined && error !== 'empty') return
    }
    if (start > this.emptyStart) {
      this.emptyStart = start
      this.emptyEnd = end
    }
  }
}

/** Maps each element to an ascending list of history positions. */
class PositionsByElement {
  size = 0
  private elements = new Int32Array(1024)
  private positions = new Int32Array(1024)
  private groups = bucketSort(new Int32Array(), 0)

  add(element: number, position: number): void {
    if (this.size === this.elements.length) {
      this.elements = growArray(this.elements, Int32Array)
      this.positions = growArray(this.positions, Int32Array)
    }
    this.elements[this.size] = element
    this.positions[this.size++] = position
  }

  /** Builds the index; call it after the last `add`. @param elements the number of distinct elements */
  group(elements: number): void {
    this.groups = bucketSort(this.elements.subarray(0, this.size), elements)
  }

  count(element: number): number {
    const { offset } = this.groups
    return offset[element + 1]! - offset[element]!
  }

  /** Returns the first position recorded for an element. The element must have at least one. */
  first(element: number): number {
    const { offset, items } = this.groups
    return this.positions[items[offset[element]!]!]!
  }

  of(element: number): readonly number[] {
    const { offset, items } = this.groups
    const own = items.subarray(offset[element]!, offset[element + 1]!)
    return Array.from(own, (item) => this.positions[item]!)
  }
}

/**
 * The size of a maximum matching of enqueues to dequeues, where a dequeue must complete after its enqueue was invoked.
 * Both lists are ascending positions.
 *
 * It matches greedily from the end, because the last enqueue has the fewest dequeues to choose from. For example, with
 * enqueues at 1 and 6 and dequeues at 3 and 4, only the first enqueue is matched. O(enqueues).
 */
const countMatched = (enqueues: readonly number[], dequeues: readonly number[]): number => {
  let left = dequeues.length
  let count = 0
  for (let at = enqueues.length - 1; at >= 0 && left > 0; at--)
    if (dequeues[left - 1]! > enqueues[at]!) {
      left--
      count++
    }
  return count
}
