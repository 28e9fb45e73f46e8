/** Worker threads that run one task at a time. Used by `schism hunt`, `ci`, `check` and `serve`. */
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import type { MessagePort } from 'node:worker_threads'
import { isIsolated } from './isolation.ts'

export interface WorkerPoolOptions {
  /** Maximum number of threads. Idle threads are kept for the next task. */
  readonly threads: number
  /** Memory limit per thread. A thread that exceeds it ends with the error code `ERR_WORKER_OUT_OF_MEMORY`. */
  readonly memoryBytes?: number
}

export interface WorkerPool<Task, Result> {
  /** @throws the error of the task, or of a thread that failed to start while the task was waiting */
  run(task: Task, options?: { name?: string; transferList?: MessagePort[]; signal?: AbortSignal }): Promise<Result>
  destroy(): Promise<void>
}

/**
 * Runs tasks in this thread. They are copied as for another thread, so that no code comes to rely on shared objects.
 */
const createInlinePool = <Task, Result>(file: URL): WorkerPool<Task, Result> => ({
  run: async (task, { name = 'default', transferList = [] } = {}) => {
    const copy = structuredClone(task, { transfer: transferList })
    return structuredClone(await (await import(file.href))[name](copy))
  },
  destroy: async () => {},
})

/** @param file the module whose default export runs a task: `new URL('./worker.js', import.meta.url)` */
export const workerPool = <Task, Result>(
  file: URL,
  { threads, memoryBytes }: WorkerPoolOptions,
): WorkerPool<Task, Result> => {
  if (!isIsolated()) return createInlinePool(file)
  // Many commands start no thread, and loading the library takes a tenth of their start.
  const { Piscina } = createRequire(import.meta.url)('piscina') as typeof import('piscina')
  const pool = new Piscina<Task, Result>({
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
  // Piscina reports a thread that fails to start only by this event, and would keep the tasks waiting for ever.
  const rejecters = new Set<(error: Error) => void>()
  pool.on('error', (error: Error) => {
    for (const reject of rejecters) reject(error)
  })
  return {
    run: (task, options) =>
      new Promise((resolve, reject) => {
        rejecters.add(reject)
        pool
          // Piscina derives the type of `transferList` from the wrong overload of `postMessage`.
          .run(task, options as Parameters<typeof pool.run>[1])
          .then(resolve, reject)
          .finally(() => rejecters.delete(reject))
      }),
    destroy: () => pool.destroy(),
  }
}
