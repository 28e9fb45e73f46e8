/** Performs a call with the commands that the command line uses, and makes its result. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { deriveConclusion } from '../../../results/contracts/outcome.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { DEFAULT_STORE, files } from '../../../results/store.ts'
import { type Batch, executeBatch } from '../../commands/batch.ts'
import type { CommandContext } from '../../commands/execution.ts'
import { describeHuntReport, executeHunt } from '../../commands/hunt.ts'
import { planReplay } from '../../commands/replay.ts'
import { describeShrinkResult, executeShrink } from '../../commands/shrink.ts'
import { planTest } from '../../commands/test.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { CombinedConclusion } from '../../judge/conclusions.ts'
import { DEFAULT_CHECK_LIMITS } from '../../judge/limits.ts'
import type { MinimizedFinding } from '../../search/minimize/minimize.ts'
import { findRunArgument } from '../../search/replay/find-run.ts'
import { loadRecordedRun, type RecordedRun, type ReplayOverrides } from '../../search/replay/recorded.ts'
import {
  type CommonSettings,
  parseHuntOptions,
  parseReplayOptions,
  parseShrinkOptions,
  parseTestOptions,
} from './parse-options.ts'
import type { Result } from './result.ts'

/** A call of a function such as `runTest`, as plain data that can be sent to the child process. */
export interface RunCall {
  readonly name: keyof typeof performers
  /** The ID or folder of the recorded run. Only `shrink` and `replay` have one. */
  readonly run?: string
  readonly options: unknown
}

type Listeners = Omit<CommandContext, 'store' | 'limits' | 'jobs'>
type Performer = (given: unknown, listeners: Listeners, run: string) => Promise<Result>

/** Executes a call and returns its result. @throws UsageError, StoreError, EnvironmentError before any run starts */
export const performCall = async (call: RunCall, listeners: Listeners): Promise<Result> => {
  // Collect warnings for the result, because they may explain a failure and few callers listen to events.
  const warnings: string[] = []
  const warn = (line: string): void => {
    warnings.push(line)
    listeners.warn(line)
  }
  const result = await performers[call.name](call.options, { ...listeners, warn }, call.run ?? '')
  return { ...result, text: [...warnings, result.text].join('\n') }
}

const runTest: Performer = async (given, listeners) => {
  const settings = parseTestOptions(given)
  const { system, plan, budget } = settings
  const context = createContext(settings, listeners)
  const request = { ...settings, system: system.given, planFile: plan, budgetMs: budget }
  return performBatch(await planTest(request, context), context)
}

const hunt: Performer = async (given, listeners) => {
  const settings = parseHuntOptions(given)
  const { system, plan, budget, shrink } = settings
  const hunted = await executeHunt(
    { ...settings, system: system.given, planFile: plan, budgetMs: budget, shrinkMs: shrink },
    createContext(settings, listeners),
  )
  const { summary, coverage, violation, minimized } = hunted
  const runs = coverage.runs.toSorted((a, b) => a.seed - b.seed)
  return {
    ...fromRuns(summary, runs),
    ...(minimized ? fromMinimized(minimized) : fromRun(violation?.result)),
    text: describeHuntReport(hunted),
  }
}

const shrink: Performer = async (given, listeners, run) => {
  const settings = parseShrinkOptions(given)
  const { parameters, budget, shrink, shrinkRuns, keep } = settings
  const context = createContext(settings, listeners)
  const recorded = await openRecorded(run, settings, { backend: parameters.backend }, context)
  const shrunk = await executeShrink(recorded, { budgetMs: budget, shrinkMs: shrink, shrinkRuns, keep }, context)
  const { conclusion, minimized } = shrunk
  return {
    passed: minimized !== undefined,
    ...conclusion,
    runs: [],
    ...(minimized ? fromMinimized(minimized) : fromRun(undefined)),
    text: describeShrinkResult(shrunk),
  }
}

const replay: Performer = async (given, listeners, run) => {
  const settings = parseReplayOptions(given)
  const { runs, seeds, budget, control = false } = settings
  const { expect, image: _, ...changes } = settings.parameters
  const context = createContext(settings, listeners)
  const recorded = await openRecorded(run, settings, { ...changes, isControl: control }, context)
  return performBatch(planReplay(recorded, { expect, runs, seeds, budgetMs: budget }), context)
}

const performers = { runTest, hunt, shrink, replay }

const createContext = (settings: CommonSettings, listeners: Listeners): CommandContext => ({
  ...listeners,
  store: resolve(settings.store ?? DEFAULT_STORE),
  limits: {
    ...DEFAULT_CHECK_LIMITS,
    ...omitUndefined({ timeoutMs: settings.checkTimeout, memoryBytes: settings.memory }),
  },
  jobs: settings.jobs,
})

const openRecorded = async (
  run: string,
  { system, workload, plugIns, options, parameters }: ReturnType<typeof parseShrinkOptions>,
  changes: ReplayOverrides,
  { store, warn }: CommandContext,
): Promise<RecordedRun> => {
  const recorded = await loadRecordedRun(
    findRunArgument(store, run),
    { ...changes, options },
    {
      ...omitUndefined({ workload, plugIns, image: parameters.image }),
      ...(system && { system: () => system.given }),
    },
  )
  for (const line of recorded.differences) warn(`${run}: ${line}`)
  return recorded
}

const performBatch = async (batch: Batch, context: CommandContext): Promise<Result> => {
  const { summary, results, worst, text, problems } = await executeBatch(batch, context)
  const runs = results.map(({ seed, verdict: { outcome } }) => ({ seed, outcome }))
  return {
    ...fromRuns(summary, runs),
    ...fromRun(worst),
    ...omitUndefined({ kept: worst?.kept }),
    text: [...(text === undefined ? [] : [text]), ...problems].join('\n'),
  }
}

/** Derives the result's outcome from the runs. With `expect`, the summary says only whether the expectation was met. */
const fromRuns = (summary: CombinedConclusion, runs: Result['runs']) => {
  const reasons = summary.reasons.filter(({ code }) => code !== 'not-reproduced')
  const hasViolation = runs.some(({ outcome }) => outcome === 'violation')
  return {
    passed: summary.outcome === 'valid',
    ...deriveConclusion(reasons, hasViolation),
    runs: runs.map(({ seed, outcome }) => ({ seed, outcome })),
  }
}

const fromRun = (run: Pick<RunResult, 'verdict' | 'folder'> | undefined) => {
  const { verdict, folder } = run ?? {}
  const report = folder && join(folder, files.report)
  return {
    anomalies: verdict?.anomalies ?? [],
    ...omitUndefined({ folder, report: report && existsSync(report) ? report : undefined }),
  }
}

const fromMinimized = (minimized: MinimizedFinding) => {
  const { folder, savedTo = folder, plan, record } = minimized
  const { before, after } = record
  return {
    ...fromRun(minimized),
    finding: { folder: savedTo, anomaly: plan.violates.anomaly, before, after },
  }
}
