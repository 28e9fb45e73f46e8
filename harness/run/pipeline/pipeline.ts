/**
 * The one way of every run, on every backend: execute, then judge. Whatever happens (a fault without effect, a node
 * that dies, an uncaught error, Ctrl-C), faults are healed, the history is judged, and the cluster is removed.
 * Infrastructure problems are listed beside the verdict and never replace it.
 */
import type { Observation } from '../../../checkers/shared/fault-events.ts'
import { hasReason, INTERRUPTION, type Reason } from '../../../results/contracts/outcome.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { ExecutedSchedule } from '../../../results/contracts/schedule.ts'
import type { KeptNode } from '../../backends/cluster.ts'
import { classifyError } from '../../base/classify-error.ts'
import { realClock, withDeadline } from '../../base/clock.ts'
import { collectErrorMessages, EnvironmentError } from '../../base/errors.ts'
import { mapStrings } from '../../base/foreign-text.ts'
import { succeeds } from '../../base/promises.ts'
import { maskSecrets } from '../../base/secrets.ts'
import { type UncaughtErrors, withUncaughtErrors } from '../../base/uncaught.ts'
import { withReasons } from '../../judge/record.ts'
import type { RunContext } from '../context.ts'
import { planRunLogs } from '../logs/patterns.ts'
import { WatchedLogs } from '../logs/watch.ts'
import type { RunProgress } from '../progress.ts'
import { revealOptions } from '../secret-options.ts'
import { TestRun } from '../test-run.ts'
import type { Judged, RunLog } from './log.ts'

export interface RunOptions extends Pick<RunContext, 'run' | 'catalog' | 'environment'> {
  /** Aborts when the user interrupts the run. */
  readonly signal?: AbortSignal | undefined
  readonly progress?: RunProgress | undefined
  /** Whether the cluster of a run with a violation is left running, unless the user has interrupted the run. */
  readonly keepsCluster?: boolean | undefined
  /** Called when the clients have stopped and the faults are healed, before the history is judged. */
  readonly onExecuted?: (() => void) | undefined
}

export interface PerformedRun {
  readonly judged: Judged
  /** The run's record, with the facts about its cluster. */
  readonly run: RunRecord
  readonly executed: ExecutedSchedule
  /** What has gone wrong around the run. The verdict lists it too. */
  readonly reasons: readonly Reason[]
  readonly kept: readonly KeptNode[] | undefined
}

/** The timeout for each teardown step, ms. After a timeout, teardown continues with the next step. */
const STEP_MS = 120_000

/** Executes and judges a run. Never throws because of the cluster or the tested system. */
export const performRun = (options: RunOptions, log: RunLog): Promise<PerformedRun> =>
  withUncaughtErrors(async (uncaught) => {
    const { progress, signal } = options
    const nodeLogs = new WatchedLogs(options.environment, planRunLogs(options.run, options.catalog), options.run)
    const testRun = createTestRun(options, log, uncaught, nodeLogs)
    const { reasons, handleProblem, attempt } = trackProblems(testRun, uncaught)
    progress?.start()
    const endWatch = await log.watch?.((anomaly) => testRun.stopEarly(anomaly))
    await testRun.executeAndHeal(handleProblem)
    options.onExecuted?.()
    await endWatch?.()
    for (const reason of await uncaught.takeReasons()) handleProblem(reason)
    if (signal?.aborted && !hasReason({ reasons }, 'interrupted')) reasons.unshift(INTERRUPTION)
    await attempt('closing the history', () => testRun.close())
    const executed = mapStrings(testRun.executedSchedule(), maskSecrets)
    await log.save({ executed, assertions: testRun.assertions, savers: testRun.savers, attempt })

    const known = [...reasons]
    const keepFiles = async (judged: Judged): Promise<Judged> => {
      let noted = judged
      await attempt("keeping the nodes' files", async () => {
        noted = (await log.keepFiles?.(judged, (folder) => nodeLogs.keepFiles(folder))) ?? judged
      })
      return noted
    }
    const judging = nodeLogs.hasFilesToKeep ? log.judge(known).then(keepFiles) : log.judge(known)
    let kept: readonly KeptNode[] | undefined
    const leaveCluster = async (): Promise<void> => {
      if (nodeLogs.hasFilesToKeep) await succeeds(judging)
      const isWanted = options.keepsCluster && (await judging.catch(() => undefined))?.verdict.valid === false
      if (isWanted && !signal?.aborted)
        await attempt('keeping the cluster', async () => {
          kept = await testRun.keepCluster()
        })
      if (kept === undefined) await attempt('removing the cluster', () => testRun.removeCluster())
    }
    await Promise.allSettled([judging, leaveCluster()])
    for (const reason of await uncaught.takeReasons()) handleProblem(reason)
    progress?.stop()
    const first = await judging
    // Rare: the containers could not be removed, or a driver threw late. The report must mention it.
    const late = reasons.slice(known.length)
    const judged = late.length > 0 ? await log.restate(first, withReasons(first.verdict, late)) : first
    return { judged, run: { ...testRun.run, options: options.run.options }, executed, reasons, kept }
  })

/** Ends a history with what other runs have shown, so that every later check gives the same verdict, and judges it. */
export const judgeWith = async (
  log: RunLog,
  observations: readonly Observation[],
  reasons: readonly Reason[],
): Promise<Judged> => {
  const history = await log.readHistory()
  const { index, time } = history.event(history.length - 1)
  const event = { time, type: 'info', process: 'nemesis', f: 'observe' } as const
  log.append(observations.map((value, nth) => ({ index: index + 1 + nth, ...event, value })))
  return log.judge(reasons)
}

/** Collects the failures of the steps around a run, so that none of them costs the verdict. */
const trackProblems = (testRun: TestRun, uncaught: UncaughtErrors) => {
  const reasons: Reason[] = []
  const handleProblem = (reason: Reason): void => {
    // An uncaught error aborts the run like Ctrl-C. Do not report an interrupt then, because the error is reported
    // separately.
    if (reason.code === 'interrupted' && uncaught.signal.aborted) return
    reasons.push(reason)
    // Errors from `warn` are ignored: it writes to the history, and an unwritable history may be the very problem.
    collectErrorMessages(() => testRun.warn(reason.message))
  }
  const attempt = async (step: string, work: () => unknown): Promise<void> => {
    const late = () => new EnvironmentError(`${step} did not end within ${STEP_MS / 1000} s`)
    try {
      await withDeadline(realClock(), STEP_MS, work, late)
    } catch (error) {
      handleProblem(classifyError(error, 'infrastructure'))
    }
  }
  return { reasons, handleProblem, attempt }
}

const createTestRun = (options: RunOptions, log: RunLog, uncaught: UncaughtErrors, logs: WatchedLogs): TestRun => {
  const { catalog, progress, signal } = options
  const { environment } = logs
  // The wall-clock time at which the history starts aligns the logs with it.
  const run = { ...options.run, ...(environment.origin && { clockOrigin: environment.origin.toISOString() }) }
  return new TestRun({
    // This record has its secrets in plain text, and must not reach the log.
    run: revealOptions(run, catalog),
    environment,
    catalog,
    log: log.open(run),
    onReady: (known) => {
      logs.noteReady()
      log.update?.({ ...known, options: run.options })
    },
    onEvent: (event) => progress?.handleEvent(event),
    printLine: (line, topic) => progress?.printLine(line, topic),
    signal: signal ? AbortSignal.any([signal, uncaught.signal]) : uncaught.signal,
    overdue: uncaught.overdue,
  })
}
