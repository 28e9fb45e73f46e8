/**
 * Detects an engine that stops responding, as in a frozen virtual machine. Its connections stay open, and requests cannot
 * have their own timeouts, because a build or a wait for a container may take arbitrarily long.
 */
import { succeeds } from '../../../../base/promises.ts';
const TICK_MS = 5000;
/** Silence is measured in ticks, not in elapsed time, so that a laptop's sleep does not count. */
const MAX_SILENT_TICKS = 12;
export const MAX_SILENCE_MS = MAX_SILENT_TICKS * TICK_MS;
export class Watchdog {
    pool;
    connections = new Set();
    timer;
    /** Ticks since the pending ping was sent; undefined if no ping is pending. */
    silentTicks;
    constructor(pool) {
        this.pool = pool;
    }
    add(connection) {
        this.connections.add(connection);
        this.timer ??= setInterval(() => this.tick(), TICK_MS).unref();
        connection.once('close', () => {
            this.connections.delete(connection);
            if (this.connections.size > 0)
                return;
            clearInterval(this.timer);
            this.timer = undefined;
        });
    }
    tick() {
        if (this.silentTicks === undefined) {
            if (this.connections.size > this.pool.countIdle())
                void this.ping();
        }
        else if (++this.silentTicks >= MAX_SILENT_TICKS) {
            const error = this.pool.giveUp();
            for (const connection of this.connections)
                connection.destroy(error);
        }
    }
    async ping() {
        this.silentTicks = 0;
        await succeeds(this.pool.ping());
        this.silentTicks = undefined;
    }
}
