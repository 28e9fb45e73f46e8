/** A hunt executes many seeded runs until one breaks the promise, and minimizes that run. */

import chalk from 'chalk'
import { deriveConclusion } from '../../results/contracts/outcome.ts'
import { shortenPath } from '../../results/replay-command.ts'
import { describeExcuses } from '../../results/report/excuses.ts'
import { label, labelled } from '../../results/report/render/lines.ts'
import { formatScreen } from '../../results/report/render/screen.ts'
import { classifyError } from '../base/classify-error.ts'
import { monotonicMs } from '../base/clock.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import { Campaign } from '../search/campaign/campaign.ts'
import type { Hunt } from '../search/hunt/draw.ts'
import { createChooser } from '../search/hunt/strategies.ts'
import { Coverage, describeCounts, describeCoverage, describeHuntSaturation } from '../search/loop/coverage.ts'
import { formatHeadline } from '../search/loop/headline.ts'
import { type HuntResult, runHunt } from '../search/loop/hunt.ts'
import { describeLevel, listLevels } from '../search/loop/levels.ts'
import { HuntStatus } from '../search/loop/status.ts'
import { countSuspicions } from '../search/loop/suspicions.ts'
import { digestFinding } from '../search/memory/fixed.ts'
import { HuntMemory } from '../search/memory/memory.ts'
import { restrictToShard } from '../search/memory/order.ts'
import type { MinimizedFinding } from '../search/minimize/minimize.ts'
import type { SurvivedCases } from '../search/sweep/survived.ts'
import { describeApplicationHunt } from './application-hunt.ts'
import { describeCauses } from './campaign.ts'
import { doubtDurability } from './durability.ts'
import type { CommandContext } from './execution.ts'
import { HuntPageWriter } from './hunt-page.ts'
import { formatHuntCommand, type SingleHuntRequest } from './hunt-request.ts'
import { describeMinimizedRun, listMinimizedFacts } from './minimized.ts'
import { type OpenedHunt, withHunt } from './open-hunt.ts'
import { parseSeeds } from './ranges.ts'

const PROGRESS_MS = 5000

export interface HuntReport extends HuntResult {
  readonly hunt: Hunt
  readonly isApplication: boolean
  readonly replicaAdvice: string | undefined
  readonly campaign: Campaign | undefined
  /** The first minimized run. Undefined if there was no new violation, or if the minimized run could not be stored. */
  readonly minimized: MinimizedFinding | undefined
  /** The absolute path of the hunt's page. Undefined if it could not be written. */
  readonly page: string | undefined
  /** Undefined if the hunt has not identified its build. */
  readonly survived?: SurvivedCases | undefined
}

/** Searches for a violation and minimizes it. @throws UsageError, StoreError, EnvironmentError before any run starts */
export const executeHunt = async (request: SingleHuntRequest, context: CommandContext): Promise<HuntReport> => {
  const seeds = request.seeds === undefined ? undefined : parseSeeds(request.seeds)
  if (seeds && (request.runs ?? request.parameters.seed) !== undefined)
    throw new UsageError(`--seeds: cannot be combined with --${request.runs ? 'runs' : 'seed'}`)
  const runs = seeds?.count ?? request.runs
  if (request.all && request.keep?.endsWith('.json'))
    throw new UsageError(`--keep ${request.keep}: expected a folder with --all`)
  if (seeds && request.level) throw new UsageError('--seeds: cannot be combined with --level')
  return withHunt({ ...request, runs }, context, (opened) => searchAndMinimize(opened, request, seeds?.first, context))
}

/** @param firstSeed that of `--seeds` */
const searchAndMinimize = async (
  opened: OpenedHunt,
  request: SingleHuntRequest,
  firstSeed: number | undefined,
  context: CommandContext,
): Promise<HuntReport> => {
  const { hunt, catalog, backend, store, executor, queue, known, excuse, minimize, printLine, signal } = opened
  const { level, budgetMs, isBudgetOpen, maxRuns, shrinkMs, isApplication, replicaAdvice } = opened
  const { shard, onPage, parameters } = request
  const { seed = firstSeed, expect } = parameters
  const { warn } = context
  const running = { executor, printLine, signal }
  const limits = { level, budgetMs, isBudgetOpen, maxRuns }
  const onChange = (): Promise<void> => writer.refresh()
  const campaign = request.all
    ? new Campaign({ ...running, catalog, excuse, minimize, shrinkMs, hasWorkers: !!queue, onChange })
    : undefined
  request.onStart?.()
  const choosing = { level, isTimeLimitOpen: parameters.timeLimitS === undefined, hasFixedSeeds: !!request.seeds }
  const excuses = known.map(digestFinding).join()
  const remembers = request.remembers && (seed ?? expect) === undefined
  const memory = remembers
    ? new HuntMemory({ ...running, hunt, catalog, store, choosing, shard, excuses, warn })
    : undefined
  const chooser =
    (await memory?.open()) ??
    createChooser(hunt, { nextSeed: seed ?? 1 }, catalog, { ...choosing, ...restrictToShard(shard) })
  const coverage = new Coverage()
  const status = new HuntStatus({ ...limits, chooser, coverage, jobs: executor.backlog(backend) })
  const hasStatusLine = context.progress?.showSearch(() => status.describe())
  const command = formatHuntCommand(hunt, request)
  using writer = new HuntPageWriter({ hunt, catalog, store, queue, command, coverage, chooser, campaign, onPage, warn })
  await writer.refresh()
  let printedAt = monotonicMs()
  const hunted = await runHunt({
    ...running,
    ...limits,
    backend,
    excuse,
    chooser,
    coverage,
    campaign,
    expect,
    earlier: memory?.earlier,
    onChoice: (chosen) => {
      status.chosen = chosen
    },
    onSuspicion: () => void writer.refresh(),
    onViolation: (violation) => writer.addViolation(violation),
    onProgress: () => {
      // A queue has its own deadline, which must give way to the least search as well.
      if (isBudgetOpen && level === undefined)
        queue?.withdrawAfter(chooser.isBelowLeast!() ? Infinity : budgetMs - coverage.tookMs)
      if (hasStatusLine || monotonicMs() - printedAt < PROGRESS_MS) return
      printedAt = monotonicMs()
      printLine([describeCounts(coverage), ...status.describeRest()].join('; '))
    },
  })
  for (const cost of [opened.trialCost, ...(memory?.costs ?? [])]) hunted.coverage.addStarts(cost)
  const summary = await examineValidHunt(hunted, opened)
  memory?.close(hunted.coverage.hasEnded && summary.outcome === 'valid')
  if (hunted.violation && !campaign) await writer.refresh()
  const minimized = campaign ? [...campaign.findings.values()][0] : await minimizeFound(hunted, opened, context)
  const page = await writer.finish({ ...hunted, summary, minimized })
  const survived = memory?.build ? { build: memory.build, cases: chooser.listSurvived?.() ?? [] } : undefined
  return { ...hunted, summary, hunt, isApplication, replicaAdvice, campaign, minimized, page, survived }
}

/**
 * Finds out whether a valid hunt has tested durability, and which functions of Node it has reached. Returns the hunt's
 * outcome, which these runs may change.
 */
const examineValidHunt = async (
  { coverage, summary }: HuntResult,
  opened: OpenedHunt,
): Promise<HuntResult['summary']> => {
  const { executor, queue, signal } = opened
  const { reasons, isOpen } = coverage.search.least!
  // A doubt about durability is often why a fault has found nothing to hit, and so says more.
  const hasGivenUp = !isOpen && reasons.includes(summary.reasons[0]!)
  if (summary.outcome !== 'valid' && !hasGivenUp) return summary
  queue?.withdrawAfter(coverage.tookMs)
  const doubt = summary.expected === undefined && (await doubtDurability(coverage, opened))
  if (doubt)
    return { ...summary, ...deriveConclusion([{ code: 'rule-not-tested', message: doubt }, ...summary.reasons]) }
  if (hasGivenUp) return summary
  const found = await coverage.functions.measureNode(executor, coverage.tookMs, signal, opened.printLine)
  if (found === undefined) return summary
  const message = `a run with Node's coverage on has a violation, which does not replay without it: ${found}`
  return { ...summary, ...deriveConclusion([{ code: 'too-few-verdicts', message }]) }
}

/** Minimizes the violation, if there is one. The violation is still reported if the minimized run cannot be stored. */
const minimizeFound = async (
  { coverage, violation }: HuntResult,
  { queue, shrinkMs, minimize }: OpenedHunt,
  { onMinimize, progress, warn }: CommandContext,
): Promise<MinimizedFinding | undefined> => {
  queue?.withdrawAfter(shrinkMs)
  if (violation === undefined) return undefined
  onMinimize?.(violation)
  progress?.showSearch((step) => `minimizing${step ? `; ${step}` : ''}`)
  const effort = { runs: coverage.runs.length, tookMs: coverage.tookMs }
  return minimize(violation, effort, shrinkMs).catch((error: unknown) => {
    if (classifyError(error).code === 'bug') throw error
    warn(`seed ${violation.run.seed} shows ${violation.anomaly.summary}, but ${messageOf(error)}`)
    return undefined
  })
}

const listReasons = ({ summary: { reasons, expected }, coverage }: HuntReport): readonly string[] => [
  ...reasons.filter(({ code }) => code !== 'not-reproduced').map(({ message }) => chalk.yellow(message)),
  ...[...coverage.suspicions].flatMap(({ replay }) => (replay ? `${label('repeat')}${replay}` : [])),
  ...(expected === undefined ? [] : [expected]),
]

const listPage = (page: string | undefined): readonly string[] => (page ? [`${label('hunt')}${shortenPath(page)}`] : [])

/** A violation and an error speak for themselves. */
const listHeadline = ({ summary, coverage, violation }: HuntReport): readonly string[] => {
  const { search, knownRuns, suspicions } = coverage
  if (violation !== undefined || summary.outcome === 'violation' || summary.outcome === 'error') return []
  const result = {
    valid: `no ${knownRuns > 0 ? 'new ' : ''}violation`,
    unknown: 'no verdict',
    interrupted: 'interrupted',
  }
  return [
    formatHeadline([...countSuspicions(suspicions), result[summary.outcome]].join('; '), search) +
      (summary.outcome === 'unknown' ? '; the reason is at the end' : ''),
  ]
}

/** A hunt with a violation ends with it, and leaves its coverage to its page. */
const describeBriefly = (report: HuntReport, minimized: MinimizedFinding): string => {
  const { coverage, campaign, page } = report
  const more = [...listReasons(report), ...listPage(page)]
  if (campaign === undefined) return formatScreen(minimized.report.screen!, [...listMinimizedFacts(minimized), ...more])
  const levels = listLevels(coverage.search).filter(({ done }) => done > 0)
  return [describeCounts(coverage), ...levels.map(describeLevel), ...more, '', ...describeCauses(campaign)].join('\n')
}

const describeTotals = ({ coverage, summary, replicaAdvice }: HuntReport): readonly string[] => {
  const hasCovered = coverage.earlierRuns > 0 || coverage.runs.some(({ outcome }) => outcome !== 'error')
  const isValid = summary.outcome === 'valid'
  return [
    describeCounts(coverage),
    ...(hasCovered ? describeCoverage(coverage) : []),
    ...(isValid && coverage.runs.length > 0 ? [describeHuntSaturation(coverage)] : []),
    ...(isValid && replicaAdvice !== undefined ? [replicaAdvice] : []),
    ...labelled('excused', describeExcuses(summary.excuses)),
  ]
}

/**
 * Describes the minimized run, if any, the hunt's coverage, and any reasons why its outcome is not valid. After an
 * error, it ends with the report of the failed run, which quotes the logs.
 * @param isBrief whether a violation must fit one screen, and an application's coverage a few lines
 */
export const describeHuntReport = (report: HuntReport, isBrief = false): string => {
  const { coverage, summary, minimized, isApplication, replicaAdvice, campaign } = report
  if (isBrief && minimized?.report.screen) return describeBriefly(report, minimized)
  const error = summary.outcome === 'error' ? coverage.firstError : undefined
  return [
    ...listHeadline(report).map((line) => chalk.bold(line)),
    ...(campaign ? describeCauses(campaign) : minimized ? [describeMinimizedRun(minimized)] : []),
    ...(isBrief && isApplication ? describeApplicationHunt(report, replicaAdvice) : describeTotals(report)),
    ...listPage(report.page),
    ...listReasons(report),
    ...(error === undefined ? [] : ['', error]),
  ].join('\n')
}
