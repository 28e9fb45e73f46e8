/** Worker threads that run one task at a time. Used by `schism hunt`, `ci`, `check` and `serve`. */
import { fileURLToPath } from 'node:url'
import { Piscina } from 'piscina'

export interface WorkerPoolOptions {
  /** Maximum number of threads. Idle threads are kept for the next task. */
  readonly threads: number
  /** Memory limit per thread. A thread that exceeds it ends with the error code `ERR_WORKER_OUT_OF_MEMORY`. */
  readonly memoryBytes?: number
}

/** @param file the module whose default export runs a task: `new URL('./worker.js', import.meta.url)` */
export const workerPool = <Task, Result>(
  file: URL,
  { threads, memoryBytes }: WorkerPoolOptions,
): Piscina<Task, Result> =>
  new Piscina({
    filename: fileURLToPath(file),
    minThreads: 0,
    maxThreads: threads,
    idleTimeout: Number.POSITIVE_INFINITY,
    // Idle threads must still receive messages, such as the request to stop.
    atomics: 'disabled',
    ...(memoryBytes === undefined
      ? {}
      : { resourceLimits: { maxOldGenerationSizeMb: Math.ceil(memoryBytes / 2 ** 20) } }),
  })
