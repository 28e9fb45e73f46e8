/**
 * Tracks the position of each consumer in each partition. A client must receive all messages of an assigned partition in
 * order. It keeps its position across errors, and across assignments that include the partition again. An aborted
 * transaction rewinds to where it began. A member of a consumer group keeps its position only within one operation, because
 * the group may rebalance.
 *
 * schism assigns its clients explicit offsets; Jepsen does not. With an explicit offset, an empty poll means the end of the
 * partition, and an error outside a transaction ends the assignment, because the client may be replaced.
 */
import { INVOKE, OK } from '../../core/history/history.ts';
import { appendTo } from '../../core/maps.ts';
import { proveObservation } from './partitions.ts';
export const trackConsumers = (operations, partitions) => {
    const tracker = new ConsumerTracker(partitions);
    for (const operation of operations)
        tracker.track(operation);
    // If no operation has an explicit offset, each client starts at the beginning or where earlier polls stopped. The
    // consumers together then cover the whole log, so treat each one as starting at offset 0.
    if (!operations.some(hasExplicitOffsets))
        for (const session of [...tracker.sessions.values()].flat())
            if (session.start !== undefined)
                session.start = 0;
    return tracker;
};
const hasExplicitOffsets = ({ offsets }) => [...offsets.values()].some((start) => typeof start === 'number');
class ConsumerTracker {
    partitions;
    sessions = new Map();
    violations = [];
    /** The consumer state of each process. */
    clients = new Map();
    constructor(partitions) {
        this.partitions = partitions;
    }
    track(operation) {
        const { process, type, f } = operation;
        if (type === INVOKE)
            return;
        const client = this.clients.get(process) ?? { isSubscribed: false, sessions: new Map() };
        this.clients.set(process, client);
        if (client.isSubscribed)
            client.sessions.clear();
        if (f === 'crash')
            this.clients.delete(process);
        else if (type !== OK)
            this.fail(client, operation);
        else if (f === 'assign')
            this.clients.set(process, this.assign(client, operation));
        else if (f === 'subscribe')
            this.clients.set(process, { isSubscribed: true, sessions: new Map() });
        else
            this.poll(operation, (name) => this.getSession(client, name));
        for (const name of operation.rebalanced)
            client.sessions.delete(name);
    }
    assign(before, assignment) {
        const sessions = new Map();
        for (const [name, start] of assignment.offsets) {
            const session = start === undefined
                ? this.getSession(before, name)
                : this.register(name, createSession(assignment, start));
            sessions.set(name, session);
        }
        return { isSubscribed: false, sessions };
    }
    /** Checks the polls of a failed or indeterminate operation on copies of the sessions, so that positions do not advance. */
    fail({ sessions }, operation) {
        const copies = new Map();
        this.poll(operation, (name) => {
            const copy = copies.get(name) ?? { ...(sessions.get(name) ?? createSession()) };
            copies.set(name, copy);
            return copy;
        });
        if (operation.f === 'txn')
            return;
        for (const [name, { hasOffset }] of sessions)
            if (hasOffset)
                sessions.delete(name);
    }
    poll(operation, getSession) {
        for (const part of operation.parts) {
            if (part.kind !== 'poll')
                continue;
            const { partition: name, messages } = part;
            const violations = advance(getSession(name), this.partitions.get(name), messages, operation);
            if (operation.rebalanced.includes(name))
                continue;
            for (const violation of violations)
                this.violations.push(violation);
        }
    }
    getSession({ sessions }, name) {
        const session = sessions.get(name) ?? this.register(name, createSession());
        sessions.set(name, session);
        return session;
    }
    register(name, session) {
        appendTo(this.sessions, name, session);
        return session;
    }
}
const createSession = (assignment, start) => {
    const from = start === 'beginning' ? 0 : start;
    return {
        hasOffset: typeof start === 'number',
        start: from,
        began: assignment,
        next: from,
        last: assignment,
        furthest: undefined,
        latest: undefined,
        ended: undefined,
    };
};
const advance = (session, partition, polled, poll) => {
    const violations = [];
    if (polled.length === 0 && session.hasOffset)
        session.ended = poll;
    for (const [given, value] of polled) {
        const message = partition.message(value);
        const offset = given ?? message.offset;
        if (offset === undefined) {
            session.next = undefined;
            continue;
        }
        const jump = findJump(session, message, offset, poll);
        if (jump !== undefined)
            violations.push(jump);
        session.start ??= offset;
        session.began ??= poll;
        session.next = offset + 1;
        session.last = poll;
        if (session.furthest === undefined || offset >= session.furthest.offset)
            session.furthest = { offset, poll };
        const sent = message.sender?.start ?? -1;
        if (sent > (session.latest?.message.sender?.start ?? -1))
            session.latest = { message, poll };
    }
    return violations;
};
/** Reports a poll that returns a lower offset than expected, or that skips an offset known to hold a message. */
const findJump = ({ next, last }, message, offset, poll) => {
    if (next === undefined || next === offset)
        return undefined;
    const prefix = last === poll ? 'int-' : '';
    if (offset < next)
        return {
            type: `${prefix}nonmonotonic-poll`,
            message,
            operations: [last, message.poller, poll],
            why: `process ${poll.process} got offset ${offset} and should have continued at ${next}`,
        };
    const skipped = message.partition.firstBetween(next, offset);
    if (skipped === undefined)
        return undefined;
    return {
        type: `${prefix}poll-skip`,
        message: skipped.message,
        operations: [last, ...proveObservation(skipped), poll],
        why: `process ${poll.process} should have continued at offset ${next}, got ${offset}, and missed offset ${skipped.offset}`,
    };
};
