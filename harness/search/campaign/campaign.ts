/** A campaign (`hunt --all`) goes on after a violation, and minimizes one run for each cause (`../guard/causes.ts`). */

import { rmSync } from 'node:fs'
import { basename } from 'node:path'
import type { z } from 'zod'
import type { FindingPlan } from '../../../results/contracts/finding.ts'
import type { huntFinding } from '../../../results/contracts/hunt-page.ts'
import type { Reason } from '../../../results/contracts/outcome.ts'
import type { FoundAnomaly, VerdictRecord } from '../../../results/contracts/run.ts'
import type { Catalog } from '../../base/catalog.ts'
import { classifyError } from '../../base/classify-error.ts'
import { createSerialQueue } from '../../base/promises.ts'
import type { RunResult } from '../../executor/executor.ts'
import { Causes } from '../guard/causes.ts'
import { compareReduced } from '../guard/reduced.ts'
import type { ChosenRun } from '../hunt/scheduler.ts'
import type { RunChooser, Search, SearchOptions } from '../loop/search.ts'
import type { SearchEffort } from '../minimize/finding.ts'
import type { MinimizedFinding } from '../minimize/minimize.ts'
import { findViolation, keepAnomalies, type Violation } from '../minimize/violation.ts'

export type CampaignFinding = z.infer<typeof huntFinding> & { plan: FindingPlan }

export const summarizeFinding = ({ run, verdict, plan, folder }: MinimizedFinding) => ({
  anomalies: [...new Set(verdict.anomalies.map(({ type }) => type))],
  faults: [...run.faults],
  run: basename(folder),
  plan,
})

export interface CampaignOptions extends Pick<SearchOptions, 'executor' | 'excuse' | 'printLine' | 'signal'> {
  readonly catalog: Catalog
  /** Minimizes a violation for at most `limitMs`, and stores the smallest run. */
  readonly minimize: (violation: Violation, effort: SearchEffort, limitMs: number) => Promise<MinimizedFinding>
  /** Time limit for minimizing one violation, ms. */
  readonly shrinkMs: number
  /** Whether the runs execute on the workers of a queue. */
  readonly hasWorkers: boolean
  /** Called before a violation is minimized, and for a new or a smaller finding, before its line is printed. */
  readonly onChange: () => Promise<void>
}

/** How many violations may wait to be minimized. The limit saves memory: each violation holds all calls of its run. */
const MAX_WAITING = 200

export class Campaign {
  /** The minimized run of each cause. */
  readonly findings = new Map<CampaignFinding, MinimizedFinding>()
  private readonly causes: Causes
  private readonly shown = new WeakMap<VerdictRecord, readonly CampaignFinding[]>()
  private readonly settled = new WeakSet<FoundAnomaly>()
  private readonly inTurn = createSerialQueue()
  private waiting = 0
  private runs = 0

  constructor(private readonly options: CampaignOptions) {
    this.causes = new Causes(options)
  }

  /** @returns why the campaign has ended early, if it has */
  async run(search: Search, chooser: RunChooser): Promise<readonly Reason[]> {
    try {
      await search.run({
        ...chooser,
        next: () => this.follow(chooser.next(), search),
        // Without a queue, the minimizer needs this machine's cores, so new runs wait for it.
        countWaiting: () => (this.options.hasWorkers ? Math.min(this.waiting, MAX_WAITING) : 0),
      })
      return []
    } catch (error) {
      // The findings so far are still reported.
      const { code, message } = classifyError(error)
      if (code === 'bug') throw error
      return [{ code, message: `the hunt ended early: ${message}` }]
    }
  }

  /** The findings that explain the violation of a run. */
  listCauses(verdict: VerdictRecord): readonly CampaignFinding[] {
    return this.shown.get(verdict) ?? []
  }

  /** Whether a finding of this hunt, or a known one, explains an anomaly. */
  isSettled(anomaly: FoundAnomaly): boolean {
    return this.settled.has(anomaly)
  }

  private follow(chosen: ChosenRun, search: Search): ChosenRun {
    const learn = async (result: RunResult): Promise<void> => {
      this.runs++
      await chosen.learn?.(result)
      const violation = findViolation(result)
      this.waiting++
      // One at a time, because the next violation may turn out to have the same cause.
      if (violation) await this.inTurn(() => this.classify(violation, search))
      this.waiting--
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
      const isKnown = await this.options.excuse?.(keepAnomalies(violation, [anomaly]))
      const one = { ...violation, anomaly }
      if (!isKnown) shown.add((await this.findCause(one)) ?? (await this.add(one, search)))
      this.settled.add(anomaly)
    }
    for (const finding of shown) finding.count++
    this.shown.set(violation.result.verdict, [...shown])
  }

  /**
   * Violations that nothing tells apart share a finding, which excuses nothing. Most bugs of replicas would otherwise
   * get one for each run.
   */
  private async isRepetition(earlier: Violation, later: Violation): Promise<boolean> {
    return (await compareReduced(this.causes, earlier, later, this.options)) !== 'different'
  }

  private async findCause(violation: Violation): Promise<CampaignFinding | undefined> {
    for (const [finding, { smallest }] of this.findings)
      if (await this.isRepetition(smallest, violation)) return finding
    return undefined
  }

  private async add(violation: Violation, search: Search): Promise<CampaignFinding> {
    const { shrinkMs, minimize, printLine, onChange } = this.options
    await onChange()
    const effort = { runs: this.runs, tookMs: search.tookMs }
    // The first finding gets its full time, even beyond the budget.
    const limitMs = this.findings.size === 0 ? shrinkMs : Math.max(1, Math.min(shrinkMs, search.leftMs))
    const minimized = await minimize(violation, effort, limitMs)
    const facts = summarizeFinding(minimized)
    const finding = Object.assign(
      (await this.findLarger(minimized.smallest)) ?? { id: `F${this.findings.size + 1}`, count: 0 },
      facts,
    )
    const replaced = this.findings.get(finding)?.savedTo
    if (replaced !== undefined && replaced !== minimized.savedTo) rmSync(replaced, { recursive: true, force: true })
    this.findings.set(finding, minimized)
    this.settled.add(violation.anomaly)
    await onChange()
    printLine(`${finding.id}: ${facts.anomalies.join(', ')} with ${facts.faults.join(', ') || 'no fault'}`)
    return finding
  }

  /** An earlier finding may have the same cause and needless faults. The new one then takes its place. */
  private async findLarger(smaller: Violation): Promise<CampaignFinding | undefined> {
    for (const [finding, { smallest }] of this.findings) if (await this.isRepetition(smaller, smallest)) return finding
    return undefined
  }
}
