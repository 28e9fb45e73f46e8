/** Sorts the nodes of a block graph topologically, and finds cycles. */
import { NONE } from '../../core/history/history.ts';
/**
 * Returns a topological order of all nodes, or a short cycle that repeats its first node at the end. O(n log n).
 *
 * @param rank a priority per block: of several ready writes, the lowest goes first. Without it the sort takes O(n).
 */
export const sortTopologically = (order, rank) => {
    const sorting = new TopologicalSorter(order, rank);
    sorting.sortReadyNodes();
    return sorting.size === order.nodes ? sorting.sorted : sorting.cycle();
};
/** How many cycles to break before giving up on a guessed block order. */
const MAX_BROKEN_CYCLES = 64;
/**
 * Sorts a graph that contains guessed edges. Returns a topological order if there is one. Otherwise it breaks each cycle by
 * ignoring its cheapest guessed edge, and returns those edges.
 *
 * @param guessed number of the first guessed edge
 */
export const sortWithGuesses = (order, guessed, cost) => {
    const sorting = new TopologicalSorter(order, undefined);
    const broken = [];
    for (;;) {
        sorting.sortReadyNodes();
        if (sorting.size === order.nodes)
            return broken.length === 0 ? sorting.sorted : broken;
        let cheapest;
        for (const edge of order.along(sorting.cycle()))
            if (edge >= guessed && (cheapest === undefined || cost(edge) < cost(cheapest)))
                cheapest = edge;
        if (cheapest === undefined)
            return broken;
        broken.push(cheapest);
        if (broken.length === MAX_BROKEN_CYCLES)
            return broken;
        order.leaveOut(cheapest);
        sorting.release(order.blocks.head[order.after[cheapest]]);
    }
};
/** Kahn's algorithm, which can continue after an edge was removed. */
class TopologicalSorter {
    order;
    sorted;
    size = 0;
    /** For each node, the number of its predecessors that are not sorted yet. */
    waits;
    /** The cycle search starts at this node. All nodes with a lower number have no unsorted predecessors. */
    firstWaiting = 0;
    ready = [];
    heads;
    constructor(order, rank) {
        this.order = order;
        this.sorted = new Int32Array(order.nodes);
        this.waits = new Int32Array(order.nodes);
        this.heads = rank && new Heap(rank);
        const count = (to) => {
            this.waits[to]++;
        };
        for (let node = 0; node < order.nodes; node++)
            order.each(node, count);
        for (let node = 0; node < order.nodes; node++)
            if (this.waits[node] === 0)
                this.markReady(node);
    }
    sortReadyNodes() {
        const { order } = this;
        const after = (to) => this.release(to);
        for (;;) {
            const next = this.ready.pop() ?? order.blocks.head[this.heads?.pop() ?? NONE];
            if (next === undefined)
                return;
            this.sorted[this.size++] = next;
            order.each(next, after);
        }
    }
    release(node) {
        if (--this.waits[node] === 0)
            this.markReady(node);
    }
    /**
     * Finds a short cycle among the unsorted nodes. Each has an unsorted predecessor, so walking backwards from any of them
     * reaches a cycle.
     */
    cycle() {
        const { order, waits } = this;
        while (waits[this.firstWaiting] <= 0)
            this.firstWaiting++;
        const visited = new Set();
        let node = this.firstWaiting;
        while (!visited.has(node)) {
            visited.add(node);
            order.eachBefore(node, (from) => {
                if (waits[from] > 0)
                    node = from;
            });
        }
        const next = new Map();
        const queue = [node];
        for (let at = 0; !next.has(node); at++) {
            const to = queue[at];
            order.eachBefore(to, (from) => {
                if (waits[from] <= 0 || next.has(from))
                    return;
                next.set(from, to);
                queue.push(from);
            });
        }
        const cycle = [node];
        do
            cycle.push(next.get(cycle.at(-1)));
        while (cycle.at(-1) !== node);
        return cycle;
    }
    markReady(node) {
        const { block, head } = this.order.blocks;
        const own = block[node] ?? NONE;
        if (this.heads !== undefined && own !== NONE && head[own] === node)
            this.heads.push(own);
        else
            this.ready.push(node);
    }
}
/** A min-heap of blocks, ordered by rank. */
class Heap {
    rank;
    items = [];
    constructor(rank) {
        this.rank = rank;
    }
    push(block) {
        const { items, rank } = this;
        let at = items.push(block) - 1;
        while (at > 0) {
            const parent = (at - 1) >> 1;
            if (rank[items[parent]] <= rank[block])
                break;
            items[at] = items[parent];
            at = parent;
        }
        items[at] = block;
    }
    pop() {
        const { items, rank } = this;
        const [top] = items;
        const last = items.pop();
        if (items.length === 0 || last === undefined)
            return top;
        let at = 0;
        for (;;) {
            let child = 2 * at + 1;
            if (child >= items.length)
                break;
            if (child + 1 < items.length && rank[items[child + 1]] < rank[items[child]])
                child++;
            if (rank[items[child]] >= rank[last])
                break;
            items[at] = items[child];
            at = child;
        }
        items[at] = last;
        return top;
    }
}
