/** A branch of a search on virtual time. It takes the steps of any other run, but writes no files. */
import { History, type HistoryEvent } from '../../checkers/core/history/history.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import { INTERRUPTION, type Reason } from '../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import { classifyError } from '../base/classify-error.ts'
import { withUncaughtErrors } from '../base/uncaught.ts'
import { measureActivity } from '../judge/activity.ts'
import { measureFailovers } from '../judge/failovers.ts'
import { withReasons } from '../judge/record.ts'
import { listSituations } from '../judge/situations.ts'
import { withSanitizedEvents } from './clean-records.ts'
import type { RunOptions } from './run.ts'
import { revealOptions } from './secret-options.ts'
import { judgeInMemory, MemoryLog } from './simulate.ts'
import { TestRun } from './test-run.ts'

type BranchOptions = Pick<RunOptions, 'run' | 'catalog' | 'environment' | 'limits' | 'progress' | 'signal'>

const isPlainJson = (value: unknown): boolean =>
  Array.isArray(value)
    ? !value.includes(undefined) && value.every(isPlainJson)
    : value === null || typeof value === 'string' || (Number.isFinite(value) && !Object.is(value, -0))

/** The checkers must see the values that they would read from a stored history. Long lists seldom need a copy. */
const asStored = (events: readonly HistoryEvent[]): History =>
  History.from(
    events.map((event) =>
      isPlainJson(event.value) ? event : { ...event, value: JSON.parse(JSON.stringify(event.value) ?? 'null') },
    ),
  )

/** Nobody can look into the history of a branch, so a missing verdict quotes the error that may explain it. */
const withLastError = (verdict: VerdictRecord, events: readonly HistoryEvent[]): VerdictRecord => {
  const [first, ...others] = verdict.reasons
  const error = events.findLast((event) => event.process !== 'nemesis' && event.error !== undefined)?.error
  if (first === undefined || error === undefined || first.message.includes(error)) return verdict
  return { ...verdict, reasons: [{ ...first, message: `${first.message}; the last error: ${error}` }, ...others] }
}

/** Executes a run. Never throws because of the tested system. */
export const executeBranch = ({ run, catalog, environment, progress, signal }: BranchOptions) =>
  withUncaughtErrors(async (uncaught) => {
    const log = new MemoryLog()
    const problems: Reason[] = []
    const testRun = new TestRun({
      run: revealOptions(run, catalog),
      catalog,
      environment,
      log: withSanitizedEvents(log),
      onReady: () => {},
      onEvent: (event) => progress.handleEvent(event),
      printLine: (line, topic) => progress.printLine(line, topic),
      signal: AbortSignal.any([signal, uncaught.signal]),
      overdue: uncaught.overdue,
    })
    await testRun.executeAndHeal((problem) => problem.code === 'interrupted' || problems.push(problem))
    testRun.close()
    const { assertions } = testRun
    await testRun.removeCluster().catch((error) => problems.push(classifyError(error, 'infrastructure')))
    const reasons = [...(signal.aborted ? [INTERRUPTION] : []), ...problems, ...(await uncaught.takeReasons())]
    const { events } = log
    return { events, history: asStored(events), reasons, assertions, executed: testRun.executedSchedule() }
  })

/** Returns the events that append these observations to a history. */
export const toLastEvents = (history: History, observations: readonly Observation[]): readonly HistoryEvent[] =>
  observations.map((value, nth) => {
    const { index, time } = history.event(history.length - 1)
    return { index: index + 1 + nth, time, type: 'info', process: 'nemesis', f: 'observe', value }
  })

/** Executes and judges a run. @param observe returns what other runs add to its history */
export const runBranch = async (options: BranchOptions, observe: (history: History) => Promise<Observation[]>) => {
  const { run, catalog, limits, signal } = options
  const { events, history: own, reasons, assertions, executed } = await executeBranch(options)
  const more = toLastEvents(own, await observe(own))
  if (signal.aborted && !reasons.includes(INTERRUPTION)) reasons.unshift(INTERRUPTION)
  const history = more.length > 0 ? asStored([...events, ...more]) : own
  const verdict = withReasons(withLastError(judgeInMemory(run, catalog, history, limits), events), reasons)
  const activity = measureActivity({ run, verdict, assertions }, history, listSituations(history, [], assertions))
  return {
    verdict,
    activity: { ...activity, failoversS: run.members.length > 1 ? measureFailovers(history) : [] },
    ...(verdict.valid === false && { run, executed }),
  }
}
