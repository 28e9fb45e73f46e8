/**
 * The enqueues and dequeues of each element of a queue. An element may be enqueued more than once; its copies cannot be told
 * apart. O(n).
 */
import { FAIL, type History, INFO, INVOKE, NEMESIS, NONE, OK } from '../../core/history/history.ts'
import { growArray } from '../../core/history/typed-arrays.ts'
import type { Primitive } from '../../core/model.ts'
import { requireAcknowledgements } from '../../core/results.ts'
import { readList, unexpectedOperationError } from '../../shared/define-checker.ts'
import type { Meter } from '../../shared/limits.ts'
import { VersionTable } from '../../shared/registers/versions.ts'
import { bucketSort, filterIndices } from '../../shared/sorting.ts'

/** Acknowledged copies that were never dequeued: one entry for each copy. */
interface Missing {
  /** The queue was empty after they had been acknowledged. */
  readonly proven: readonly number[]
  /** The queue was never shown to be empty after that. */
  readonly waiting: readonly number[]
}

export class QueueFlow {
  /** Invocations of enqueues that did not fail. */
  readonly puts = new PositionsByElement()
  /** Completions of dequeues and drains that returned the element. */
  readonly outs = new PositionsByElement()
  /** By element: the completion of the first peek that returned it. */
  private readonly peeked = new Map<number, number>()
  /** Elements with an enqueue that failed. */
  readonly failed = new Set<number>()
  attempted = 0
  acknowledged = 0
  /** How many elements indeterminate dequeues and drains may have removed. */
  takers = 0
  /** The dequeue or drain invoked last that found the queue empty, or NONE. */
  emptyStart = NONE
  private emptyEnd = NONE
  /** The last invocation of a dequeue that returned an element. */
  private lastGiving = NONE
  private readonly values: VersionTable

  constructor(
    readonly history: History,
    private readonly meter: Meter,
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
        this.takers += name === 'drain' ? Number.POSITIVE_INFINITY : 1
    }
    this.puts.group(this.values.size)
    this.outs.group(this.values.size)
  }

  /** An element as it was recorded. */
  element(element: number): Primitive {
    return this.values.value(element)
  }

  /**
   * The invocation of the last operation that found the queue empty. Every element acknowledged before it must have left the
   * queue. Returns 0 if the queue was never found empty, or if a later dequeue or peek returned an element.
   */
  emptyFrom(): number {
    return this.emptyStart === NONE || this.lastGiving > this.emptyEnd ? 0 : this.emptyStart
  }

  /** Elements of which acknowledged copies were never dequeued, once for each copy. */
  missing(empty: number): Missing {
    const proven: number[] = []
    const waiting: number[] = []
    const { partner } = this.history.columns
    for (let element = 0; element < this.values.size; element++) {
      this.meter.step()
      if (this.puts.count(element) === 0) continue
      const once = this.puts.count(element) === 1 && this.outs.count(element) === 1
      if (once && this.outs.first(element) > this.puts.first(element)) continue
      const outs = this.outs.of(element)
      const acked = this.acked(element)
      const early = acked.filter((put) => partner[put]! < empty)
      const short = acked.length - countMatched(acked, outs)
      const certain = early.length - countMatched(early, outs)
      for (let copy = 0; copy < short; copy++) (copy < certain ? proven : waiting).push(element)
    }
    return { proven, waiting }
  }

  /** The completion of the first operation that returned an element; infinite if there is none. */
  firstSight(element: number): number {
    const out = this.outs.count(element) === 0 ? Number.POSITIVE_INFINITY : this.outs.first(element)
    return Math.min(out, this.peeked.get(element) ?? out)
  }

  /** Elements that were returned before an enqueue of them had begun. */
  unexpected(): readonly number[] {
    const { puts } = this
    return filterIndices(this.values.size, (element) => {
      const put = puts.count(element) === 0 ? Number.POSITIVE_INFINITY : puts.first(element)
      return this.firstSight(element) < put
    })
  }

  /** Elements that were enqueued, and at some point had been dequeued more often than enqueued. */
  duplicated(): readonly number[] {
    return filterIndices(this.values.size, (element) => {
      if (this.puts.count(element) === 0 || this.outs.count(element) < 2) return false
      const puts = this.puts.of(element)
      const later = this.outs.of(element).filter((out) => out > puts[0]!)
      return countMatched(puts, later) < later.length
    })
  }

  /** The number of dequeued copies whose enqueue was indeterminate. */
  recovered(): number {
    let copies = 0
    for (let element = 0; element < this.values.size; element++) {
      const out = Math.min(this.puts.count(element), this.outs.count(element))
      const isOne = this.puts.count(element) === 1
      if (out === 0 || (isOne && this.outcome(this.puts.first(element)) === OK)) continue
      copies += Math.max(0, out - this.acked(element).length)
    }
    return copies
  }

  /** Invocations of the acknowledged enqueues of an element. */
  acked(element: number): readonly number[] {
    return this.puts.of(element).filter((put) => this.outcome(put) === OK)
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
    else this.puts.add(element, start)
    if (outcome === OK) this.acknowledged++
    this.meter.bytes = this.values.bytes + (this.puts.size + this.outs.size) * 16
  }

  private noteAnswer(name: 'dequeue' | 'drain' | 'peek', end: number): void {
    const { value, partner, type } = this.history.columns
    const start = partner[end]!
    const isOk = type[end] === OK
    if (type[end] === INFO || (name === 'drain' && !isOk)) return
    if (name === 'drain')
      for (const element of readList(this.history, end)) {
        this.meter.step()
        this.outs.add(this.values.of(0, element), end)
      }
    else {
      const given = isOk ? (value.at(end) ?? null) : null
      if (given !== null) {
        const element = this.values.of(0, given)
        if (name === 'dequeue') this.outs.add(element, end)
        else if (!this.peeked.has(element)) this.peeked.set(element, end)
        this.lastGiving = Math.max(this.lastGiving, start)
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

/** Positions in the history by element, ascending. */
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

  /** The first position of an element that has one. */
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
 * The size of a maximum matching of enqueues to dequeues, where a dequeue must complete after its enqueue was invoked. Both
 * lists are ascending positions.
 *
 * It matches greedily from the end, because the last enqueue has the fewest dequeues to choose from. For example, with
 * enqueues at 1 and 6 and dequeues at 3 and 4, only the first enqueue is matched. O(puts).
 */
const countMatched = (puts: readonly number[], outs: readonly number[]): number => {
  let left = outs.length
  let count = 0
  for (let at = puts.length - 1; at >= 0 && left > 0; at--)
    if (outs[left - 1]! > puts[at]!) {
      left--
      count++
    }
  return count
}
