/**
 * A type is rare after this much silence, ns. Heartbeats and replication come more often. So the rare messages are those of
 * elections, changes of role, recovery and snapshots, in any protocol.
 */
const SILENCE_NS = 0.5e9;
export class MessageWatch {
    nodes;
    scheduler;
    seesWrites;
    listen;
    /** For each node: when its process has last sent or received each type, ns. */
    lastSeen = new Map();
    constructor(nodes, scheduler, seesWrites) {
        this.nodes = nodes;
        this.scheduler = scheduler;
        this.seesWrites = seesWrites;
    }
    follow(listen) {
        this.listen = listen;
        return () => {
            this.listen = undefined;
        };
    }
    /** Makes every type rare again for a node whose process has started anew. */
    forget(node) {
        this.lastSeen.delete(node);
    }
    report(on, { src, dest, body: { type } }, unsynced) {
        if (this.listen === undefined)
            return;
        const [node, peer] = on === 'send' ? [src, dest] : [dest, src];
        const seen = this.lastSeen.get(node) ?? new Map();
        const [key, now] = [`${on} ${unsynced > 0} ${type}`, this.scheduler.now()];
        const silenceNs = now - (seen.get(key) ?? Number.NEGATIVE_INFINITY);
        const isRare = silenceNs >= SILENCE_NS && this.nodes.includes(peer);
        this.lastSeen.set(node, seen.set(key, now));
        if (this.listen({ on, node, peer, type, isRare, unsynced }))
            this.scheduler.notifyPromiseSettled();
    }
}
