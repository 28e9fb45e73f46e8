/**
 * The findings of a campaign, grouped by cause, and the tests of whether they are fixed. Nobody can read the cause from a history,
 * so two violations count as one finding if they show the same anomaly, and one needs the kinds of faults of the other.
 *
 * The tested code can only change between two sessions of a campaign. So each session tests each open finding once, against the
 * rate that earlier sessions measured.
 */
import type { CampaignFinding } from '../../results/campaign.ts'
import type { RunRecord } from '../../results/run.ts'
import { countRunsNeeded, describeAbsence, ERROR_RATE } from '../../results/sequential-test.ts'
import type { Catalog } from '../catalog.ts'
import { wallTime } from '../clock.ts'
import type { Finding } from '../minimize/finding.ts'
import type { Violation } from '../minimize/violation.ts'

/** The rate of a finding is known well enough after so many repetitions have shown it. Others get at most so many runs for that. */
const MEASURED = { violations: 10, runs: 500 }
const KEPT_SEEDS = 5
/** A finding that would need more runs for its test is closed without one, after so many. */
const UNTESTED = { needed: 1000, runs: 30 }

/** The anomaly that a checker reports when it has no better name. It may have the cause of any other anomaly of that checker. */
const UNNAMED = 'nonlinearizable'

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

  /** Whether a run of this session has shown the finding. */
  isSeen(finding: CampaignFinding): boolean {
    return this.tests.get(finding)!.isSeen
  }

  /** The open finding that explains a violation before it is minimized, if there is one. */
  findCause({ run, anomaly }: Violation): CampaignFinding | undefined {
    return this.open.find(
      (one) =>
        showsSame(one, anomaly.checker, [anomaly.type]) && this.covers(listFaults(run), one.faults),
    )
  }

  /** Adds a minimized violation: as a new finding, or to the one with its cause. */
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
      same ?? { id: `F${this.all.length + 1}`, count: 0, seeds: [], history: [] },
      { anomalies, faults, plan, run: run.id, givenOptions: [...givenOptions] },
      { state: 'open' as const, repeats: { violations: 0, runs: 0 }, says: 'not repeated yet' },
    )
    if (same === undefined) this.all.push(finding)
    this.tests.set(finding, { isSeen: true, misses: 0, open: 0, repeats: 0 })
    this.note(finding, event, `${anomalies.join(', ')} with ${faults.join(', ') || 'no fault'}`)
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
    this.note(finding, finding.state === 'open' ? 'seen' : 'reopened', how)
    finding.state = 'open'
  }

  /** The finding whose test or rate needs another repetition most, if any does. */
  chooseRepeat(except: ReadonlySet<CampaignFinding>): CampaignFinding | undefined {
    const isNeeded = (finding: CampaignFinding): boolean => {
      const { isSeen, misses, open, repeats } = this.tests.get(finding)!
      const { needed } = planTest(finding)
      if (except.has(finding)) return false
      // Runs without a verdict must not go on for ever.
      if (!isSeen) return misses + open < needed && repeats < 3 * needed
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
    finding.says = `with other seeds, the minimized run reproduces it ${repeats.violations} times out of ${repeats.runs}`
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
    const { needed, isTest } = planTest(finding)
    if (finding.state !== 'open' || misses === 0) return
    const absence = isTest
      ? describeAbsence(misses, repeats)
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

  private note(
    finding: CampaignFinding,
    event: CampaignFinding['history'][0]['event'],
    says: string,
  ): void {
    finding.history.push({ at: wallTime().toISOString(), event, says })
    this.printLine(`${finding.id} ${event}: ${says}`)
  }

  /** Whether the first faults include all kinds of the others. A partition and a crash are of one kind: both cause a failover. */
  private covers(faults: readonly string[], others: readonly string[]): boolean {
    const kindOf = (fault: string): string => {
      const { needs = [], acts } = this.catalog.faults.get(fault) ?? {}
      const kinds = { volume: 'disk', files: 'disk', clock: 'clock', membership: 'membership' }
      const found = Object.entries(kinds).find(([need]) => needs.some((one) => one === need))
      return found?.[1] ?? (acts === 'disk' ? 'disk' : 'outage')
    }
    return others.every((other) => faults.some((fault) => kindOf(fault) === kindOf(other)))
  }
}

const listFaults = ({ schedule }: RunRecord): string[] => [
  ...new Set(schedule.episodes.map(({ fault }) => fault)),
]

const showsSame = (
  finding: CampaignFinding,
  checker: string,
  anomalies: readonly string[],
): boolean =>
  finding.anomalies.some((type) => anomalies.includes(type)) ||
  (finding.plan.violates.checker === checker &&
    [...finding.anomalies, ...anomalies].includes(UNNAMED))

/** The runs without the anomaly that close a finding, and whether they are enough to call it fixed. */
const planTest = ({ repeats }: CampaignFinding) => {
  const needed = countRunsNeeded(repeats)
  return needed <= UNTESTED.needed
    ? { needed, isTest: true }
    : { needed: UNTESTED.runs, isTest: false }
}
