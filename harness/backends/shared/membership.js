/**
 * Adds and removes members of a system, even if requests or responses are lost. A request that times out may still take
 * effect, so responses are ignored: we poll the member list until it shows the change, and retry the request only while it
 * does not. A node joins with an empty data folder and is wiped on removal, because a former member must not come back with
 * stale data.
 */
import { milliseconds, sleep } from '../../base/clock.ts';
import { EnvironmentError, messageOf } from '../../base/errors.ts';
import { oneAtATime } from '../../base/promises.ts';
import { findNode } from '../cluster.ts';
const DEADLINE_MS = 30000;
const REQUEST_TIMEOUT_MS = 1000;
const POLL_MS = 100;
/**
 * Prevents faults from starting nodes that are not members. If the system supports membership changes, a wiped node also
 * stops counting as a member: it might vote twice if it restarted empty under its old name.
 */
export const restrictToMembers = (processes, outside, { membership }) => ({
    ...processes,
    start: (names) => processes.start(names.filter((name) => !outside.has(name))),
    wipe: async (names) => {
        if (membership !== undefined)
            for (const name of names)
                outside.add(name);
        await processes.wipe(names);
    },
});
export const clusterMembership = (parts) => {
    const { own, spare, outside } = parts;
    const changes = new Changes(parts);
    // Membership changes run one at a time, because several faults may heal concurrently.
    const runExclusively = oneAtATime();
    const restoreOne = async (name, { members }) => {
        if (members.includes(name)) {
            if (!outside.has(name))
                return;
            await changes.remove(name);
        }
        await changes.add(name);
    };
    return {
        view: () => changes.view(),
        add: (name) => runExclusively(() => changes.add(name)),
        remove: (name, check) => runExclusively(async () => {
            check?.(await changes.view());
            await changes.remove(name);
        }),
        runExclusively,
        ask: (via, change, name) => changes.request(via, change, name),
        outside: async () => {
            const { members, pending } = await changes.view();
            const known = new Set([...members, ...pending]);
            return [...own, ...spare].map(({ name }) => name).filter((name) => !known.has(name));
        },
        restore: () => runExclusively(async () => {
            const before = await changes.settled();
            for (const { name } of own)
                await restoreOne(name, before);
            const known = [...before.members, ...before.pending];
            for (const { name } of spare)
                if (known.includes(name))
                    await changes.remove(name);
        }),
    };
};
class Changes {
    parts;
    nodes;
    constructor(parts) {
        this.parts = parts;
        this.nodes = [...parts.own, ...parts.spare];
    }
    async view() {
        const views = {};
        await Promise.all(this.nodes.map(async (node) => {
            const list = await this.ask((signal) => this.parts.protocol.view(node, this.nodes, signal, this.parts.messages)).catch(() => undefined);
            // Use a node's list only if the node itself is in it. Otherwise the node has been removed, and its list may be stale.
            if (list !== undefined && [...list.members, ...list.pending].includes(node.name))
                views[node.name] = list;
        }));
        const lists = Object.values(views);
        const list = lists.find((one) => hasMajority(one, views)) ?? mostFrequent(lists);
        if (list === undefined)
            throw new EnvironmentError('no node answers with the list of members');
        return { ...list, views };
    }
    /** Waits until a majority agrees on the member list. At the deadline, returns the current view anyway. */
    async settled() {
        const { clock, deadlineMs } = this.parts;
        const deadline = clock.now() + milliseconds(deadlineMs ?? DEADLINE_MS);
        for (;;) {
            const members = await this.view();
            if (hasMajority(members, members.views) || clock.now() > deadline)
                return members;
            await sleep(clock, milliseconds(POLL_MS));
        }
    }
    async add(name) {
        const { protocol, processes, write, messages, outside } = this.parts;
        const node = findNode(this.nodes, name);
        const isKnown = ({ members, pending }) => members.includes(name) || pending.includes(name);
        const stop = async () => {
            await processes.kill([name]);
            await processes.wipe([name]);
        };
        const taken = await this.pollUntil('taking in', name, isKnown, async (via) => {
            // Kill and wipe the node first, or the others would mistake its old process for the new member.
            await stop();
            await this.ask((signal) => protocol.add(via, node, signal, messages));
        });
        if (taken.members.includes(name)) {
            outside.delete(name);
            return processes.start([name]);
        }
        await stop();
        const [via] = this.listRequestTargets(taken, name);
        const files = this.ask((signal) => protocol.joining(via, node, this.nodes, signal));
        await write(name, await files);
        outside.delete(name);
        await processes.start([name]);
        await this.pollUntil('the start of', name, ({ members }) => members.includes(name));
    }
    async remove(name) {
        const { protocol, processes, messages } = this.parts;
        const node = findNode(this.nodes, name);
        const isGone = ({ members, pending }) => !members.includes(name) && !pending.includes(name);
        await this.pollUntil('the removal of', name, isGone, (via) => this.ask((signal) => protocol.remove(via, node, signal, messages)));
        this.parts.outside.add(name);
        await processes.kill([name]);
        await processes.wipe([name]);
    }
    request(via, change, name) {
        const { protocol, messages } = this.parts;
        const [asked, node] = [findNode(this.nodes, via), findNode(this.nodes, name)];
        return this.ask((signal) => protocol[change](asked, node, signal, messages));
    }
    /** Polls until a majority agrees on a list that satisfies `holds`. Meanwhile, sends `request` to each node in turn. */
    async pollUntil(what, name, holds, request) {
        const { clock, deadlineMs } = this.parts;
        const deadline = clock.now() + milliseconds(deadlineMs ?? DEADLINE_MS);
        let reason = 'the system does not show it';
        for (let turn = 0;; turn++) {
            try {
                const members = await this.view();
                if (hasMajority(members, members.views) && holds(members))
                    return members;
                const vias = this.listRequestTargets(members, name);
                await request?.(vias[turn % vias.length]);
            }
            catch (error) {
                reason = messageOf(error);
            }
            if (clock.now() > deadline)
                throw new EnvironmentError(`${what} ${name} is undecided: ${reason}`);
            await sleep(clock, milliseconds(POLL_MS));
        }
    }
    /** The nodes that can take a request about `name`: the other responding nodes, or the node itself if there are none. */
    listRequestTargets({ views }, name) {
        const answering = this.nodes.filter((node) => node.name in views);
        const listRequestTargets = answering.filter((node) => node.name !== name);
        return listRequestTargets.length > 0 ? listRequestTargets : answering;
    }
    async ask(question) {
        const late = new AbortController();
        const cancel = this.parts.clock.after(milliseconds(REQUEST_TIMEOUT_MS), () => late.abort());
        try {
            return await question(late.signal);
        }
        finally {
            cancel();
        }
    }
}
const keyOf = ({ members, pending }) => [members.toSorted().join(), pending.toSorted().join()].join('/');
/** Whether a majority of the members in this list report the same list. Removed nodes may still report a stale one. */
const hasMajority = (list, views) => {
    const key = keyOf(list);
    const agree = list.members.filter((name) => views[name] && keyOf(views[name]) === key);
    return agree.length > list.members.length / 2;
};
const mostFrequent = (lists) => {
    const counts = new Map();
    for (const list of lists) {
        const key = keyOf(list);
        const entry = counts.get(key) ?? { list, count: 0 };
        entry.count++;
        counts.set(key, entry);
    }
    return [...counts.values()].toSorted((a, b) => b.count - a.count)[0]?.list;
};
