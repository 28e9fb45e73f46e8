/** Helpers for promises that run side by side. */

/** Like Promise.all, but rejects only when all work has ended: a clean-up would miss what is still being created. */
export const settleAll = async <T extends readonly Promise<unknown>[]>(work: T) => {
  await Promise.allSettled(work)
  return Promise.all(work)
}

/** Returns a function that does one piece of work at a time, in the order of its calls. */
export const oneAtATime = () => {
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

/** How often `keepBusy` asks whether more work may run, ms. */
const WIDTH_MS = 100

/**
 * Keeps as many pieces of work running as `width` allows, which may change meanwhile.
 * @param startNext starts one piece; returns undefined if there is none left
 * @throws the first error, when the other pieces have ended
 */
export const keepBusy = async (
  width: () => number,
  startNext: () => Promise<unknown> | undefined,
): Promise<void> => {
  const errors: unknown[] = []
  let running = 0
  let isOver = false
  let wake = (): void => {}
  const timer = setInterval(() => wake(), WIDTH_MS)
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
    while (!isOver && running < width()) void runNext()
    if (isOver && running === 0) break
    await new Promise<void>((resolve) => {
      wake = resolve
    })
  }
  clearInterval(timer)
  if (errors.length > 0) throw errors[0]
}
