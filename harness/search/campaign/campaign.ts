/**
 * A campaign (`hunt --all`) continues after a violation and saves its state between sessions. It first retries the runs
 * that failed in earlier sessions. Then it gets new runs from the hunt's chooser (`../hunt/strategies.ts`), and between
 * them it repeats its findings, to measure how often they occur and to notice when they are fixed (`findings.ts`).
 */

import { CAMPAIGN_FILE, type CampaignFinding, type CampaignRecord } from '../../../results/campaign.ts'
import { omitUndefined } from '../../../results/defined.ts'
import type { Reason } from '../../../results/outcome.ts'
import type { RunRecord } from '../../../results/run.ts'
import { writeAtomically } from '../../../results/store.ts'
import { backends } from '../../backends/index.ts'
import type { Catalog } from '../../base/catalog.ts'
import { classifyError } from '../../base/classify-error.ts'
import { wallTime } from '../../base/clock.ts'
import { collectErrorMessages, UsageError } from '../../base/errors.ts'
import { createSerialQueue } from '../../base/promises.ts'
import { describeRun, type RunResult } from '../../executor/executor.ts'
import { reproduces } from '../../executor/reproduction.ts'
import { planRun } from '../../run/plan.ts'
import { findingToRequest } from '../../run/request.ts'
import { listExternalCode, listTextOptions, requireTrust } from '../../run/trust.ts'
import { drawRun, type Hunt } from '../hunt/draw.ts'
import { type RunChooser, Search, type SearchOptions } from '../loop/search.ts'
import { type Finding, makeFinding, type SearchEffort } from '../minimize/finding.ts'
import { findViolation, type Violation } from '../minimize/violation.ts'
import { FindingTracker } from './findings.ts'
import { addSituations, addTimelinePoint, countRuns, describeProgress, measureRunsPerHour } from './record.ts'

export interface CampaignOptions extends SearchOptions {
  /** The campaign's saved state. The campaign modifies this object as it runs. */
  readonly record: CampaignRecord
  readonly folder: string
  readonly hunt: Hunt
  readonly catalog: Catalog
  /** Minimizes a violation for at most `limitMs`, and stores the smallest run. */
  readonly minimize: (violation: Violation, effort: SearchEffort, limitMs: number) => Promise<Finding>
  /** Time limit for minimizing one violation, ms. */
  readonly shrinkMs: number
  /** Lists the queue's workers. Absent if all runs execute on this machine. */
  readonly listWorkers?: (() => CampaignRecord['workers']) | undefined
  readonly warn: (line: string) => void
}

/** How many violations may wait to be minimized. The limit saves memory: each violation holds all calls of its run. */
const MAX_WAITING = 200
/** On virtual time, one in this many runs measures how often a finding occurs. */
const TURNS_PER_MEASUREMENT = 10
const SAVE_MS = 1000
const SAVES_PER_PROGRESS_LINE = 10

export class Campaign {
  private readonly findings: FindingTracker
  readonly search: Search
  private readonly earlier: Pick<CampaignRecord, 'outcomes' | 'repeats' | 'tookMs'>
  private readonly oldSeeds: { readonly finding: CampaignFinding; readonly seed: number }[]
  /** Descriptions of the work in progress. */
  private readonly trying = new Map<object, string>()
  /** Findings whose minimized run is impossible in the current configuration. */
  private readonly impossible = new Set<CampaignFinding>()
  private readonly inTurn = createSerialQueue()
  private waiting = 0
  private turns = 0
  private saveFailure: string | undefined

  constructor(private readonly options: CampaignOptions) {
    const { record, catalog, printLine } = options
    this.earlier = { ...record, outcomes: { ...record.outcomes } }
    this.search = new Search(options)
    this.findings = new FindingTracker(record.findings, catalog, printLine)
    this.oldSeeds = this.findings.open.flatMap((finding) => finding.seeds.map((seed) => ({ finding, seed })))
  }

  /**
   * Runs one session.
   * @returns why it is not valid: it ended early, or neither reproduced nor closed an open finding
   */
  async run(chooser: RunChooser): Promise<readonly Reason[]> {
    const { listWorkers, printLine } = this.options
    let saves = 0
    this.save(true)
    const timer = setInterval(() => {
      this.save(true)
      if (++saves % SAVES_PER_PROGRESS_LINE === 0) printLine(this.describeSession())
    }, SAVE_MS)
    try {
      await this.search.run(this.countNewRuns(chooser), {
        start: (hasRunsLeft) => this.startRepetition(hasRunsLeft),
        // With a queue, keep starting runs while violations wait to be minimized. Without a queue, the minimizer needs
        // this machine's cores, so new runs wait.
        countWaiting: () => (listWorkers ? Math.min(this.waiting, MAX_WAITING) : 0),
      })
      return this.findings.open
        .filter((finding) => !this.findings.isSeen(finding))
        .map(({ id, says }) => ({ code: 'too-few-verdicts', message: `${id} is open: ${says}` }))
    } catch (error) {
      // The findings so far are still reported.
      const { code, message } = classifyError(error)
      if (code === 'bug') throw error
      return [{ code, message: `the hunt ended early: ${message}` }]
    } finally {
      clearInterval(timer)
      this.save(false)
    }
  }

  /** Summarizes this session's progress in one line. */
  describeSession(): string {
    return describeProgress(this.options.record, this.earlier)
  }

  private countNewRuns(chooser: RunChooser): RunChooser {
    const { record } = this.options
    return {
      ...chooser,
      next: () => {
        const chosen = chooser.next()
        const { run } = chosen
        this.trying.set(run, `seed ${run.seed}: ${describeRun(run)}`)
        const learn = async (result: RunResult): Promise<void> => {
          record.outcomes[result.verdict.outcome as keyof CampaignRecord['outcomes']]++
          addSituations(record, result.activity?.situations ?? [])
          await chosen.learn?.(result)
          const finding = await this.classify(result).finally(() => this.trying.delete(run))
          if (finding) this.count(finding, result)
        }
        return { ...chosen, learn }
      },
    }
  }

  /**
   * Counts a run that shows a finding. Its plan omits the options of the command line, because the next session has its
   * own.
   */
  private count(finding: CampaignFinding, result: RunResult): void {
    const { run, anomaly } = findViolation(result)!
    const drawn = Object.entries(run.options).filter(([name]) => !Object.hasOwn(this.options.hunt.options, name))
    const plan = makeFinding(run, anomaly, result.verdict)
    this.findings.count(finding, { ...plan, options: Object.fromEntries(drawn) })
  }

  private startRepetition(hasRunsLeft: boolean): Promise<void> | undefined {
    const old = this.oldSeeds.shift()
    if (old) return this.findings.awaitRuns(old.finding, () => this.runSeedAgain(old.finding, old.seed))
    // Whether a finding is fixed is urgent. How often it occurs is not, and each repetition starts a cluster.
    const isUrgent = this.findings.open.some((finding) => !this.findings.isSeen(finding))
    const turns = isUrgent || !backends[this.options.backend].recordsEvents ? 2 : TURNS_PER_MEASUREMENT
    const isTurn = this.turns++ % turns === 0 || !hasRunsLeft
    const finding = isTurn ? this.findings.chooseRepeat(this.impossible) : undefined
    if (finding) return this.repeat(finding)
    // Wait for the runs in progress: they may produce a new finding that must be repeated too.
    const mustWait = !hasRunsLeft && this.trying.size > 0
    return mustWait ? new Promise((resolve) => setTimeout(resolve, 20)) : undefined
  }

  private async runSeedAgain(finding: CampaignFinding, seed: number): Promise<void> {
    const run = this.findings.isSeen(finding) ? undefined : this.planRetry(finding, seed)
    if (run === undefined) return
    await this.show(`${finding.id}: seed ${seed} again`, async () => {
      const result = await this.runAgain(run)
      const cause = await this.classify(result)
      if (cause) this.findings.confirm(cause, `seed ${seed} shows it again`)
      if (result && cause?.count === 0) this.count(cause, result)
    })
  }

  /**
   * Plans a run that failed in an earlier session. It comes from the record, so it gets the checks of a minimized run.
   */
  private planRetry(finding: CampaignFinding, seed: number): RunRecord | undefined {
    const { hunt, catalog } = this.options
    const plan = finding.failedRuns.findLast((one) => one.seed === seed)
    // Older records have no plans, because their runs followed from the seed alone.
    if (plan === undefined) return drawRun(hunt, seed, catalog)
    const id = `${finding.id}: seed ${seed}`
    return this.planRepeat({ ...finding, id, plan, givenOptions: [] }, seed)
  }

  private async repeat(finding: CampaignFinding): Promise<void> {
    const run = this.planRepeat(finding)
    if (run === undefined) return
    await this.findings.repeat(finding, () =>
      this.show(`${finding.id}: ${describeRun(run)}`, async () => {
        const result = await this.runAgain(run)
        const isShown = result && reproduces(result.verdict, finding.plan.violates.anomaly)
        if (isShown !== undefined) return isShown
        const cause = await this.classify(result)
        if (cause) this.findings.confirm(cause, `the minimized run of ${finding.id} shows it`)
        // A run with a different violation is inconclusive, because that violation may have masked this finding.
        return cause === finding || undefined
      }),
    )
  }

  private async runAgain(run: RunRecord): Promise<RunResult | undefined> {
    const result = await this.search.execute({ run })
    if (result !== undefined) this.options.record.repeats++
    return result
  }

  /**
   * Plans a repetition with the current system, version and command-line options, because any of them may contain the
   * fix.
   */
  private planRepeat(finding: CampaignFinding, seed?: number): RunRecord | undefined {
    const { record, hunt, catalog, warn } = this.options
    const { system, userSystem, variables, plugIns, backend, promise, systemVersion, image } = hunt
    try {
      const { systemVersion: _, image: __, promise: ___, ...spec } = findingToRequest(finding.plan, catalog)
      const drawn = Object.entries(spec.options).filter(([name]) => !finding.givenOptions.includes(name))
      const request = {
        ...spec,
        system,
        backend,
        ...omitUndefined({ userSystem, variables, plugIns, promise, systemVersion, image }),
        options: { ...Object.fromEntries(drawn), ...hunt.options },
        seed: seed ?? record.nextSeed++,
      }
      // The record is untrusted input: it may come from the cache of a CI job, for example.
      const { workload, schedule } = spec
      const code = listExternalCode(omitUndefined({ workload, schedule }))
      requireTrust(CAMPAIGN_FILE, [...code, ...listTextOptions(request, catalog, hunt.options)], {})
      return planRun(request, catalog)
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      this.impossible.add(finding)
      finding.says = `cannot be repeated any more: ${error.message}`
      warn(`${finding.id} ${finding.says}`)
      return undefined
    }
  }

  /**
   * Returns the finding that a run reproduces, if any. A violation that matches no open finding is minimized first.
   * Minimizations run one at a time, because the next violation may turn out to be the same finding.
   */
  private async classify(result: RunResult | undefined): Promise<CampaignFinding | undefined> {
    const violation = result && findViolation(result)
    if (violation === undefined) return undefined
    const { record, hunt, shrinkMs, minimize } = this.options
    const addFinding = async (): Promise<CampaignFinding> => {
      const effort = { runs: countRuns(record), tookMs: record.tookMs }
      const limitMs = Math.max(1, Math.min(shrinkMs, this.search.leftMs))
      const minimized = await this.show(`minimizing seed ${violation.run.seed}`, () =>
        minimize(violation, effort, limitMs),
      )
      return this.findings.add(minimized, Object.keys(hunt.options))
    }
    const find = () => this.findings.findCause(violation)
    this.waiting++
    try {
      return find() ?? (await this.inTurn(async () => find() ?? addFinding()))
    } finally {
      this.waiting--
    }
  }

  private show<T>(says: string, work: () => Promise<T>): Promise<T> {
    this.trying.set(work, says)
    return work().finally(() => this.trying.delete(work))
  }

  /**
   * Saves the campaign's record. A failure, such as a full disk, does not end the campaign: the next save writes
   * everything.
   */
  private save(isRunning: boolean): void {
    const { record, folder, listWorkers, warn } = this.options
    Object.assign(record, {
      isRunning,
      updatedAt: wallTime().toISOString(),
      tookMs: Math.round(this.earlier.tookMs + this.search.tookMs),
      trying: isRunning ? [...this.trying.values()] : [],
      workers: (isRunning && listWorkers?.()) || [],
    })
    addTimelinePoint(record)
    record.runsAnHour = measureRunsPerHour(record, this.earlier.tookMs)
    const [failure] = collectErrorMessages(() => writeAtomically(folder, CAMPAIGN_FILE, JSON.stringify(record)))
    if (failure !== undefined && failure !== this.saveFailure) warn(failure)
    this.saveFailure = failure
  }
}
