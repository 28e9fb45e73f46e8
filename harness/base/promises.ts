/** Helpers for concurrent promises. */

/**
 * Like Promise.all, but rejects only after all promises have settled, so that clean-up does not miss resources still
 * being created.
 */
export const settleAll = async <T extends readonly Promise<unknown>[]>(work: T) => {
  await Promise.allSettled(work)
  return Promise.all(work)
}

/** Returns a function that runs tasks one at a time, in call order. */
export const createSerialQueue = () => {
  let last: Promise<unknown> = Promise.resolve()
  return <T>(work: () => Promise<T>): Promise<T> => {
    const result = last.then(work, work)
    last = result
    return result
  }
}

export const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  )

/** How often `runConcurrently` polls the concurrency limit, ms. */
const POLL_MS = 100

/**
 * Runs tasks concurrently, up to `concurrency()` at a time. The limit may change while they run.
 * @param startNext starts one task; returns undefined if there is none left
 * @throws the first error, after the running tasks have finished
 */
export const runConcurrently = async (
  concurrency: () => number,
  startNext: () => Promise<unknown> | undefined,
): Promise<void> => {
  const errors: unknown[] = []
  let running = 0
  let isOver = false
  let wake = (): void => {}
  const timer = setInterval(() => wake(), POLL_MS)
  const runNext = async (): Promise<void> => {
    running++
    try {
      const work = startNext()
      if (work === undefined) isOver = true
      else await work
    } catch (error) {
      errors.push(error)
      isOver = true
    }
    running--
    wake()
  }
  for (;;) {
    while (!isOver && running < concurrency()) void runNext()
    if (isOver && running === 0) break
    await new Promise<void>((resolve) => {
      wake = resolve
    })
  }
  clearInterval(timer)
  if (errors.length > 0) throw errors[0]
}
