/**
 * A priority queue of events, ordered by time and then by insertion. It is a binary heap whose entries store their
 * index, so push, pop and the removal of a cancelled entry each take O(log n). Removal matters because most timers are
 * cancelled: every message from a leader resets an election timeout.
 */

export interface QueueEntry {
  readonly at: number
  /** A unique number that breaks ties between entries with the same time. */
  readonly order: number
  /** The entry's index in the heap, which the queue maintains; -1 if it is not queued. */
  heapIndex: number
}

export class EventQueue<D extends QueueEntry> {
  private readonly heap: D[] = []

  push(entry: D): void {
    this.heap.push(entry)
    this.siftUp(entry, this.heap.length - 1)
  }

  peek(): D | undefined {
    return this.heap[0]
  }

  pop(): D | undefined {
    const first = this.heap[0]
    if (first !== undefined) this.remove(first)
    return first
  }

  /** Removes an entry, if it is still there. */
  remove(entry: D): void {
    const { heapIndex } = entry
    if (heapIndex < 0) return
    entry.heapIndex = -1
    const last = this.heap.pop()!
    if (last === entry) return
    // The last entry fills the gap, and may have to move up or down from there.
    if (heapIndex > 0 && isBefore(last, this.heap[(heapIndex - 1) >> 1]!)) this.siftUp(last, heapIndex)
    else this.siftDown(last, heapIndex)
  }

  /** Sifts an entry up from index `from`. */
  private siftUp(entry: D, from: number): void {
    const { heap } = this
    let heapIndex = from
    while (heapIndex > 0) {
      const up = (heapIndex - 1) >> 1
      const above = heap[up]!
      if (!isBefore(entry, above)) break
      heap[heapIndex] = above
      above.heapIndex = heapIndex
      heapIndex = up
    }
    heap[heapIndex] = entry
    entry.heapIndex = heapIndex
  }

  /** Sifts an entry down from index `from`. */
  private siftDown(entry: D, from: number): void {
    const { heap } = this
    const { length } = heap
    let heapIndex = from
    for (;;) {
      let down = 2 * heapIndex + 1
      if (down >= length) break
      if (down + 1 < length && isBefore(heap[down + 1]!, heap[down]!)) down++
      const below = heap[down]!
      if (!isBefore(below, entry)) break
      heap[heapIndex] = below
      below.heapIndex = heapIndex
      heapIndex = down
    }
    heap[heapIndex] = entry
    entry.heapIndex = heapIndex
  }
}

const isBefore = (a: QueueEntry, b: QueueEntry): boolean => a.at < b.at || (a.at === b.at && a.order < b.order)
