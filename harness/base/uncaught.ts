/**
 * Uncaught exceptions and unhandled rejections during a run. A driver may throw in the handler of its socket when a
 * node answers garbage. Ending the process there would leave faults and containers behind, so the error aborts the run
 * instead.
 */
import { join, sep } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { Reason } from '../../results/contracts/outcome.ts'
import { classifyError } from './classify-error.ts'
import { Interrupted } from './errors.ts'

/** How long an aborted run may take to stop, ms. The code that threw may never settle its promises. */
const STOP_MS = 60_000

const OWN_FOLDER = join(fileURLToPath(import.meta.url), '../../..') + sep

const watches = new Set<UncaughtWatch>()
let hasAborted = false

/** Whether an uncaught error has aborted a run in this process. If so, the state of the process is unreliable. */
export const hasAbortedRun = (): boolean => hasAborted

/**
 * Aborts the active runs. The handler of `uncaughtException` calls this first.
 * @returns false if the error cannot be attributed to a run, in which case the process must exit
 */
export const abortRunsWithError = (error: unknown): boolean => {
  const reason = classifyUncaught(error)
  // The driver that aborted a run may throw again, and the report of that run must still be written.
  if (watches.size === 0) return hasAborted && reason.code !== 'bug'
  hasAborted = true
  for (const watch of watches) watch.abort(reason)
  return true
}

/**
 * Classifies an uncaught error as a driver's failure or a bug in schism, by its stack trace. (Tracking the origin with
 * `AsyncLocalStorage` would slow down every promise.)
 */
export const classifyUncaught = (error: unknown): Reason => {
  const place = findThrower(error)
  const isForeign = place !== undefined && !isOwn(place)
  const { code, message } = classifyError(error, isForeign ? 'infrastructure' : 'bug')
  const where = place === undefined ? '' : ` in ${place.split(/node_modules[\\/]/).at(-1)}`
  return { code, message: `uncaught error${where}: ${message}` }
}

/** The file and line of the innermost frame outside Node itself. */
const findThrower = (error: unknown): string | undefined =>
  /^\s+at (?:async )?(?:.*? \()?((?:file:|\/|[A-Z]:\\).*:\d+):\d+\)?$/m.exec(
    error instanceof Error ? String(error.stack) : '',
  )?.[1]

const isOwn = (place: string): boolean =>
  [OWN_FOLDER, pathToFileURL(OWN_FOLDER).href].some(
    (folder) => place.startsWith(folder) && !place.includes('node_modules', folder.length),
  )

/** Notifies a run of uncaught errors. */
export interface UncaughtErrors {
  /** Aborts at the first uncaught error, which stops the run as Ctrl-C would. */
  readonly signal: AbortSignal
  /** Resolves if the run is still active long after the first error. */
  readonly overdue: Promise<void>
  /** Returns the reason for the first uncaught error. Later calls do not return it again. */
  takeReasons(): Promise<readonly Reason[]>
}

/** Passes uncaught errors to `run` while it is active. `run` must add the result of `takeReasons` to its verdict. */
export const withUncaughtErrors = async <T>(run: (uncaught: UncaughtErrors) => Promise<T>): Promise<T> => {
  const watch = new UncaughtWatch()
  watches.add(watch)
  try {
    return await run(watch)
  } finally {
    watches.delete(watch)
    clearTimeout(watch.timer)
  }
}

class UncaughtWatch implements UncaughtErrors {
  private readonly controller = new AbortController()
  private readonly reasons: Reason[] = []
  timer: NodeJS.Timeout | undefined
  readonly signal = this.controller.signal
  readonly overdue = new Promise<void>((resolve) => {
    this.signal.addEventListener('abort', () => {
      this.timer = setTimeout(resolve, STOP_MS)
    })
  })

  abort(reason: Reason): void {
    if (this.signal.aborted) return
    this.reasons.push(reason)
    this.controller.abort(new Interrupted())
  }

  async takeReasons(): Promise<readonly Reason[]> {
    // Node reports unhandled rejections only when the microtask queue is empty, and a simulation may never yield.
    await setImmediate()
    return this.reasons.splice(0)
  }
}
