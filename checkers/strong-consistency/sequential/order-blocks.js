import { NONE } from '../../core/history/history.ts';
import { checkLimits } from '../../shared/limits.ts';
import { bucketSort } from '../../shared/sorting.ts';
import { BlockGraph } from './block-graph.ts';
import { addBlockOrder, getBlockOrder, getLatestWriteTimes, orderByRealTime, } from './guess-order.ts';
import { Saturation } from './saturate.ts';
import { sortTopologically, sortWithGuesses } from './topological-sort.ts';
/** How many times to fix up a guessed block order before the search starts to branch. */
const MAX_REPAIRS = 12;
export class BlockOrdering {
    blocks;
    limits;
    order;
    saturation;
    decisions = 0;
    moments;
    levels = [];
    levelOf = new Map();
    core = new Set();
    members;
    constructor(blocks, limits) {
        this.blocks = blocks;
        this.limits = limits;
        this.order = new BlockGraph(blocks);
        this.moments = getLatestWriteTimes(blocks);
        this.saturation = new Saturation(this.order, this.moments, limits);
    }
    /** Returns a topological order of all nodes, or a proof that there is none. @throws OutOfLimits */
    run() {
        const { saturation } = this;
        checkLimits(this.limits, saturation.bytes);
        saturation.begin();
        const realTimeOrder = this.tryRealTimeOrder();
        if (realTimeOrder !== undefined)
            return realTimeOrder;
        for (;;) {
            const outcome = saturation.round();
            if (typeof outcome !== 'boolean') {
                const { used, steps } = this.explain(outcome);
                if (!this.backjump(used))
                    return { core: this.core, steps: used.size === 0 ? steps : undefined };
                checkLimits(this.limits, saturation.bytes);
                continue;
            }
            const conflicts = this.repair();
            if (conflicts instanceof Int32Array)
                return conflicts;
            if (!outcome)
                this.branch(conflicts);
        }
    }
    /** Tries the blocks in real-time order, which succeeds if the history is linearizable. */
    tryRealTimeOrder() {
        const kept = this.order.added;
        addBlockOrder(this.order, orderByRealTime(this.blocks), this.saturation.stamp);
        const sorted = sortTopologically(this.order);
        this.order.undo(kept);
        return sorted instanceof Int32Array ? sorted : undefined;
    }
    /**
     * Guesses an order close to real time, then retries with the conflicting pairs reversed.
     * @returns an order, or the conflicting pairs of the first guess
     */
    repair() {
        const { order, saturation } = this;
        const kept = order.added;
        let first;
        for (let tries = 0; tries < MAX_REPAIRS; tries++) {
            checkLimits(this.limits, saturation.bytes);
            const sorted = sortTopologically(order, this.moments);
            if (!(sorted instanceof Int32Array))
                break;
            const outcome = this.tryOrder(getBlockOrder(this.blocks, sorted));
            if (outcome instanceof Int32Array)
                return outcome;
            first ??= outcome;
            for (const [before, after] of outcome)
                order.add(after, before, saturation.stamp);
        }
        order.undo(kept);
        return first;
    }
    /** Sorts the graph under a guessed block order. Returns a topological order, or the guessed pairs that cause cycles. */
    tryOrder(inOrder) {
        const { order, moments } = this;
        const kept = order.added;
        addBlockOrder(order, inOrder, this.saturation.stamp);
        const gap = (edge) => Math.abs(moments[order.after[edge]] - moments[order.before[edge]]);
        const outcome = sortWithGuesses(order, kept, gap);
        order.undo(kept);
        if (outcome instanceof Int32Array)
            return outcome;
        return outcome.map((edge) => [order.before[edge], order.after[edge]]);
    }
    /** Branches on each conflicting pair whose order is not yet forced, trying the reverse of the guess first. */
    branch(pairs) {
        const { order } = this;
        const isOpen = ([before, after]) => {
            const head = this.blocks.head[after];
            return !order.path([order.close(before)], (node) => node === head, Number.POSITIVE_INFINITY);
        };
        const open = pairs.filter(isOpen);
        if (open.length === 0)
            throw new Error('a guess that follows from an order contradicts it');
        for (const [before, after] of open) {
            this.decisions++;
            const level = { before: after, after: before, kept: order.added, edge: NONE };
            this.levels.push({ ...level, blamed: undefined });
            this.addDecisionEdge(this.levels.at(-1), after, before);
        }
    }
    addDecisionEdge(level, before, after) {
        level.edge = this.order.added;
        this.levelOf.set(level.edge, this.levels.length - 1);
        this.order.add(before, after, this.saturation.stamp++);
    }
    /** Backjumps to the latest decision involved in the conflict and reverses it. Returns false if no such decision is left. */
    backjump(used) {
        const blamed = new Set(used);
        for (let top = this.levels.length - 1; top >= 0; top--) {
            const level = this.levels[top];
            this.order.undo(level.kept);
            this.levelOf.delete(level.edge);
            if (blamed.delete(top)) {
                if (level.blamed === undefined) {
                    level.blamed = blamed;
                    this.addDecisionEdge(level, level.after, level.before);
                    return true;
                }
                for (const one of level.blamed)
                    blamed.add(one);
            }
            this.levels.pop();
        }
        return false;
    }
    /** Traces a cycle back to the paths that justify its edges and the decisions that it depends on. */
    explain(cycle) {
        const { order } = this;
        const used = new Set();
        const steps = [{ claim: undefined, nodes: cycle }];
        const claimed = new Set();
        for (const { nodes } of steps) {
            for (const one of nodes)
                if (one < this.blocks.block.length)
                    this.core.add(one);
            for (const edge of order.along(nodes)) {
                const [before, after] = [order.before[edge], order.after[edge]];
                if (before < this.blocks.keys || claimed.has(edge))
                    continue;
                claimed.add(edge);
                const level = this.levelOf.get(edge);
                if (level === undefined)
                    steps.push(this.justifyEdge(before, after, edge));
                else
                    used.add(level);
            }
        }
        return { used, steps };
    }
    justifyEdge(before, after, edge) {
        const { order, blocks } = this;
        const inside = (node) => blocks.block[node] === after;
        const nodes = order.path(this.listMembers(before), inside, order.stamp[edge]);
        if (nodes === undefined)
            throw new Error('an order of blocks follows from nothing');
        return { claim: { before, after }, nodes };
    }
    listMembers(block) {
        this.members ??= bucketSort(this.blocks.block, this.blocks.size);
        const { offset, items } = this.members;
        return [...items.subarray(offset[block], offset[block + 1])];
    }
}
