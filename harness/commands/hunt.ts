/** A hunt executes many seeded runs until one breaks the promise, and minimizes that run. */

import chalk from 'chalk'
import { deriveConclusion } from '../../results/outcome.ts'
import { classifyError } from '../base/classify-error.ts'
import { monotonicMs } from '../base/clock.ts'
import { messageOf, UsageError } from '../base/errors.ts'
import type { Hunt } from '../search/hunt/draw.ts'
import { createChooser } from '../search/hunt/strategies.ts'
import { describeCounts, describeCoverage, describeHuntSaturation } from '../search/loop/coverage.ts'
import { type HuntResult, runHunt } from '../search/loop/hunt.ts'
import { formatHeadline, formatOpenLevel } from '../search/loop/levels.ts'
import type { MinimizedFinding } from '../search/minimize/minimize.ts'
import { type OpenedCampaign, openCampaign } from './campaign.ts'
import { doubtDurability } from './durability.ts'
import type { CommandContext } from './execution.ts'
import { describeMinimizedRun } from './minimized.ts'
import { type HuntRequest, type OpenedHunt, withHunt } from './open-hunt.ts'
import { parseSeeds } from './ranges.ts'

const PROGRESS_MS = 5000

export interface SingleHuntRequest extends HuntRequest {
  /** A range such as `1..1000`. Each seed generates one run. */
  readonly seeds?: string | undefined
  /** Whether to continue after a violation. */
  readonly all?: boolean | undefined
  /** The name under which the causes of violations are kept; default: that of the system. It implies `all`. */
  readonly campaign?: string | undefined
  /** Called after the request is validated, before the first run. */
  readonly onStart?: () => void
}

export interface HuntReport extends HuntResult {
  readonly hunt: Hunt
  readonly replicaAdvice: string | undefined
  readonly campaign: OpenedCampaign | undefined
  /** The first minimized run. Undefined if there was no new violation, or if the minimized run could not be stored. */
  readonly minimized: MinimizedFinding | undefined
}

/** Searches for a violation and minimizes it. @throws UsageError, StoreError, EnvironmentError before any run starts */
export const executeHunt = async (request: SingleHuntRequest, context: CommandContext): Promise<HuntReport> => {
  const seeds = request.seeds === undefined ? undefined : parseSeeds(request.seeds)
  const { seed, expect } = request.parameters
  if (seeds && (request.runs ?? seed) !== undefined)
    throw new UsageError(`--seeds: cannot be combined with --${request.runs ? 'runs' : 'seed'}`)
  const runs = seeds?.count ?? request.runs
  const goesOn = request.all || request.campaign !== undefined
  if (runs === 0 && !goesOn) throw new UsageError('--runs 0: expected at least 1, or --all')
  if (!/^\w[\w.-]*$/.test(request.campaign ?? 'none'))
    throw new UsageError(`--campaign ${request.campaign}: expected letters, digits, ., - and _`)
  return withHunt({ ...request, runs }, context, async (opened) => {
    const { hunt, catalog, printLine, replicaAdvice } = opened
    const name = request.campaign ?? hunt.system
    const campaign = goesOn ? openCampaign(opened, name, context.warn) : undefined
    const state = campaign?.record ?? { nextSeed: 1 }
    state.nextSeed = seed ?? state.nextSeed
    request.onStart?.()
    let printedAt = monotonicMs()
    const chooser = createChooser(hunt, seeds ? { nextSeed: seeds.first } : state, catalog, {
      isTimeLimitOpen: request.parameters.timeLimitS === undefined,
      hasFixedSeeds: seeds !== undefined,
    })
    const hunted = await runHunt({
      ...opened,
      chooser,
      campaign: campaign?.session,
      expect,
      onProgress: (coverage) => {
        if (campaign || monotonicMs() - printedAt < PROGRESS_MS) return
        printedAt = monotonicMs()
        printLine(`${describeCounts(coverage)}${formatOpenLevel(chooser.summarize().sweep?.levels ?? [])}`)
      },
    })
    hunted.coverage.addStarts(opened.trialCost)
    const summary = await examineValidHunt(hunted, opened)
    const minimized = campaign ? campaign.minimized[0] : await minimizeFound(hunted, opened, context)
    return { ...hunted, summary, hunt, replicaAdvice, campaign, minimized }
  })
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
  if (summary.outcome !== 'valid') return summary
  queue?.withdrawAfter(coverage.tookMs)
  const doubt = summary.expected === undefined && (await doubtDurability(coverage, opened))
  if (doubt) return deriveConclusion([{ code: 'rule-not-tested', message: doubt }])
  const found = await coverage.functions.measureNode(executor, coverage.tookMs, signal)
  if (found === undefined) return summary
  const message = `a run with Node's coverage on has a violation, which does not replay without it: ${found}`
  return deriveConclusion([{ code: 'too-few-verdicts', message }])
}

/** Minimizes the violation, if there is one. The violation is still reported if the minimized run cannot be stored. */
const minimizeFound = async (
  { coverage, violation }: HuntResult,
  opened: OpenedHunt,
  { onMinimize, warn }: CommandContext,
): Promise<MinimizedFinding | undefined> => {
  opened.queue?.withdrawAfter(opened.shrinkMs)
  if (violation === undefined) return undefined
  onMinimize?.(violation)
  const effort = { runs: coverage.runs.length, tookMs: coverage.tookMs }
  return opened.minimize(violation, effort, opened.shrinkMs).catch((error: unknown) => {
    if (classifyError(error).code === 'bug') throw error
    warn(`seed ${violation.run.seed} shows ${violation.anomaly.summary}, but ${messageOf(error)}`)
    return undefined
  })
}

/** Describes the minimized run, if any, the hunt's coverage, and any reasons why its outcome is not valid. */
export const describeHuntReport = ({ coverage, summary, minimized, replicaAdvice, campaign }: HuntReport): string =>
  [
    ...(summary.outcome === 'valid' && summary.expected === undefined && coverage.search.sweep
      ? [chalk.bold(formatHeadline(coverage.search.sweep.levels))]
      : []),
    ...(summary.outcome === 'unknown' && !campaign && !minimized
      ? [chalk.bold('no verdict; the reason is at the end')]
      : []),
    ...(campaign?.describe() ?? [
      ...(minimized === undefined ? [] : [describeMinimizedRun(minimized)]),
      describeCounts(coverage),
    ]),
    ...(coverage.runs.length > 0 ? describeCoverage(coverage) : []),
    ...(summary.outcome === 'valid' && coverage.runs.length > 0 ? [describeHuntSaturation(coverage)] : []),
    ...(summary.outcome === 'valid' && replicaAdvice !== undefined ? [replicaAdvice] : []),
    ...summary.reasons.filter(({ code }) => code !== 'not-reproduced').map(({ message }) => chalk.yellow(message)),
    ...(summary.expected === undefined ? [] : [summary.expected]),
  ].join('\n')
