/**
 * Everything that the page shows except the history itself. Strings are preformatted and bounded, so the page does not
 * interpret runs and this data stays small for any run.
 */
import type { History } from '../../../checkers/core/history/history.ts'
import type { LongestPrefix } from '../../../checkers/strong-consistency/linearizable/longest-prefix.ts'
import { type BranchesRecord, describeBranches } from '../../branches.ts'
import type { RunRecord, VerdictRecord } from '../../run.ts'
import { groupErrors } from '../errors.ts'
import { buildFatePlot } from '../fates.ts'
import { buildReportInput, hasFaultRecords, neverStarted, type ReportInput } from '../findings.ts'
import { buildVerdictOverview } from '../first-screen.ts'
import { formatOutcomeRows, listPerformanceFigures, outcomeTableHeaders } from '../measure.ts'
import { selectLastLogLines } from '../node-logs.ts'
import { buildConvergenceSeries, clockOffsets } from '../node-series.ts'
import { pageProofs } from '../page-proofs.ts'
import { buildPlanView, environment, type Fact, listRunSettings } from '../plan-view.ts'
import { buildStory, type Evidence } from '../story/story.ts'
import { formatCount, formatDuration, printableLine } from '../text.ts'

export type PageData = ReturnType<typeof pageData>

/** The context of the operations on the timeline and charts: faults, leaders, phases and violations. */
export type TimelineData = ReturnType<typeof timelineData>

export interface PageInput extends Evidence {
  readonly run: RunRecord | undefined
  readonly verdict: VerdictRecord
  readonly history: History
  /** For a run on virtual time: the `npx schism replay …` command, and the results of `--branch`. */
  readonly replayCommand?: string
  readonly branches?: BranchesRecord
}

const FAULTS_MAX = 1000
const SIGHTINGS_MAX = 2000
const NODES_MAX = 50
const VIOLATIONS_MAX = 100
const VIOLATION_OPS_MAX = 200
const POINTS_MAX = 500
const KINDS_MAX = 50
const ERRORS_MAX = 100

/** Computes everything that the page shows except the history itself. O(events). */
export const pageData = (input: PageInput) => {
  const { run, verdict, history, logs = [], messages = [], replayCommand, branches } = input
  const findings = buildReportInput(run, verdict, history)
  const hasStarted = !neverStarted(findings)
  const proofs = pageProofs(history, verdict, findings.events, replayCommand)
  return {
    ...buildVerdictOverview(findings, selectLastLogLines(logs)),
    ...proofs,
    story: buildStory(findings, history, input, 150),
    branches: branches && {
      says: printableLine(describeBranches(branches), 400),
      moments: branches.moments.slice(0, POINTS_MAX),
    },
    /** Whether the run failed before its first client operation, which leaves nothing to draw. */
    neverStarted: !hasStarted,
    figures: hasStarted ? figures(findings, history) : [],
    timeline: timelineData(history, findings),
    /** Each node's clock offset over time. Undefined if no clock was sampled. */
    clocks: clockOffsets(history, POINTS_MAX),
    /** The number of elements on each replica over time. Undefined if reads do not reveal it. */
    replicas: buildConvergenceSeries(history, verdict, POINTS_MAX),
    /** The counts of kept and lost elements over time. Undefined if the workload does not add elements. */
    fates: buildFatePlot(history, verdict),
    kinds: {
      heads: outcomeTableHeaders,
      rows: formatOutcomeRows(findings.measures).slice(0, KINDS_MAX),
    },
    errors: groupErrors(history).slice(0, ERRORS_MAX),
    /** Metadata of the node logs. The lines themselves are in the `logs` attachment. */
    logs: logs.map(({ lines, ...log }) => log),
    /** Whether the logs and the operations share a clock. If not, their times may differ by a second or two. */
    logsAligned: run?.clockOrigin !== undefined || run?.environment.cluster !== undefined,
    /** The start time, in ns, of each piece of the `messages` attachment. */
    messages: messages.map(({ fromNs }) => fromNs),
    plan: buildPlanView(run),
    settings: listRunSettings(run),
    environment: environment(run),
    stats: hasStarted ? checkerStats(verdict) : [],
  }
}

const figures = (findings: ReportInput, { timed }: History): readonly Fact[] => {
  const { measures, events } = findings
  const { faults, leaders, leaderChanges, recoveryMs } = events
  const installed = faults.filter((fault) => fault.installed).length
  const changes = leaders.length > 0 ? formatCount(leaderChanges.length) : 'unknown'
  return [
    { name: 'operations', text: formatCount(measures.operations) },
    ...(timed ? [{ name: 'ok per second', text: formatCount(Math.round(measures.okPerSecond)) }] : []),
    ...(hasFaultRecords(findings)
      ? [
          {
            name: 'faults installed',
            text: faults.length === 0 ? 'none' : `${installed} of ${faults.length}`,
          },
          { name: 'leader changes', text: changes },
        ]
      : []),
    ...listPerformanceFigures(findings.verdict),
    ...(recoveryMs === undefined ? [] : [{ name: 'recovery', text: formatDuration(recoveryMs) }]),
  ]
}

const timelineData = (history: History, { run, verdict, ...findings }: ReportInput) => {
  const { faults, skipped, leaders, leaderChanges, phases } = findings.events
  const { operations, endNs } = findings.measures
  const [first] = history.operations()
  const startNs = first?.invoke.time ?? 0
  const members = run?.members.map(({ name }) => printableLine(name, 40)) ?? []
  const others = [...faults.flatMap(({ nodes }) => nodes), ...leaders.flatMap((one) => one.leaders)]
  return {
    faults: faults.slice(0, FAULTS_MAX),
    skipped: skipped.slice(0, FAULTS_MAX),
    leaders: leaders.slice(0, SIGHTINGS_MAX),
    leaderChanges: leaderChanges.slice(0, FAULTS_MAX),
    phases,
    operations,
    /**
     * False if the history has no timestamps. Times then only give the order of events, and the page does not show
     * them.
     */
    isTimed: history.timed,
    endNs,
    /**
     * Where the time axis starts: at the first operation, because a cluster may take minutes to start. It is 0 if the
     * first operation falls within the first 1 % of the run.
     */
    startNs: startNs < endNs / 100 ? 0 : startNs,
    nodes: [...new Set([...members, ...others.toSorted()])].slice(0, NODES_MAX),
    /** The number of client threads, if known. After an info, a thread continues as a new process. */
    threads: run?.concurrency,
    /** Some operations of each violation, by the `index` of their invocations. */
    violations: verdict.anomalies.slice(0, VIOLATIONS_MAX).map(({ type, ops }) => ({
      type: printableLine(type, 60),
      ops: ops.slice(0, VIOLATION_OPS_MAX),
    })),
    /** The model's state before and after each operation, where the checker recorded it. */
    states: verdict.witness?.valid === false ? knownStates(verdict.witness.partial) : [],
  }
}

/** Returns the model's state before and after each operation of the longest linearizable prefix. */
const knownStates = ({ ops, states }: LongestPrefix) =>
  ops.slice(ops.length - states.length).map((op, at) => ({
    op,
    before: printableLine(states[at - 1] ?? '', 500),
    after: printableLine(states[at]!, 500),
  }))

const checkerStats = ({ checkers }: VerdictRecord): readonly Fact[] =>
  Object.entries(checkers).flatMap(([checker, { stats }]) =>
    Object.entries(stats ?? {}).map(([name, value]) => ({
      name: `${printableLine(checker, 60)}: ${printableLine(name, 60)}`,
      text: typeof value === 'number' ? formatCount(value) : printableLine(String(value), 200),
    })),
  )
