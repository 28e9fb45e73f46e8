/**
 * TCP clients for reference systems that run in containers. A client connects on its first request, and reconnects after the
 * connection breaks or goes silent. Requests are never resent, and a request that was never sent is a definite failure.
 */
import { connect } from 'node:net';
import { DefiniteError } from '../../../base/errors.ts';
import { findNode } from '../../cluster.ts';
import { encodeMessage, PORT, readMessages } from './wire.ts';
export const createTcpMessages = (nodes) => {
    let names = 0;
    let clients = 0;
    return {
        name: () => `client${++names}`,
        open: async (dest) => {
            const node = findNode(nodes, dest);
            const src = `c${++clients}`;
            let connection;
            let requests = 0;
            return {
                request: async (body, signal, withinMs) => {
                    if (signal.aborted)
                        throw new DefiniteError('aborted before anything was sent');
                    if (connection === undefined || connection.isOver)
                        connection = new Connection(node.endpoint(PORT));
                    const message = { src, dest, body: { ...body, msg_id: ++requests } };
                    return connection.request(message, signal, withinMs);
                },
                close: async () => connection?.end('the client was closed'),
            };
        },
    };
};
class Connection {
    isOver = false;
    socket;
    /** Requests without an answer, by `msg_id`. */
    waiting = new Map();
    constructor(endpoint) {
        this.socket = connect({ ...endpoint, noDelay: true });
        this.socket.on('connect', () => {
            for (const open of this.waiting.values())
                this.send(open);
        });
        readMessages(this.socket, ({ body }) => {
            if (body.in_reply_to !== undefined)
                this.waiting.get(body.in_reply_to)?.resolve(body);
        });
        this.socket.on('error', ({ message }) => this.end(message));
        this.socket.on('close', () => this.end('the connection ended'));
    }
    request(message, signal, withinMs) {
        const id = message.body.msg_id;
        const bytesReadBefore = this.socket.bytesRead;
        return new Promise((resolve, reject) => {
            const onTimeout = () => {
                this.fail(id, 'no answer in time');
                // Close the connection if nothing has arrived since the request. The node may be gone, so the next request reconnects.
                if (this.socket.bytesRead === bytesReadBefore)
                    this.end('nobody answers');
            };
            const timer = setTimeout(onTimeout, withinMs);
            signal.addEventListener('abort', onTimeout);
            const over = (finish) => {
                clearTimeout(timer);
                signal.removeEventListener('abort', onTimeout);
                this.waiting.delete(id);
                finish();
            };
            const open = {
                message,
                isSent: false,
                resolve: (answer) => over(() => resolve(answer)),
                reject: (error) => over(() => reject(error)),
            };
            this.waiting.set(id, open);
            if (!this.socket.connecting)
                this.send(open);
        });
    }
    /** Closes the connection and fails all requests without an answer. */
    end(why) {
        this.isOver = true;
        this.socket.destroy();
        for (const id of [...this.waiting.keys()])
            this.fail(id, why);
    }
    send(open) {
        open.isSent = true;
        this.socket.write(encodeMessage(open.message));
    }
    fail(id, why) {
        const open = this.waiting.get(id);
        open?.reject(open.isSent ? new Error(why) : new DefiniteError(why));
    }
}
