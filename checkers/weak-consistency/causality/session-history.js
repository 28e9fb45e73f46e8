/**
 * The input of the causal checkers: sessions of transactions (or of single operations), with their writes and the reads-from
 * relation. Within a session, transactions are numbered in program order.
 */
import { NONE } from '../../core/history/typed-arrays.ts';
import { findShortCycles } from '../../shared/cycles.ts';
import { buildDigraph, EdgeList } from '../../shared/graph.ts';
import { IMPLIED, PROCESS, WR, WW } from '../../shared/relations.ts';
/** The pseudo-transaction that stands for the initial state. */
export const INITIAL = -2;
/** Groups the transactions that took effect into one session per process. @param process the process of each transaction */
export const groupIntoSessions = (process, happened) => {
    const session = new Int32Array(process.length).fill(NONE);
    const sessionIndex = new Int32Array(process.length);
    const previous = new Int32Array(process.length).fill(NONE);
    const known = new Map();
    const last = [];
    for (let one = 0; one < process.length; one++) {
        if (happened[one] === 0)
            continue;
        let sessionNumber = known.get(process[one]);
        if (sessionNumber === undefined) {
            sessionNumber = last.push(NONE) - 1;
            known.set(process[one], sessionNumber);
        }
        session[one] = sessionNumber;
        const before = last[sessionNumber];
        if (before !== NONE) {
            previous[one] = before;
            sessionIndex[one] = sessionIndex[before] + 1;
        }
        last[sessionNumber] = one;
    }
    return { sessions: last.length, session, sessionIndex, previous };
};
/** The graph of program order and reads-from. */
export const causalGraph = ({ previous, firstRead, source }) => ({
    previous,
    first: firstRead,
    seen: source,
});
/** Returns a copy of the graph with one extra edge for each ordering constraint. O(nodes + constraints) */
export const addOrderPairs = (order, { length, from, to }) => {
    if (length === 0)
        return order;
    const { previous, first, seen } = order;
    const extended = new Int32Array(first.length);
    for (let at = 0; at < length; at++)
        extended[to[at] + 1]++;
    for (let node = 1; node < first.length; node++)
        extended[node] += extended[node - 1] + first[node] - first[node - 1];
    const next = extended.slice();
    const all = new Int32Array(seen.length + length);
    for (let node = 0; node < first.length - 1; node++)
        for (let at = first[node]; at < first[node + 1]; at++)
            all[next[node]++] = seen[at];
    for (let at = 0; at < length; at++)
        all[next[to[at]]++] = from[at];
    return { previous, first: extended, seen: all };
};
/** Converts a graph and additional constraints to an edge list. O(nodes + pairs) */
export const toEdgeList = ({ previous, first, seen }, pairs) => {
    const edges = new EdgeList(previous.length);
    for (let node = 0; node < previous.length; node++) {
        if (previous[node] !== NONE)
            edges.add(previous[node], node, PROCESS);
        for (let at = first[node]; at < first[node + 1]; at++)
            if (seen[at] >= 0)
                edges.add(seen[at], node, WR);
    }
    for (let at = 0; at < pairs.length; at++)
        if (pairs.to[at] !== INITIAL)
            edges.add(pairs.from[at], pairs.to[at], IMPLIED);
    return edges;
};
/**
 * Finds a path from `from` to `to` that crosses between sessions as few times as possible. Undefined if there is none.
 * O(nodes + edges)
 */
export const findPath = ({ previous, first, seen }, from, to) => {
    const after = new Int32Array(previous.length).fill(NONE);
    after[to] = to;
    let frontier = [to];
    while (frontier.length > 0) {
        const reached = [];
        for (const start of frontier)
            for (let node = start;; node = previous[node]) {
                if (node === from) {
                    const path = [from];
                    while (path.at(-1) !== to)
                        path.push(after[path.at(-1)]);
                    return path;
                }
                for (let at = first[node]; at < first[node + 1]; at++) {
                    if (seen[at] < 0 || after[seen[at]] !== NONE)
                        continue;
                    after[seen[at]] = node;
                    reached.push(seen[at]);
                }
                const before = previous[node];
                if (before === NONE || after[before] !== NONE)
                    break;
                after[before] = node;
            }
        frontier = reached;
    }
    return undefined;
};
/**
 * Converts a path of transactions to steps, merging consecutive program-order steps.
 * @param shows whether a read observed a given transaction
 */
export const listProofEdgesAlong = (history, pairs, path, shows = (read, one) => history.source[read] === one) => {
    const steps = [];
    for (const [at, to] of path.slice(1).entries()) {
        const step = stepBetween(history, pairs, path[at], to, shows);
        const before = steps.at(-1);
        if (step.relation === PROCESS && before?.relation === PROCESS)
            steps[steps.length - 1] = { ...before, to };
        else
            steps.push(step);
    }
    return steps;
};
/** Explains one edge. Prefers reads-from, then program order, then an implied constraint. O(pairs) */
const stepBetween = ({ firstRead, previous }, pairs, from, to, shows) => {
    for (let read = firstRead[to]; read < firstRead[to + 1]; read++)
        if (shows(read, from))
            return { from, to, relation: WR, read };
    if (previous[to] === from)
        return { from, to, relation: PROCESS, read: NONE };
    for (let at = 0; at < pairs.length; at++)
        if (pairs.from[at] === from && pairs.to[at] === to)
            return impliedProofEdge(pairs, at);
    throw new Error(`no edge leads from ${from} to ${to}`);
};
export const impliedProofEdge = ({ from, to, read }, at) => ({
    from: from[at],
    to: to[at],
    relation: read[at] === NONE ? WW : IMPLIED,
    read: read[at],
});
/**
 * Finds cycles among program order, reads-from and the constraints in `pairs`. Returns at most `maxCycles` of them, and the
 * total count. O(transactions + reads + constraints)
 */
export const findCycles = (history, pairs, maxCycles) => {
    const { previous } = history;
    const { cycles, total } = findShortCycles(buildDigraph(toEdgeList(causalGraph(history), pairs)), maxCycles);
    return {
        cycles: cycles.map((cycle) => {
            // Rotate the cycle to start where it enters a session, so that consecutive program-order steps can be merged.
            const begin = cycle.findIndex((one, at) => previous[one] !== cycle.at(at - 1));
            const rotated = [...cycle.slice(begin), ...cycle.slice(0, begin)];
            return listProofEdgesAlong(history, pairs, [...rotated, rotated[0]]);
        }),
        total,
    };
};
