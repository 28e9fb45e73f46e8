import { MIN_FAILED_ATTEMPTS } from '../../checkers/run/progress.ts';
import { defined } from '../../results/defined.ts';
import { milliseconds, seconds } from '../base/clock.ts';
import { isAnswered } from './answers.ts';
import { stagger, stream } from './generators/index.ts';
/** The mean time between two calls, so that a system that refuses them at once is not flooded. */
const INTERVAL_NS = milliseconds(10);
/** How long after the deadline the probe waits for a slow workload to make its attempts. */
const OVERTIME_NS = seconds(60);
/**
 * After this many calls, the probe assumes that the workload no longer uses a node or operation type that none of the calls
 * used.
 */
const ENOUGH_CALLS = 100;
export const probe = async (request) => {
    const { interpreter, generators, deadline, signal } = request;
    const tally = new Tally(request);
    const either = AbortSignal.any([signal, tally.over.signal]);
    for (const generator of generators) {
        if (either.aborted)
            break;
        await interpreter.run(stagger(INTERVAL_NS, stream(0), generator), either, {
            until: deadline + OVERTIME_NS,
            record: (event) => tally.record(event),
        });
    }
    return tally.result();
};
class Tally {
    request;
    over = new AbortController();
    nodes = new Map();
    /** Calls that have begun, by node and by kind. */
    calls = { nodes: new Map(), kinds: new Map() };
    attempts = 0;
    hasWritten = false;
    hasSucceeded = false;
    error;
    constructor(request) {
        this.request = request;
    }
    record(unplaced) {
        const event = unplaced;
        this.request.suspects?.handleEvent(event);
        if (event.type === 'invoke') {
            const { nodes, kinds } = this.calls;
            nodes.set(event.node, (nodes.get(event.node) ?? 0) + 1);
            kinds.set(event.f, (kinds.get(event.f) ?? 0) + 1);
            return event;
        }
        const node = this.nodes.get(event.node) ?? { attempts: 0, answers: 0 };
        this.nodes.set(event.node, node);
        node.attempts++;
        this.attempts++;
        if (isAnswered(event))
            node.answers++;
        this.hasWritten ||= event.type === 'ok' && !this.request.safe.has(event.f);
        this.error = event.error ?? this.error;
        const isLate = event.time >= this.request.deadline && this.attempts >= MIN_FAILED_ATTEMPTS;
        this.hasSucceeded ||= this.isDone();
        if (this.hasSucceeded || (isLate && this.hasTriedEnough()))
            this.over.abort();
        return event;
    }
    isDone() {
        return this.hasReachedGoal() && this.countSuspects() === 0;
    }
    /**
     * Whether each suspected node and operation type has been tried several times. One failure may be bad luck, so the probe
     * continues past its deadline until then.
     */
    hasTriedEnough() {
        return (!this.hasReachedGoal() || this.countSuspects(MIN_FAILED_ATTEMPTS) === this.countSuspects());
    }
    countSuspects(leastCalls = this.attempts < ENOUGH_CALLS ? 0 : 1) {
        const { nodes, kinds } = this.listSuspects(leastCalls);
        return nodes.length + kinds.length;
    }
    /** The suspects that the probe has tried at least `leastCalls` times. */
    listSuspects(leastCalls) {
        const list = (part) => [...(this.request.suspects?.[part] ?? [])]
            .filter((name) => (this.calls[part].get(name) ?? 0) >= leastCalls)
            .toSorted();
        return { nodes: list('nodes'), kinds: list('kinds') };
    }
    hasReachedGoal() {
        const { goal, interpreter } = this.request;
        if (goal === 'write')
            return this.hasWritten;
        const hasAnswered = (name) => (this.nodes.get(name)?.answers ?? 0) > 0;
        return goal === 'answer'
            ? interpreter.nodes.some(hasAnswered)
            : interpreter.nodes.every(hasAnswered);
    }
    result() {
        // Once all suspects have recovered, failures of operations that were still pending prove nothing.
        const { nodes, kinds } = this.listSuspects(this.hasSucceeded ? Infinity : 1);
        const hasFailed = !this.hasReachedGoal() || nodes.length + kinds.length > 0;
        return {
            nodes: Object.fromEntries(this.nodes),
            lacksWrite: this.request.goal === 'write' && !this.hasWritten,
            ...(nodes.length > 0 && { silentNodes: nodes }),
            ...(kinds.length > 0 && { failedKinds: kinds }),
            ...defined({ error: hasFailed ? this.error : undefined }),
        };
    }
}
