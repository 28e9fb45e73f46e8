/** Worker threads that run one task at a time. Used by `schism hunt`, `ci`, `check` and `serve`. */
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import type { MessagePort, Worker } from 'node:worker_threads'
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

/**
 * V8's own limit is no way to stop a thread: if one large allocation passes it, V8 aborts the whole process. So that
 * limit lies this far beyond twice the thread's, and the pool measures its threads instead.
 */
const HEADROOM_BYTES = 2 ** 31
const MEASURE_MS = 20

const isBeyond = async (thread: Worker, memoryBytes: number): Promise<boolean> => {
  const isFull = async (): Promise<boolean> => (await thread.getHeapStatistics()).used_heap_size > memoryBytes
  if (!(await isFull())) return false
  // Garbage does not count. A profile is the only request that makes a busy thread collect it.
  await (await thread.startHeapProfile({ forceGC: true })).stop()
  return isFull()
}

/** Returns a function that fails the thread, as Node would, if it uses too much memory. */
const createMemoryGuard = (memoryBytes: number): ((thread: Worker) => Promise<void>) => {
  const measuring = new WeakSet<Worker>()
  return async (thread) => {
    if (measuring.has(thread)) return
    measuring.add(thread)
    // A thread that is starting or has ended cannot be measured.
    const isTooLarge = await isBeyond(thread, memoryBytes).catch(() => false)
    if (!isTooLarge) measuring.delete(thread)
    else thread.emit('error', Object.assign(new Error('out of memory'), { code: 'ERR_WORKER_OUT_OF_MEMORY' }))
  }
}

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
      : { resourceLimits: { maxOldGenerationSizeMb: Math.ceil((2 * memoryBytes + HEADROOM_BYTES) / 2 ** 20) } }),
  })
  // Piscina reports a thread that fails to start only by this event, and would keep the tasks waiting for ever.
  const rejecters = new Set<(error: Error) => void>()
  pool.on('error', (error: Error) => {
    for (const reject of rejecters) reject(error)
  })
  const guard = memoryBytes === undefined ? undefined : createMemoryGuard(memoryBytes)
  return {
    run: (task, options) =>
      new Promise((resolve, reject) => {
        rejecters.add(reject)
        const measuring = guard && setInterval(() => pool.threads.forEach(guard), MEASURE_MS).unref()
        pool
          // Piscina derives the type of `transferList` from the wrong overload of `postMessage`.
          .run(task, options as Parameters<typeof pool.run>[1])
          .then(resolve, reject)
          .finally(() => {
            rejecters.delete(reject)
            clearInterval(measuring)
          })
      }),
    destroy: () => pool.destroy(),
  }
}
