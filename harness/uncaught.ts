/**
 * Uncaught exceptions and unhandled rejections during a run. A driver may throw in the handler of its socket when a node
 * answers garbage. Ending the process there would leave faults and containers behind, so the error aborts the run instead.
 */
import { join, sep } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { Reason } from '../results/outcome.ts'
import { classifyError } from './classify-error.ts'
import { Interrupted } from './errors.ts'

/** How long an aborted run may take to stop, ms. The code that threw may never settle its promises. */
const STOP_MS = 60_000

const OWN_FOLDER = join(fileURLToPath(import.meta.url), '../..') + sep

const watches = new Set<UncaughtWatch>()
let hasAborted = false

/** Whether an uncaught error has aborted a run of this process, whose state is unknown since then. */
export const hasAbortedRun = (): boolean => hasAborted

/**
 * Aborts the active runs. The handler of `uncaughtException` calls this first.
 * @returns false if no run accounts for the error, so that the process must end
 */
export const passToRuns = (error: unknown): boolean => {
  const reason = classifyUncaught(error)
  // The driver that aborted a run may throw again, which must not cost the report of that run.
  if (watches.size === 0) return hasAborted && reason.code !== 'bug'
  hasAborted = true
  for (const watch of watches) watch.abort(reason)
  return true
}

/** The stack tells a driver's error from schism's own. `AsyncLocalStorage` would slow down every promise of a run. */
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

/** What a run knows about uncaught errors. */
export interface Uncaught {
  /** Aborts at the first error, as at Ctrl-C. */
  readonly signal: AbortSignal
  /** Resolves if the run is still active long after the first error. */
  readonly overdue: Promise<void>
  /** Returns the reason for the first error, once. */
  takeReasons(): Promise<readonly Reason[]>
}

/** Passes uncaught errors to `run` while it is active. It must put `takeReasons` into its verdict. */
export const withUncaught = async <T>(run: (uncaught: Uncaught) => Promise<T>): Promise<T> => {
  const watch = new UncaughtWatch()
  watches.add(watch)
  try {
    return await run(watch)
  } finally {
    watches.delete(watch)
    clearTimeout(watch.timer)
  }
}

class UncaughtWatch implements Uncaught {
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
    // Node reports a rejection only when no promise can continue, and a simulation may never pause.
    await setImmediate()
    return this.reasons.splice(0)
  }
}
