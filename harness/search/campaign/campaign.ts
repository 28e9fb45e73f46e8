/** A campaign (`hunt --all`) goes on after a violation, and minimizes one run for each cause (`../guard/causes.ts`). */
import { rmSync } from 'node:fs'
import { CAMPAIGN_FILE, type CampaignFinding, type CampaignRecord } from '../../../results/campaign.ts'
import type { Reason } from '../../../results/outcome.ts'
import { writeAtomically } from '../../../results/store.ts'
import type { Catalog } from '../../base/catalog.ts'
import { classifyError } from '../../base/classify-error.ts'
import { wallTime } from '../../base/clock.ts'
import { collectErrorMessages } from '../../base/errors.ts'
import { createSerialQueue } from '../../base/promises.ts'
import { describeRun, type RunResult } from '../../executor/executor.ts'
import { Causes } from '../guard/causes.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import type { RunChooser, Search, SearchOptions } from '../loop/search.ts'
import type { SearchEffort } from '../minimize/finding.ts'
import type { MinimizedFinding } from '../minimize/minimize.ts'
import { findViolation, keepAnomalies, type Violation } from '../minimize/violation.ts'
import { addSituations, addTimelinePoint, countRuns, measureRunsPerHour } from './record.ts'

export interface CampaignOptions extends Pick<SearchOptions, 'executor' | 'excuse' | 'printLine' | 'signal'> {
  /** The campaign changes it, and saves it in `folder`. */
  readonly record: CampaignRecord
  readonly folder: string
  readonly catalog: Catalog
  /** Minimizes a violation for at most `limitMs`, and stores the smallest run. */
  readonly minimize: (violation: Violation, effort: SearchEffort, limitMs: number) => Promise<MinimizedFinding>
  /** Time limit for minimizing one violation, ms. */
  readonly shrinkMs: number
  /** Lists the queue's workers. Absent if all runs execute on this machine. */
  readonly listWorkers?: (() => CampaignRecord['workers']) | undefined
  readonly warn: (line: string) => void
}

/** How many violations may wait to be minimized. The limit saves memory: each violation holds all calls of its run. */
const MAX_WAITING = 200
const SAVE_MS = 1000

export class Campaign {
  /** The minimized run of each cause. */
  readonly findings = new Map<CampaignFinding, MinimizedFinding>()
  private readonly causes: Causes
  /** Descriptions of the work in progress. */
  private readonly trying = new Map<object, string>()
  private readonly inTurn = createSerialQueue()
  private waiting = 0
  private saveFailure: string | undefined

  constructor(readonly options: CampaignOptions) {
    this.causes = new Causes(options)
  }

  /** @returns why the campaign has ended early, if it has */
  async run(search: Search, chooser: RunChooser): Promise<readonly Reason[]> {
    this.save(search, true)
    const timer = setInterval(() => this.save(search, true), SAVE_MS)
    try {
      await search.run({
        ...chooser,
        next: () => this.follow(chooser.next(), search),
        // Without a queue, the minimizer needs this machine's cores, so new runs wait for it.
        countWaiting: () => (this.options.listWorkers ? Math.min(this.waiting, MAX_WAITING) : 0),
      })
      return []
    } catch (error) {
      // The findings so far are still reported.
      const { code, message } = classifyError(error)
      if (code === 'bug') throw error
      return [{ code, message: `the hunt ended early: ${message}` }]
    } finally {
      clearInterval(timer)
      this.save(search, false)
    }
  }

  private follow(chosen: ChosenRun, search: Search): ChosenRun {
    const { record } = this.options
    this.trying.set(chosen, `seed ${chosen.run.seed}: ${describeRun(chosen.run)}`)
    const learn = async (result: RunResult): Promise<void> => {
      record.outcomes[result.verdict.outcome as keyof CampaignRecord['outcomes']]++
      addSituations(record, result.activity?.situations ?? [])
      await chosen.learn?.(result)
      const violation = findViolation(result)
      this.waiting++
      // One at a time, because the next violation may turn out to have the same cause.
      if (violation) await this.inTurn(() => this.classify(violation, search))
      this.waiting--
      this.trying.delete(chosen)
    }
    return { ...chosen, learn, ...(chosen.strategy === 'systematic' && { isRepeat: (one) => this.isRepeat(one) }) }
  }

  private async isRepeat(result: RunResult): Promise<boolean> {
    const violation = findViolation(result)
    if (violation === undefined) return false
    for (const anomaly of result.verdict.anomalies) if (!(await this.findCause({ ...violation, anomaly }))) return false
    return true
  }

  private async classify(violation: Violation, search: Search): Promise<void> {
    const shown = new Set<CampaignFinding>()
    for (const anomaly of violation.result.verdict.anomalies) {
      if (await this.options.excuse?.(keepAnomalies(violation, [anomaly]))) continue
      const one = { ...violation, anomaly }
      shown.add((await this.findCause(one)) ?? (await this.add(one, search)))
    }
    for (const finding of shown) finding.count++
  }

  private async findCause(violation: Violation): Promise<CampaignFinding | undefined> {
    for (const [finding, { smallest }] of this.findings)
      if (await this.causes.explains(smallest, violation)) return finding
    return undefined
  }

  private async add(violation: Violation, search: Search): Promise<CampaignFinding> {
    const { record, shrinkMs, minimize, printLine } = this.options
    const effort = { runs: countRuns(record), tookMs: search.tookMs }
    // The first finding gets its full time, even beyond the budget.
    const limitMs = this.findings.size === 0 ? shrinkMs : Math.max(1, Math.min(shrinkMs, search.leftMs))
    const minimized = await minimize(violation, effort, limitMs)
    const { run, verdict, plan, smallest } = minimized
    const anomalies = [...new Set(verdict.anomalies.map(({ type }) => type))]
    const facts = { anomalies, faults: [...run.faults], run: run.id, plan }
    const finding = Object.assign(
      (await this.findLarger(smallest)) ?? { id: `F${this.findings.size + 1}`, count: 0 },
      facts,
    )
    const replaced = this.findings.get(finding)?.savedTo
    if (replaced !== undefined && replaced !== minimized.savedTo) rmSync(replaced, { recursive: true, force: true })
    this.findings.set(finding, minimized)
    record.findings = [...this.findings.keys()]
    printLine(`${finding.id}: ${anomalies.join(', ')} with ${run.faults.join(', ') || 'no fault'}`)
    return finding
  }

  /** An earlier finding may have the same cause and needless faults. The new one then takes its place. */
  private async findLarger(smaller: Violation): Promise<CampaignFinding | undefined> {
    for (const [finding, { smallest }] of this.findings)
      if (await this.causes.explains(smaller, smallest)) return finding
    return undefined
  }

  /** A failure, such as a full disk, does not end the campaign: the next save writes everything. */
  private save({ tookMs }: Search, isRunning: boolean): void {
    const { record, folder, listWorkers, warn } = this.options
    Object.assign(record, {
      isRunning,
      updatedAt: wallTime().toISOString(),
      tookMs: Math.round(tookMs),
      trying: isRunning ? [...this.trying.values()] : [],
      workers: (isRunning && listWorkers?.()) || [],
    })
    addTimelinePoint(record)
    record.runsAnHour = measureRunsPerHour(record)
    const [failure] = collectErrorMessages(() => writeAtomically(folder, CAMPAIGN_FILE, JSON.stringify(record)))
    if (failure !== undefined && failure !== this.saveFailure) warn(failure)
    this.saveFailure = failure
  }
}
