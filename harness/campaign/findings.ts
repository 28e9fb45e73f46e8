/**
 * The findings of a campaign, grouped by cause, and the tests of whether they are fixed. Nobody can read the cause from a history,
 * so two violations count as one finding if they show the same anomaly, and one needs the kinds of faults of the other.
 *
 * The tested code can only change between two sessions of a campaign. So each session tests each open finding once, against the
 * rate that earlier sessions measured.
 */
import type { CampaignFinding } from '../../results/campaign.ts'
import type { RunRecord } from '../../results/run.ts'
import type { Catalog } from '../catalog.ts'
import { wallTime } from '../clock.ts'
import type { KeptRun } from '../hunt/keep.ts'
import type { Violation } from '../hunt/violation.ts'
import { countRunsNeeded, describeAbsence, ERROR_RATE } from './sequential-test.ts'

/** The rate of a finding is known well enough after so many repetitions have shown it. Others get at most so many runs for that. */
const MEASURED = { violations: 10, runs: 500 }
const KEPT_SEEDS = 5
/** A minimized run is weak if it shows its anomaly in less than this share of so many runs. A session replaces it this often. */
const WEAK = { share: 0.2, runs: 20, attempts: 2 }

/** What this session knows about a finding. */
interface Test {
  /** Whether any run of this session has shown it. */
  isSeen: boolean
  /** Repetitions without the anomaly, while it has not been seen. */
  misses: number
  /** Runs that are in progress or still to come, and that could show it. */
  open: number
  repeats: number
}

export class Findings {
  private readonly replaced = new Map<CampaignFinding, number>()
  private readonly tests = new Map<CampaignFinding, Test>()

  /** @param all is updated in place */
  constructor(
    readonly all: CampaignFinding[],
    private readonly catalog: Pick<Catalog, 'faults'>,
    private readonly printLine: (line: string) => void,
  ) {
    for (const finding of all) {
      this.tests.set(finding, { isSeen: false, misses: 0, open: 0, repeats: 0 })
      if (finding.state === 'open') finding.says = 'not tested again yet'
    }
  }

  get open(): readonly CampaignFinding[] {
    return this.all.filter(({ state }) => state === 'open')
  }

  /** Whether more runs could close a finding that this session has not seen. */
  get isUndecided(): boolean {
    return this.open.some((one) => !this.isSeen(one) && one.repeats.violations > 0)
  }

  /** Whether a run of this session has shown the finding. */
  isSeen(finding: CampaignFinding): boolean {
    return this.tests.get(finding)!.isSeen
  }

  /** The open finding that explains a violation before it is minimized. Undefined if there is none, or it needs a better run. */
  findCause({ run, proof }: Violation): CampaignFinding | undefined {
    const faults = listFaults(run)
    const cause = this.open.find(
      (one) => one.anomalies.includes(proof.anomaly.type) && this.covers(faults, one.faults),
    )
    return cause && this.wantsBetterRun(cause) ? undefined : cause
  }

  /** A weak run would need thousands of repetitions to close its finding. */
  private wantsBetterRun(finding: CampaignFinding): boolean {
    const { violations, runs } = finding.repeats
    const isWeak = runs >= WEAK.runs && violations < WEAK.share * runs
    return isWeak && (this.replaced.get(finding) ?? 0) < WEAK.attempts
  }

  /** Adds a minimized violation: as a new finding, or to the one with its cause. */
  add(kept: KeptRun, givenOptions: readonly string[]): CampaignFinding {
    const { run, verdict, plan } = kept
    const anomalies = [...new Set(verdict.anomalies.map(({ type }) => type))]
    const faults = listFaults(run)
    const same = [...this.open, ...this.all].find(
      (one) =>
        one.anomalies.some((type) => anomalies.includes(type)) &&
        (this.covers(faults, one.faults) || this.covers(one.faults, faults)),
    )
    const minimized = { anomalies, faults, plan, run: run.id, givenOptions: [...givenOptions] }
    const fresh = { ...minimized, repeats: { violations: 0, runs: 0 }, says: 'not repeated yet' }
    if (same?.state === 'open' && this.covers(faults, same.faults) && !this.wantsBetterRun(same))
      return same
    if (same) this.replaced.set(same, (this.replaced.get(same) ?? 0) + 1)
    const isFixed = same?.state === 'fixed'
    const finding = same
      ? Object.assign(same, fresh, { state: 'open' })
      : {
          ...fresh,
          id: `F${this.all.length + 1}`,
          state: 'open' as const,
          count: 0,
          seeds: [],
          history: [],
        }
    if (same === undefined) this.all.push(finding)
    this.tests.set(finding, { isSeen: true, misses: 0, open: 0, repeats: 0 })
    if (same === undefined || isFixed)
      this.note(finding, isFixed ? 'reopened' : 'found', plan.violates.summary)
    return finding
  }

  /** Counts a run with a new seed that has shown the finding. */
  count(finding: CampaignFinding, seed: number): void {
    finding.count++
    finding.seeds = [...finding.seeds, seed].slice(-KEPT_SEEDS)
    this.confirm(finding, `seed ${seed} shows it`)
  }

  /** Records that the finding still occurs. */
  confirm(finding: CampaignFinding, how: string): void {
    const test = this.tests.get(finding)!
    if (test.isSeen) return
    test.isSeen = true
    finding.says = how
    this.note(finding, finding.state === 'fixed' ? 'reopened' : 'seen', how)
    finding.state = 'open'
  }

  /** The finding whose test or rate needs another repetition most, if any does. */
  chooseRepeat(except: ReadonlySet<CampaignFinding>): CampaignFinding | undefined {
    const isNeeded = (finding: CampaignFinding): boolean => {
      const { isSeen, misses, open, repeats } = this.tests.get(finding)!
      const needed = countRunsNeeded(finding.repeats)
      if (except.has(finding)) return false
      // Runs without a verdict must not go on for ever.
      if (!isSeen && Number.isFinite(needed)) return misses + open < needed && repeats < 3 * needed
      const { violations } = finding.repeats
      return violations + open < MEASURED.violations && repeats < MEASURED.runs
    }
    const repeatsOf = (finding: CampaignFinding): number => this.tests.get(finding)!.repeats
    return this.open.filter(isNeeded).sort((a, b) => repeatsOf(a) - repeatsOf(b))[0]
  }

  /**
   * Repeats the minimized run of a finding once.
   * @param play returns whether the run showed the anomaly; undefined if it has no verdict
   */
  async repeat(finding: CampaignFinding, play: () => Promise<boolean | undefined>): Promise<void> {
    const test = this.tests.get(finding)!
    test.repeats++
    const isShown = await this.whileOpen(test, play)
    // Meanwhile a smaller run may have taken its place.
    if (isShown === undefined || this.tests.get(finding) !== test) return
    if (isShown) this.confirm(finding, 'its minimized run shows it')
    if (!test.isSeen) {
      test.misses++
      this.closeIfFixed(finding)
      return
    }
    const { repeats } = finding
    repeats.violations += Number(isShown)
    repeats.runs += 1 + test.misses
    test.misses = 0
    finding.says = `its minimized run shows it in ${repeats.violations} of ${repeats.runs} runs`
  }

  /** Keeps a finding open until these runs, such as its failing seeds, have ended. */
  async awaitRuns(finding: CampaignFinding, runs: () => Promise<unknown>): Promise<void> {
    await this.whileOpen(this.tests.get(finding)!, runs)
    if (!this.isSeen(finding)) this.closeIfFixed(finding)
  }

  private async whileOpen<T>(test: Test, play: () => Promise<T>): Promise<T> {
    test.open++
    return play().finally(() => test.open--)
  }

  private closeIfFixed(finding: CampaignFinding): void {
    const { misses, open } = this.tests.get(finding)!
    const { repeats } = finding
    const needed = countRunsNeeded(repeats)
    if (finding.state === 'fixed' || misses === 0) return
    if (!Number.isFinite(needed))
      finding.says = `not seen in ${misses} runs, but no repetition has ever shown it, so that proves nothing`
    else if (misses < needed || open > 0)
      finding.says = `${describeAbsence(misses, repeats)}; ${needed} runs would close it`
    else {
      finding.state = 'fixed'
      finding.says = `${describeAbsence(misses, repeats)}: fixed with ${100 * (1 - ERROR_RATE)} % confidence`
      this.note(finding, 'fixed', finding.says)
    }
  }

  private note(
    finding: CampaignFinding,
    event: CampaignFinding['history'][0]['event'],
    says: string,
  ): void {
    finding.history.push({ at: wallTime().toISOString(), event, says })
    this.printLine(`${finding.id} ${event}: ${says}`)
  }

  /** Whether the first faults include all kinds of the others. A partition and packet loss are of one kind, for example. */
  private covers(faults: readonly string[], others: readonly string[]): boolean {
    const kindOf = (fault: string): string => this.catalog.faults.get(fault)?.acts ?? 'node'
    return others.every((other) => faults.some((fault) => kindOf(fault) === kindOf(other)))
  }
}

const listFaults = ({ schedule }: RunRecord): string[] => [
  ...new Set(schedule.episodes.map(({ fault }) => fault)),
]
