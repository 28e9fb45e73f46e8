/**
 * Groups the violations of a campaign into findings, and decides when a finding is fixed.
 *
 * A history does not reveal the root cause, so grouping is a heuristic. Two violations are one finding if they show the
 * same anomaly and the fault kinds of one (outage, disk, clock, membership) include those of the other.
 *
 * The tested code can change only between sessions. So each session applies one sequential test
 * (`results/sequential-test.ts`) to each open finding, against the reproduction rate that earlier sessions measured.
 *
 * Example: a stale read under a partition and a stale read after a kill are one finding, because both faults are
 * outages. A stale read that needs only a clock jump is another. If a finding reproduced in 10 of 30 repetitions, a
 * later session marks it fixed after 15 clean ones.
 */
import { resolveFaultAlias } from '../../../results/aliases.ts'
import type { CampaignFinding } from '../../../results/campaign.ts'
import type { FindingPlan } from '../../../results/finding.ts'
import type { RunRecord } from '../../../results/run.ts'
import { countRunsNeeded, describeNotReproduced, ERROR_RATE } from '../../../results/sequential-test.ts'
import type { Catalog } from '../../base/catalog.ts'
import { wallTime } from '../../base/clock.ts'
import type { Finding } from '../minimize/finding.ts'
import type { Violation } from '../minimize/violation.ts'

/**
 * A finding is repeated to measure its rate until it has reproduced `violations` times, but at most `runs` times per
 * session. Each violation earns `runsPerViolation` more, so that a finding which does not come back is given up early.
 */
const RATE_SAMPLE = { violations: 10, runs: 500, runsPerViolation: 100 }
const KEPT_RUNS = 5
/**
 * Some findings are so rare that proving a fix would take more than `needed` runs. Such a finding is closed as "gone",
 * not as "fixed", after `runs` clean runs.
 */
const RARE_FINDING = { needed: 1000, runs: 30 }

/**
 * A checker reports this anomaly when it cannot be more specific. It matches every other anomaly of that checker,
 * because the cause may be the same.
 */
const GENERIC_ANOMALY = 'nonlinearizable'

/** What this session knows about a finding. */
interface FindingStatus {
  /** Whether a run of this session has reproduced the finding. */
  isSeen: boolean
  /** The number of clean repetitions before the finding first reproduced in this session. */
  misses: number
  /** The number of unfinished runs that may still reproduce the finding. */
  open: number
  repeats: number
}

export class FindingTracker {
  private readonly tests = new Map<CampaignFinding, FindingStatus>()

  /** @param all the findings in the campaign's record; this class modifies the array */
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

  /** Whether a run of this session has shown the finding. */
  isSeen(finding: CampaignFinding): boolean {
    return this.tests.get(finding)!.isSeen
  }

  /** Looks for an open finding that matches a violation, so that the violation need not be minimized. */
  findCause({ run, anomaly }: Violation): CampaignFinding | undefined {
    return this.open.find(
      (one) => showsSame(one, anomaly.checker, [anomaly.type]) && this.covers(listFaults(run), one.faults),
    )
  }

  /** Adds a minimized violation to the finding with the same cause, or creates a new finding. */
  add({ run, verdict, plan }: Finding, givenOptions: readonly string[]): CampaignFinding {
    const anomalies = [...new Set(verdict.anomalies.map(({ type }) => type))]
    const faults = listFaults(run)
    const same = [...this.open, ...this.all].find(
      (one) =>
        showsSame(one, plan.violates.checker, anomalies) &&
        (this.covers(faults, one.faults) || this.covers(one.faults, faults)),
    )
    if (same?.state === 'open' && this.covers(faults, same.faults)) return same
    const event = same === undefined ? 'found' : same.state === 'open' ? 'simplified' : 'reopened'
    const finding = Object.assign(
      same ?? { id: `F${this.all.length + 1}`, count: 0, seeds: [], failedRuns: [], history: [] },
      { anomalies, faults, plan, run: run.id, givenOptions: [...givenOptions] },
      { state: 'open' as const, repeats: { violations: 0, runs: 0 }, says: 'not repeated yet' },
    )
    if (same === undefined) this.all.push(finding)
    this.tests.set(finding, { isSeen: true, misses: 0, open: 0, repeats: 0 })
    this.note(finding, event, `${anomalies.join(', ')} with ${faults.join(', ') || 'no fault'}`)
    return finding
  }

  /** Records that a new run reproduced the finding, and keeps its plan for the next session. */
  count(finding: CampaignFinding, plan: FindingPlan): void {
    finding.count++
    finding.seeds = [...finding.seeds, plan.seed].slice(-KEPT_RUNS)
    finding.failedRuns = [...finding.failedRuns, plan].slice(-KEPT_RUNS)
    this.confirm(finding, `seed ${plan.seed} shows it`)
  }

  /** Records that the finding still occurs. */
  confirm(finding: CampaignFinding, how: string): void {
    const test = this.tests.get(finding)!
    if (test.isSeen) return
    test.isSeen = true
    finding.says = how
    this.note(finding, finding.state === 'open' ? 'seen' : 'reopened', how)
    finding.state = 'open'
  }

  /** Of the open findings that need more repetitions, returns the one with the fewest in this session. */
  chooseRepeat(except: ReadonlySet<CampaignFinding>): CampaignFinding | undefined {
    const isNeeded = (finding: CampaignFinding): boolean => {
      const { isSeen, misses, open, repeats } = this.tests.get(finding)!
      const { needed } = planTest(finding)
      if (except.has(finding)) return false
      // Limit the total number of repetitions, in case they never get a verdict.
      if (!isSeen) return misses + open < needed && repeats < 3 * needed
      const { violations } = finding.repeats
      const limit = Math.min(RATE_SAMPLE.runs, RATE_SAMPLE.runsPerViolation * (violations + 1))
      return violations + open < RATE_SAMPLE.violations && repeats < limit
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
    // `add` may have replaced the finding's minimized run in the meantime.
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
    finding.says = `with other seeds, the minimized run reproduces it ${repeats.violations} times out of ${repeats.runs}`
  }

  /** Calls `runs`, for example to retry the finding's failing seeds. The finding cannot be closed until they end. */
  async awaitRuns(finding: CampaignFinding, runs: () => Promise<unknown>): Promise<void> {
    await this.whileOpen(this.tests.get(finding)!, runs)
    if (!this.isSeen(finding)) this.closeIfFixed(finding)
  }

  private async whileOpen<T>(test: FindingStatus, play: () => Promise<T>): Promise<T> {
    test.open++
    return play().finally(() => test.open--)
  }

  private closeIfFixed(finding: CampaignFinding): void {
    const { misses, open } = this.tests.get(finding)!
    const { repeats } = finding
    const { needed, isTest } = planTest(finding)
    if (finding.state !== 'open' || misses === 0) return
    const absence = isTest
      ? describeNotReproduced(misses, repeats)
      : `not seen with its seeds or in ${misses} more runs`
    if (misses < needed || open > 0) {
      finding.says = `${absence}; ${needed} runs would close it`
      return
    }
    finding.state = isTest ? 'fixed' : 'gone'
    finding.says = isTest
      ? `${absence}: fixed with ${100 * (1 - ERROR_RATE)} % confidence`
      : `${absence}; it was too rare to tell whether it is fixed`
    this.note(finding, finding.state, finding.says)
  }

  private note(finding: CampaignFinding, event: CampaignFinding['history'][0]['event'], says: string): void {
    finding.history.push({ at: wallTime().toISOString(), event, says })
    this.printLine(`${finding.id} ${event}: ${says}`)
  }

  /**
   * Whether `faults` includes every kind of fault in `others`. Partitions and crashes are one kind, because both cause
   * a failover.
   */
  private covers(faults: readonly string[], others: readonly string[]): boolean {
    const kindOf = (fault: string): string => {
      const { needs = [], acts } = this.catalog.faults.get(resolveFaultAlias(fault, this.catalog.faults)) ?? {}
      const kinds = { volume: 'disk', files: 'disk', clock: 'clock', membership: 'membership' }
      const found = Object.entries(kinds).find(([need]) => needs.some((one) => one === need))
      return found?.[1] ?? (acts === 'disk' ? 'disk' : 'outage')
    }
    return others.every((other) => faults.some((fault) => kindOf(fault) === kindOf(other)))
  }
}

const listFaults = ({ schedule }: RunRecord): string[] => [...new Set(schedule.episodes.map(({ fault }) => fault))]

const showsSame = (finding: CampaignFinding, checker: string, anomalies: readonly string[]): boolean =>
  finding.anomalies.some((type) => anomalies.includes(type)) ||
  (finding.plan.violates.checker === checker && [...finding.anomalies, ...anomalies].includes(GENERIC_ANOMALY))

/**
 * Computes how many clean runs close a finding. `isTest` is true if that many runs are statistical evidence of a fix.
 */
const planTest = ({ repeats }: CampaignFinding) => {
  const needed = countRunsNeeded(repeats)
  return needed <= RARE_FINDING.needed ? { needed, isTest: true } : { needed: RARE_FINDING.runs, isTest: false }
}
