/**
 * The evidence that a bug is gone, where no search can prove it.
 *
 * When a finding is saved, its variants (`variants.ts`) run on the code that has the bug, and the finding stores how
 * many of them showed it. A later check needs so many clean variants that the same code would pass them at most once in
 * 100 checks. That number allows for the error of the measurement (`results/sequential-test.ts`).
 *
 * Example: if 4 of 4 variants showed the bug, 5 clean ones are enough. After 4 of 20 it takes 40, and after 1 of 20,
 * more than a check executes.
 */
import type { ExcuseName } from '../../../checkers/core/excuses.ts'
import type { FindingPlan } from '../../../results/contracts/finding.ts'
import type { Absence } from '../../../results/contracts/hunt-memory.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import { countRunsNeeded, type ViolationCount } from '../../../results/sequential-test.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import { makeVariantJob } from '../../executor/job.ts'
import { measureReproduction } from '../../executor/reproduction.ts'
import { withExcuses } from '../../judge/record.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import type { SearchOptions } from '../loop/search.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'
import { isSameRule } from './causes.ts'
import { generateVariants } from './variants.ts'

/**
 * A measurement ends after `violations`, because more of them would cost more runs than they save, or else after
 * `tries`. A check executes at most `checked` variants.
 */
const LIMITS = {
  simulated: { violations: 8, tries: 400, checked: 2000 },
  exact: { violations: 4, tries: 48, checked: 200 },
  real: { violations: 4, tries: 10, checked: 30 },
} as const
/** A check gives up if so many times more variants miss their faults or have no verdict than are clean. */
const VAIN_PER_CLEAN = 3

const findLimits = ({ backend }: RunRecord): (typeof LIMITS)[keyof typeof LIMITS] => {
  const { runsProcesses, isDeterministic } = backends[backend]
  return LIMITS[runsProcesses ? (isDeterministic ? 'exact' : 'real') : 'simulated']
}

/** A run in which one of the finding's faults has missed says nothing, neither in a measurement nor in a check. */
const hasMetFaults = ({ activity }: RunResult, episodes: readonly PlannedEpisode[]): boolean =>
  episodes.every(({ fault }) => (activity?.faults[fault] ?? 0) > 0)

/** The run of a known finding is valid only by its excuse, and may have ended before this bug could show. */
const isClean = (result: RunResult, episodes: readonly PlannedEpisode[]): boolean =>
  result.verdict.outcome === 'valid' && !result.isKnown && hasMetFaults(result, episodes)

export interface MeasureOptions extends Pick<SearchOptions, 'executor' | 'excuse' | 'signal'> {
  readonly catalog: Catalog
  /** Decides before each run whether to stop early. */
  readonly isOver: (started: number) => boolean
}

/** Counts the variants that show the violation. The run itself does not count, because it was chosen for its luck. */
export const measureVariants = async (
  { run, anomaly }: Pick<Violation, 'run' | 'anomaly'>,
  { executor, catalog, excuse, isOver, signal }: MeasureOptions,
): Promise<ViolationCount> => {
  const { violations, tries } = findLimits(run)
  const { episodes } = run.schedule
  const count = { violations: 0, runs: 0 }
  let [started, hasFailed] = [0, false]
  const execute: typeof executor.run = async (job) => {
    started++
    const result = await executor.run(job, signal)
    const violation = findViolation(result)
    const breaksRule = result.verdict.anomalies.some((one) => isSameRule(one, anomaly))
    const isShown = breaksRule && hasMetFaults(result, episodes) && !(violation && (await excuse?.(violation)))
    count.violations += Number(isShown)
    count.runs += Number(isShown || isClean(result, episodes))
    hasFailed ||= result.verdict.outcome === 'error'
    return result
  }
  await measureReproduction({
    executor: { backlog: (backend) => executor.backlog(backend), run: execute },
    jobs: generateVariants({ ...run, lenientFaults: true }, catalog)
      .take(tries)
      .map((variant) => ({ ...makeVariantJob(variant), keep: 'never' })),
    isEnough: () => count.violations >= violations || hasFailed || isOver(started),
    signal,
  })
  return count
}

/**
 * Returns how many clean variants a check needs, or says why no number that it can afford is enough.
 * @param plans how many plans need that number each
 */
export const countVariantsNeeded = (
  run: RunRecord,
  measured: ViolationCount | undefined,
  plans: number,
): number | string => {
  if (measured === undefined) return 'it has no measurement of how readily its variants show it on this backend'
  const [needed, { checked }] = [countRunsNeeded(measured), findLimits(run)]
  if (needed > checked) return `only ${measured.violations} of ${measured.runs} variants showed it when it was saved`
  return needed * plans > checked ? `its request is gone, and any of ${plans} others may have taken its place` : needed
}

export const toChosenRun = (run: RunRecord): ChosenRun => ({
  run,
  isSmall: backends[run.backend].recordsEvents === true,
})

/** Plans at least `least` variants, and goes on until `needed` of them are clean. */
export const chooseVariants = (
  plan: RunRecord,
  episodes: readonly PlannedEpisode[],
  { needed, least }: { readonly needed: number; readonly least: number },
  catalog: Catalog,
) => {
  const variants = generateVariants(plan, catalog)
  const counts = { started: 0, clean: 0, vain: 0 }
  const learn = (result: RunResult): void => void counts[isClean(result, episodes) ? 'clean' : 'vain']++
  return {
    counts,
    next(): ChosenRun {
      counts.started++
      return { ...toChosenRun(variants.next().value), learn }
    },
    hasEnded(): boolean {
      const { started, clean, vain } = counts
      return started >= least && (started - vain >= needed || vain > least + VAIN_PER_CLEAN * clean)
    },
  }
}

/** The result of a check that has tested the finding, and has seen no violation. */
export const weighEvidence = (
  { measured, acceptNotSeen }: { [Name in 'measured' | 'acceptNotSeen']?: FindingPlan[Name] | undefined },
  exact: RunResult,
  { covered, doubt, lack }: Absence,
) => {
  if (doubt === undefined) return { state: 'fixed', says: `fixed: the code survives all ${covered}` } as const
  const pass = (says: string, name: ExcuseName, detail: string) => {
    const verdict = withExcuses(exact.verdict, [{ name, count: 1, detail }])
    return { state: 'gone', says, result: { ...exact, verdict } } as const
  }
  const seen = `not seen in ${covered || 'its plan'}`
  if (lack === undefined && measured !== undefined) {
    const detail = `${measured.violations} of ${measured.runs} variants showed it when it was saved`
    const says = `${seen}. ${detail}, so these would show it 99 times in 100. That is no proof, because ${doubt}`
    return pass(says, 'not-seen', detail)
  }
  const unproven = `${seen}. That is no proof, because ${doubt}, and no evidence, because ${lack}`
  if (acceptNotSeen !== undefined)
    return pass(`${unproven}; accepted: ${acceptNotSeen}`, 'accepted-not-seen', acceptNotSeen)
  const says = `cannot tell whether it is fixed: ${unproven}`
  return { state: 'unknown', says, reasons: [{ code: 'undecided', message: says }], lacksEvidence: true } as const
}
