/** The violations of a hunt that have no finding yet. Minimizing takes long, and the hunt may be killed meanwhile. */

import { existsSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { HuntPage, UnminimizedViolation } from '../../results/contracts/hunt-page.ts'
import type { FoundAnomaly } from '../../results/contracts/run.ts'
import { formatRunCommand } from '../../results/replay-command.ts'
import { files, writeAtomically } from '../../results/store.ts'
import type { Catalog } from '../base/catalog.ts'
import { describeCause } from '../search/guard/symptoms.ts'
import type { Suspicion } from '../search/loop/suspicions.ts'
import { formatPlan, makeFinding } from '../search/minimize/finding.ts'
import type { Violation } from '../search/minimize/violation.ts'

/** With workers, hundreds of violations may wait for the minimizer. */
const MAX_LISTED = 20

export class UnminimizedViolations {
  /** The oldest violation as of the last update, with its command. */
  first: { readonly violation: Violation; readonly replay: string } | undefined
  /** Each violation, with its plan file once it has one. */
  private readonly plans = new Map<Violation, string | undefined>()
  private readonly suspectedPlans = new Map<Suspicion, string>()
  private readonly obsoletePlans: string[] = []
  private written = 0

  /** @param id the hunt's ID, with which the names of the plan files in `folder` begin */
  constructor(
    private readonly folder: string,
    private readonly id: string,
    private readonly catalog: Catalog,
  ) {}

  get isEmpty(): boolean {
    return this.plans.size === 0
  }

  add(violation: Violation): void {
    this.plans.set(violation, undefined)
  }

  /** Forgets the violations whose anomalies are all settled, and describes the others. @throws StoreError */
  update(isSettled: (anomaly: FoundAnomaly) => boolean): NonNullable<HuntPage['unminimized']> {
    for (const [violation, plan] of this.plans) {
      if (!violation.result.verdict.anomalies.every(isSettled)) continue
      this.plans.delete(violation)
      if (plan !== undefined) this.obsoletePlans.push(plan)
    }
    const listed = [...this.plans.keys().take(MAX_LISTED)].map((violation) =>
      this.describe(
        violation,
        violation.result.verdict.anomalies.filter((one) => !isSettled(one)),
      ),
    )
    const [violation] = this.plans.keys()
    this.first = violation && { violation, replay: listed[0]!.replay }
    return { listed, total: this.plans.size }
  }

  /** Stores the plan of each open suspicion, so that it outlives a hunt that is stopped. @throws StoreError */
  updateSuspicions(open: ReadonlySet<Suspicion>): void {
    for (const [suspicion, plan] of this.suspectedPlans)
      if (!open.has(suspicion) && this.suspectedPlans.delete(suspicion)) this.obsoletePlans.push(plan)
    for (const suspicion of open.values().take(MAX_LISTED)) {
      const { violation } = suspicion
      if (violation === undefined) continue
      const plan = this.suspectedPlans.getOrInsertComputed(suspicion, () =>
        this.writePlan(violation, violation.anomaly),
      )
      suspicion.replay = formatRunCommand('replay', plan)
    }
  }

  /** Call it once the page no longer names them. */
  removeObsoletePlans(): void {
    for (const plan of this.obsoletePlans.splice(0)) rmSync(plan, { force: true })
  }

  private describe(violation: Violation, anomalies: readonly FoundAnomaly[]): UnminimizedViolation {
    const { folder, activity } = violation.result
    const hasReport = folder !== undefined && existsSync(join(folder, files.report))
    const path = hasReport ? folder : this.writePlan(violation, anomalies[0]!)
    if (!hasReport) this.plans.set(violation, path)
    return {
      seed: violation.run.seed,
      anomalies: [...new Set(anomalies.map(({ type }) => type))],
      faults: Object.keys(activity?.faults ?? {}),
      summary: anomalies[0]!.summary,
      replay: formatRunCommand('replay', path),
      shrink: formatRunCommand('shrink', path),
      ...(hasReport && { run: basename(folder) }),
    }
  }

  /** A run in memory has no folder, and its seed alone does not repeat it, because the hunt has chosen its schedule. */
  private writePlan(violation: Violation, anomaly: FoundAnomaly): string {
    const path = this.plans.get(violation) ?? join(this.folder, `${this.id}.${++this.written}.plan.json`)
    const cause = describeCause(violation, anomaly, this.catalog)
    const plan = makeFinding(violation.run, { ...anomaly, cause }, violation.result.verdict)
    writeAtomically(this.folder, basename(path), formatPlan(plan))
    return path
  }
}
