/**
 * Forwards a local port to one port of a node, for programs that cannot use the proxy.
 *
 * The kernel accepts a connection to the local port before the node is contacted, which would turn a refusal (a definite
 * failure) into a reset (an unknown outcome). So the local port is closed while the node refuses connections: from just
 * before schism kills the node, or else from the first refusal. In the second case, the first client sees a reset. A client
 * may therefore learn less than without the tunnel, but never anything false.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as wait } from 'node:timers/promises';
import { EnvironmentError } from '../../../base/errors.ts';
import { succeeds } from '../../../base/promises.ts';
import { LOOPBACK, listenOnLoopback } from './loopback.ts';
import { resetSocket, WINDOW_BYTES } from './multiplexer.ts';
/** The polling interval for a node that refuses connections, ms. */
const POLL_MS = 25;
/** If a node has not answered after this many ms, its link is assumed to be cut, and the connection attempt is abandoned. */
const SILENCE_MS = 1000;
/** The range of local ports. It is below the ephemeral ranges, so no outgoing connection takes a port while we keep it closed. */
const PORTS = { first: 20000, end: 32000 };
export class PortForward {
    multiplexer;
    target;
    lock;
    local;
    server;
    polling;
    /** The number of callers that keep the port closed. */
    holds = 0;
    isClosed = false;
    /** The streams of clients that the node has not accepted yet. */
    unopened = new Set();
    constructor(multiplexer, target, lock, local) {
        this.multiplexer = multiplexer;
        this.target = target;
        this.lock = lock;
        this.local = local;
    }
    /** Returns once the local port mirrors the node: closed if the node refuses connections, and otherwise open. */
    static async start(multiplexer, target) {
        const lock = await reservePort();
        const local = { host: LOOPBACK, port: lock.address().port };
        const forward = new PortForward(multiplexer, target, lock, local);
        await forward.openUnlessRefused();
        forward.poll();
        return forward;
    }
    /** Closes the local port until the returned function is called. The port then reopens once the node accepts connections. */
    hold() {
        this.holds++;
        this.refuse();
        // Abort pending connections: their requests were meant for the old server process, and must not reach the restarted one.
        for (const stream of this.unopened)
            stream.reset();
        return () => {
            this.holds--;
        };
    }
    close() {
        this.isClosed = true;
        this.server?.close();
        this.lock.close();
    }
    refuse() {
        this.server?.close();
        this.server = undefined;
        this.poll();
    }
    poll() {
        const untilOpen = async () => {
            do {
                await wait(POLL_MS, undefined, { ref: false });
                if (this.mayOpen)
                    await this.openUnlessRefused();
            } while (this.server === undefined && !this.isClosed);
            this.polling = undefined;
        };
        this.polling ??= untilOpen();
    }
    get mayOpen() {
        return this.server === undefined && this.holds === 0 && !this.isClosed;
    }
    async openUnlessRefused() {
        if ((await this.isRefused()) || !this.mayOpen)
            return;
        const server = await listenOnLoopback(this.local.port, (socket) => this.accept(socket)).catch(() => { });
        if (this.mayOpen)
            this.server = server ?? undefined;
        else
            server?.close();
    }
    async isRefused() {
        const stream = this.multiplexer.open(this.target);
        this.resetIfSilent(stream);
        const failure = await stream.opened;
        if (failure === undefined)
            stream.end();
        return isRefusal(failure);
    }
    /** Gives up the attempt to open a stream, unless the node answers soon. */
    resetIfSilent(stream) {
        let isAnswered = false;
        const giveUp = () => isAnswered || stream.reset();
        // Ping the relay before giving up, so that a slow tunnel is not mistaken for a silent node.
        const timer = setTimeout(() => this.multiplexer.ping().then(giveUp), SILENCE_MS);
        void stream.opened.then(() => {
            isAnswered = true;
            clearTimeout(timer);
        });
    }
    /**
     * Connects a new client to the node. If the client leaves first, the attempt is aborted. Otherwise the relay would keep
     * trying for minutes, and could deliver the request much later.
     */
    accept(socket) {
        const stream = this.multiplexer.open(this.target);
        const unsent = [];
        const giveUp = () => stream.reset();
        // On 'end', give up only if the node stays silent: the client may have just half-closed, and still wait for the reply.
        const giveUpSoon = () => this.resetIfSilent(stream);
        // Buffer the client's data while connecting, because a socket emits 'end' only if it is being read.
        const keep = (data) => {
            unsent.push(data);
            if (socket.bytesRead < WINDOW_BYTES)
                return;
            socket.pause();
            giveUpSoon();
        };
        socket.on('data', keep).on('end', giveUpSoon).on('close', giveUp);
        this.unopened.add(stream);
        void stream.opened.then((failure) => {
            this.unopened.delete(stream);
            socket.off('data', keep).off('end', giveUpSoon).off('close', giveUp);
            if (failure === undefined)
                return stream.attach(socket, unsent.splice(0));
            // Close the port before the reset, because the client may retry at once.
            if (isRefusal(failure))
                this.refuse();
            resetSocket(socket);
        });
    }
}
/** Whether the node refused a connection. ECONNABORTED does not count, because it means that we gave up. */
const isRefusal = (failure) => failure !== undefined && failure !== 'ECONNABORTED';
/**
 * Finds a free TCP port, and takes the UDP port of the same number as a lock. Without it, another schism could take the
 * TCP port while it is closed, and our clients would talk to the wrong cluster.
 */
const reservePort = async () => {
    for (let tries = 0; tries < 100; tries++) {
        const port = randomInt(PORTS.first, PORTS.end);
        const lock = createSocket('udp4').bind(port, LOOPBACK).unref();
        const trial = once(lock, 'listening').then(async () => (await listenOnLoopback(port, () => { })).close());
        if (await succeeds(trial))
            return lock;
        lock.close();
    }
    throw new EnvironmentError(`found no free local port from ${PORTS.first} to ${PORTS.end}`);
};
