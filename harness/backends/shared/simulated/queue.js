/**
 * A priority queue of events, ordered by time and then by insertion. It is a binary heap whose entries store their index, so
 * push, pop and the removal of a cancelled entry each take O(log n). Removal matters because most timers are cancelled:
 * every message from a leader resets an election timeout.
 */
export class EventQueue {
    heap = [];
    push(entry) {
        this.heap.push(entry);
        this.siftUp(entry, this.heap.length - 1);
    }
    peek() {
        return this.heap[0];
    }
    pop() {
        const first = this.heap[0];
        if (first !== undefined)
            this.remove(first);
        return first;
    }
    /** Removes an entry, if it is still there. */
    remove(entry) {
        const { heapIndex } = entry;
        if (heapIndex < 0)
            return;
        entry.heapIndex = -1;
        const last = this.heap.pop();
        if (last === entry)
            return;
        // The last entry fills the gap, and may have to move up or down from there.
        if (heapIndex > 0 && isBefore(last, this.heap[(heapIndex - 1) >> 1]))
            this.siftUp(last, heapIndex);
        else
            this.siftDown(last, heapIndex);
    }
    /** Sifts an entry up from index `from`. */
    siftUp(entry, from) {
        const { heap } = this;
        let heapIndex = from;
        while (heapIndex > 0) {
            const up = (heapIndex - 1) >> 1;
            const above = heap[up];
            if (!isBefore(entry, above))
                break;
            heap[heapIndex] = above;
            above.heapIndex = heapIndex;
            heapIndex = up;
        }
        heap[heapIndex] = entry;
        entry.heapIndex = heapIndex;
    }
    /** Sifts an entry down from index `from`. */
    siftDown(entry, from) {
        const { heap } = this;
        const { length } = heap;
        let heapIndex = from;
        for (;;) {
            let down = 2 * heapIndex + 1;
            if (down >= length)
                break;
            if (down + 1 < length && isBefore(heap[down + 1], heap[down]))
                down++;
            const below = heap[down];
            if (!isBefore(below, entry))
                break;
            heap[heapIndex] = below;
            below.heapIndex = heapIndex;
            heapIndex = down;
        }
        heap[heapIndex] = entry;
        entry.heapIndex = heapIndex;
    }
}
const isBefore = (a, b) => a.at < b.at || (a.at === b.at && a.order < b.order);
