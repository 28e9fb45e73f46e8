/** Worker threads that run one task at a time. Used by `schism hunt`, `ci`, `check` and `serve`. */
import { fileURLToPath } from 'node:url';
import { Piscina } from 'piscina';
/** @param file the module whose default export runs a task: `new URL('./worker.js', import.meta.url)` */
export const workerPool = (file, { threads, memoryBytes }) => {
    const pool = new Piscina({
        filename: fileURLToPath(file),
        minThreads: 0,
        maxThreads: threads,
        idleTimeout: Number.POSITIVE_INFINITY,
        // Idle threads must still receive messages, such as the request to stop.
        atomics: 'disabled',
        ...(memoryBytes === undefined
            ? {}
            : { resourceLimits: { maxOldGenerationSizeMb: Math.ceil(memoryBytes / 2 ** 20) } }),
    });
    // Piscina reports a thread that fails to start only by this event, and would keep the tasks waiting for ever.
    const rejecters = new Set();
    pool.on('error', (error) => {
        for (const reject of rejecters)
            reject(error);
    });
    return {
        run: (task, options) => new Promise((resolve, reject) => {
            rejecters.add(reject);
            pool
                .run(task, options)
                .then(resolve, reject)
                .finally(() => rejecters.delete(reject));
        }),
        destroy: () => pool.destroy(),
    };
};
