/** The log of a run that writes no files, which allows thousands of runs a minute. This thread judges it. */
import type { Checker } from '../../../checkers/core/checker.ts'
import { History, type HistoryEvent } from '../../../checkers/core/history/history.ts'
import { isFromSystem } from '../../../checkers/shared/log-events.ts'
import type { ExpectedAssertion } from '../../../results/contracts/assertions.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import type { RunRecord, VerdictRecord } from '../../../results/contracts/run.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import type { EventLog } from '../../base/recorder.ts'
import { ValueMasker } from '../../base/value-masker.ts'
import { measureActivity } from '../../judge/activity.ts'
import { measureFailovers } from '../../judge/failovers.ts'
import { type CheckLimits, startLimits } from '../../judge/limits.ts'
import { withUserCheckers } from '../../judge/own-checkers.ts'
import { planWorkload } from '../../judge/plan-workload.ts'
import { judgeHistory, withReasons } from '../../judge/record.ts'
import { listSituations, type SituationCoverage } from '../../judge/situations.ts'
import { type Unmask, withTrueValues } from '../../judge/true-values.ts'
import { withSanitizedEvents } from '../clean-records.ts'
import type { EndedRun, Judged, RunLog } from './log.ts'

export interface MemoryOptions {
  /** Without it, no checker runs: the caller wants only the history. */
  readonly catalog?: Catalog
  readonly limits: CheckLimits
  readonly withActivity?: boolean
  /** Given for a simulation, which tells it of each message. Checkers get its values as they are. */
  readonly situations?: SituationCoverage | undefined
}

const isPlainJson = (value: unknown): boolean =>
  Array.isArray(value)
    ? !value.includes(undefined) && value.every(isPlainJson)
    : value === null || typeof value === 'string' || (Number.isFinite(value) && !Object.is(value, -0))

/** The checkers must see the values that they would read from a stored history. Long lists seldom need a copy. */
const asStored = (event: HistoryEvent): HistoryEvent =>
  isPlainJson(event.value) ? event : { ...event, value: JSON.parse(JSON.stringify(event.value) ?? 'null') }

/** Nobody can look into this history, so a missing verdict quotes the error that may explain it. */
const withLastError = (verdict: VerdictRecord, events: readonly HistoryEvent[]): VerdictRecord => {
  const [first, ...others] = verdict.reasons
  const error = first && events.findLast((event) => event.process !== 'nemesis' && event.error !== undefined)?.error
  if (first === undefined || error === undefined || first.message.includes(error)) return verdict
  return { ...verdict, reasons: [{ ...first, message: `${first.message}; the last error: ${error}` }, ...others] }
}

/** A simulation's events are not masked, but findings and pages store its summaries. */
const withMaskedSummaries = (verdict: VerdictRecord, events: readonly HistoryEvent[]): VerdictRecord => {
  if (verdict.anomalies.length === 0) return verdict
  const masker = new ValueMasker()
  for (const event of events) if (isFromSystem(event)) masker.mask([event.value, event.key])
  return { ...verdict, anomalies: verdict.anomalies.map((one) => ({ ...one, summary: masker.maskText(one.summary) })) }
}

const listCheckers = (run: RunRecord, catalog: Catalog, unmask: Unmask): Readonly<Record<string, Checker>> => {
  const workload = requirePlugIn('workload', catalog.workloads, run.workload)
  return planWorkload(run, withUserCheckers(workload, run, catalog, unmask)).checkers
}

export class MemoryLog implements RunLog {
  private readonly events: HistoryEvent[] = []
  private history: History | undefined
  private unmask: Unmask = (check) => check
  private run!: RunRecord
  private assertions: readonly ExpectedAssertion[] = []

  constructor(private readonly options: MemoryOptions) {}

  open(run: RunRecord): EventLog {
    this.run = run
    const append = (event: HistoryEvent): void => {
      this.options.situations?.handleEvent(event)
      this.events.push(event)
    }
    const log = { append, flush: () => {}, close: () => {} }
    if (this.options.situations) return log
    const sanitized = withSanitizedEvents(log)
    this.unmask = withTrueValues(sanitized.trueValues)
    return sanitized
  }

  async save({ assertions }: EndedRun): Promise<void> {
    this.assertions = assertions
  }

  async readHistory(): Promise<History> {
    this.history ??= History.from(this.options.situations ? this.events : this.events.map(asStored))
    return this.history
  }

  append(events: readonly HistoryEvent[]): void {
    this.events.push(...events)
    this.history = undefined
  }

  async judge(reasons: readonly Reason[]): Promise<Judged> {
    const { run, assertions, events, unmask } = this
    const { catalog, limits, withActivity, situations } = this.options
    const history = await this.readHistory()
    const found = judgeHistory(run.id, history, catalog ? listCheckers(run, catalog, unmask) : {}, startLimits(limits))
    const masked = situations ? withMaskedSummaries(found, events) : found
    const verdict = withReasons(withLastError(masked, events), reasons)
    if (!withActivity) return { verdict }
    const seen = situations?.list() ?? listSituations(history, [], assertions)
    const activity = measureActivity({ run, verdict, assertions }, history, seen)
    const failovers = !situations && { failoversS: run.members.length > 1 ? measureFailovers(history) : [] }
    return { verdict, activity: { ...activity, ...failovers } }
  }

  async restate(judged: Judged, verdict: VerdictRecord): Promise<Judged> {
    return { ...judged, verdict }
  }
}
