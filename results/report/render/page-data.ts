/**
 * Everything that the page shows except the history itself. Strings are preformatted and bounded, so the page does not
 * interpret runs and this data stays small for any run.
 */
import type { History } from '../../../checkers/core/history/history.ts'
import type { LongestPrefix } from '../../../checkers/strong-consistency/linearizable/longest-prefix.ts'
import { backendTraits } from '../../contracts/backends.ts'
import { type BranchesRecord, describeBranches } from '../../contracts/branches.ts'
import type { RunRecord, VerdictRecord } from '../../contracts/run.ts'
import { nameRun } from '../advice.ts'
import { Cuts } from '../cuts.ts'
import { groupErrors } from '../errors.ts'
import { buildFatePlot } from '../fates.ts'
import { buildReportInput, neverStarted, type ReportInput } from '../findings.ts'
import { buildVerdictOverview } from '../first-screen.ts'
import { formatOutcomeRows, listPerformanceFigures, outcomeTableHeaders } from '../measure.ts'
import { selectLastLogLines } from '../node-logs.ts'
import { buildConvergenceSeries, clockOffsets, type NodeSeries } from '../node-series.ts'
import { pageProofs } from '../page-proofs.ts'
import { buildPlanView, environment, type Fact, listRunSettings } from '../plan-view.ts'
import { withServers } from '../servers.ts'
import { buildStory, type Evidence } from '../story/story.ts'
import { formatCount, formatDuration, formatRate, printableLine } from '../text.ts'

export type PageData = ReturnType<typeof pageData>

/** The context of the operations on the timeline and charts: faults, leaders, phases and violations. */
export type TimelineData = ReturnType<typeof timelineData>

export interface PageInput extends Evidence {
  readonly run: RunRecord | undefined
  readonly verdict: VerdictRecord
  readonly history: History
  /** The run's folder, for the commands on the page. */
  readonly folder?: string
  /** For a run on virtual time: the `npx schism replay …` command, and the results of `--branch`. */
  readonly replayCommand?: string
  readonly branches?: BranchesRecord
}

const FAULTS_MAX = 20_000
const NODES_MAX = 50
const VIOLATIONS_MAX = 100
const VIOLATION_OPS_MAX = 200
const POINTS_MAX = 500
const LINES_MAX = 12
const KINDS_MAX = 50
const ERRORS_MAX = 100

/** Computes everything that the page shows except the history itself. O(events). */
export const pageData = (given: PageInput) => {
  const input = withServers(given)
  const { run, verdict, history, logs = [], messages = [], replayCommand, branches, folder } = input
  const findings = buildReportInput(run, verdict, history)
  const hasStarted = !neverStarted(findings)
  const cuts = new Cuts()
  const proofs = pageProofs(history, verdict, findings.events, replayCommand, cuts)
  return {
    ...buildVerdictOverview(findings, () => selectLastLogLines(logs, cuts), folder),
    ...proofs,
    // The console falls back on the proof's table. On the page, that table is in another tab.
    story: buildStory(findings, history, input, 150, true),
    branches: branches && {
      says: printableLine(describeBranches(branches), 400),
      moments: cuts.keep(branches.moments, POINTS_MAX, 'moments', 'branches'),
    },
    /** Whether the run failed before its first client operation, which leaves nothing to draw. */
    neverStarted: !hasStarted,
    lacksHistory: findings.lacksHistory,
    figures: hasStarted ? figures(findings, history) : [],
    timeline: timelineData(input, findings, cuts),
    /** Each node's clock offset over time. Undefined if no clock was sampled. */
    clocks: limitLines(clockOffsets(history, POINTS_MAX), 'clocks', cuts),
    /** The number of elements on each replica over time. Undefined if reads do not reveal it. */
    replicas: limitLines(buildConvergenceSeries(history, verdict, POINTS_MAX), 'replicas', cuts),
    /** The counts of kept and lost elements over time. Undefined if the workload does not add elements. */
    fates: buildFatePlot(history, verdict, cuts),
    kinds: {
      heads: outcomeTableHeaders,
      rows: cuts.keep(formatOutcomeRows(findings.measures), KINDS_MAX, 'kinds of operations', 'operations'),
    },
    errors: cuts.keep(groupErrors(history), ERRORS_MAX, 'kinds of errors', 'errors'),
    /** Metadata of the node logs. The lines themselves are in the `logs` attachment. */
    logs: logs.map(({ lines, ...log }) => log),
    /** Whether the logs and the operations share a clock. If not, their times may differ by a second or two. */
    logsAligned: run?.clockOrigin !== undefined || run?.environment.cluster !== undefined,
    /** The start time, in ns, of each piece of the `messages` attachment. */
    messages: messages.map(({ fromNs }) => fromNs),
    /** If a simulated run has no messages: how to get them. */
    messagesAdvice:
      hasStarted && !findings.lacksHistory && messages.length === 0 ? adviseOnMessages(findings, folder) : undefined,
    plan: buildPlanView(run),
    settings: listRunSettings(run),
    environment: environment(run),
    stats: hasStarted ? checkerStats(verdict) : [],
    /** For each panel, a sentence on each list that is cut. */
    cuts: cuts.byPanel,
  }
}

const limitLines = <T extends NodeSeries>(series: T | undefined, noun: string, cuts: Cuts): T | undefined =>
  series && { ...series, nodes: cuts.keep(series.nodes, LINES_MAX, noun, 'charts') }

const adviseOnMessages = (findings: ReportInput, folder: string | undefined): string | undefined => {
  const { run, verdict } = findings
  if (run === undefined || backendTraits[run.backend].runsProcesses || run.schedule.calls) return undefined
  const how =
    verdict.valid === false
      ? `"npx schism shrink ${nameRun(findings, folder)}" makes such a run from this one`
      : 'Write such a plan as docs/guides/schedules.md describes, and pass it with --plan'
  return `A simulation records its messages only if its plan lists the calls. ${how}.`
}

const figures = (findings: ReportInput, { timed }: History): readonly Fact[] => {
  const { measures, cluster, faultCounts, lacksHistory } = findings
  const { leaderChanges, recoveryMs } = cluster ?? {}
  const { installed = 0, planned = 0 } = faultCounts ?? {}
  const changes = leaderChanges === undefined ? 'unknown' : formatCount(leaderChanges)
  const isCounted = !lacksHistory || measures.operations > 0
  return [
    ...(isCounted ? [{ name: 'operations', text: formatCount(measures.operations) }] : []),
    ...((lacksHistory ? isCounted : timed) ? [{ name: 'ok per second', text: formatRate(measures.okPerSecond) }] : []),
    ...(faultCounts === undefined
      ? []
      : [
          {
            name: 'faults installed',
            text: planned === 0 ? 'none' : `${formatCount(installed)} of ${formatCount(planned)}`,
          },
          ...(cluster === undefined ? [] : [{ name: 'leader changes', text: changes }]),
        ]),
    ...listPerformanceFigures(findings.verdict),
    ...(recoveryMs === undefined ? [] : [{ name: 'recovery', text: formatDuration(recoveryMs) }]),
  ]
}

/** Returns the times of the first and the last line of each log, and of the messages. */
const listEvidenceEnds = ({ logs = [], messages = [] }: Evidence): readonly number[] => {
  const lastMessage = new TextDecoder().decode(messages.at(-1)?.bytes).trimEnd().split('\n').at(-1)!
  const printed = logs.map(({ lines }) => lines.flatMap(({ at }) => at ?? []))
  const ends = [messages[0]?.fromNs, Number.parseFloat(lastMessage) * 1e9]
  return [...ends, ...printed.flatMap((times) => [times[0], times.at(-1)])].filter((ns): ns is number =>
    Number.isFinite(ns),
  )
}

const timelineData = ({ history, ...evidence }: PageInput, { run, verdict, ...findings }: ReportInput, cuts: Cuts) => {
  const { faults, skipped, leaders, leaderChanges, phases } = findings.events
  const { endNs } = findings.measures
  const operations = findings.lacksHistory ? 0 : findings.measures.operations
  const startNs = history.length === 0 ? 0 : history.columns.time[0]!
  const evidenceEnds = history.timed ? listEvidenceEnds(evidence) : []
  const firstNs = Math.min(startNs, ...evidenceEnds)
  const members = run?.members.map(({ name }) => printableLine(name, 40)) ?? []
  const others = [...faults.flatMap(({ nodes }) => nodes), ...leaders.flatMap((one) => one.leaders)]
  return {
    faults: cuts.keep(faults, FAULTS_MAX, 'faults', 'timeline', 'charts', 'faults'),
    skipped: cuts.keep(skipped, FAULTS_MAX, 'faults that never began', 'faults'),
    leaders: cuts.keep(leaders, FAULTS_MAX, 'reports of the leader', 'timeline'),
    leaderChanges: cuts.keep(leaderChanges, FAULTS_MAX, 'leader changes', 'timeline', 'charts'),
    phases,
    operations,
    /**
     * False if the history has no timestamps. Times then only give the order of events, and the page does not show
     * them.
     */
    isTimed: history.timed,
    endNs,
    /** The time of the history's first event. A cluster may take minutes to start. */
    startNs,
    /** The time axis covers the history, the logs and the messages. It starts at 0 if that adds less than 1 %. */
    axis: { from: firstNs < endNs / 100 ? 0 : firstNs, to: Math.max(endNs, ...evidenceEnds) },
    nodes: cuts.keep([...new Set([...members, ...others.toSorted()])], NODES_MAX, 'nodes', 'timeline'),
    /** The number of client threads, if known. After an info, a thread continues as a new process. */
    threads: run?.concurrency,
    /** Some operations of each violation, by the `index` of their invocations. */
    violations: cuts.keep(verdict.anomalies, VIOLATIONS_MAX, 'anomalies', 'timeline').map(({ type, ops }) => ({
      type: printableLine(type, 60),
      ops: cuts.keep(ops, VIOLATION_OPS_MAX, `operations that prove ${printableLine(type, 60)}`, 'timeline'),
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
