/**
 * A campaign hunts until its time is over, and remembers what it has learnt. It first plays the seeds that failed in earlier
 * sessions. Then it plays new seeds (`seed-chooser.ts`), and between them it repeats its findings, to measure how often they occur
 * and to notice when they are fixed (`findings.ts`).
 */
import { CAMPAIGN_FILE, type CampaignFinding, type CampaignRecord } from '../../results/campaign.ts'
import type { RunRecord } from '../../results/run.ts'
import { writeWhole } from '../../results/store.ts'
import type { Catalog } from '../catalog.ts'
import { monotonicMs, wallTime } from '../clock.ts'
import { failuresOf, UsageError, WithdrawnRun } from '../errors.ts'
import type { Hunter } from '../hunt/hunter.ts'
import { describeRun } from '../hunt/summary.ts'
import { drawTrial, type HuntTarget } from '../hunt/trial.ts'
import type { Violation } from '../hunt/violation.ts'
import { keepBusy, oneAtATime } from '../promises.ts'
import { Findings } from './findings.ts'
import { planRepeat } from './plan-repeat.ts'
import { addPoint, countRuns, describeProgress, measureRate } from './record.ts'
import { listTraits, SeedChooser } from './seed-chooser.ts'

export interface CampaignOptions {
  /** Is updated in place. */
  readonly record: CampaignRecord
  readonly folder: string
  readonly hunter: Hunter
  readonly target: HuntTarget
  readonly catalog: Catalog
  /** Time limits for this session, and for minimizing one violation; ms. */
  readonly budgetMs: number
  readonly shrinkMs: number
  /** The session ends after so many new seeds. */
  readonly mostRuns: number
  readonly hasWorkers: boolean
  readonly listWorkers: () => CampaignRecord['workers']
  readonly printLine: (line: string) => void
  readonly warn: (line: string) => void
  readonly signal: AbortSignal
}

/** Violations that may wait for the end of a minimization; each holds all calls of its run. */
const MOST_WAITING = 200
const SAVE_MS = 1000
const SAVES_A_LINE = 10

export class Campaign {
  readonly findings: Findings
  /** The first run of this session that failed. */
  failure: string | undefined
  private readonly chooser: SeedChooser
  private readonly begunMs = monotonicMs()
  private readonly earlierMs: number
  private readonly oldSeeds: { readonly finding: CampaignFinding; readonly seed: number }[]
  private readonly trying = new Set<{ readonly says: string }>()
  /** Findings whose minimized run is impossible in the present configuration. */
  private readonly impossible = new Set<CampaignFinding>()
  private readonly inTurn = oneAtATime()
  private readonly earlier: Pick<CampaignRecord, 'outcomes' | 'repeats'>
  private waiting = 0
  private newSeeds = 0
  private turns = 0
  private saveFailure: string | undefined

  constructor(private readonly options: CampaignOptions) {
    const { record, target, catalog, printLine } = options
    this.earlierMs = record.tookMs
    this.earlier = { outcomes: { ...record.outcomes }, repeats: record.repeats }
    this.findings = new Findings(record.findings, catalog, printLine)
    this.chooser = new SeedChooser(record, (seed) => listTraits(drawTrial(target, seed, catalog)))
    this.oldSeeds = this.findings.open.flatMap((finding) =>
      finding.seeds.map((seed) => ({ finding, seed })),
    )
  }

  /** Runs one session. @throws what the hunter throws */
  async run(): Promise<void> {
    const { hunter, hasWorkers, printLine, signal } = this.options
    // Workers go on while violations wait to be minimized. Without workers, minimizing needs this machine.
    const width = () => hunter.width() + (hasWorkers ? Math.min(this.waiting, MOST_WAITING) : 0)
    let saves = 0
    this.save(true)
    const timer = setInterval(() => {
      this.save(true)
      if (++saves % SAVES_A_LINE === 0) printLine(this.describeSession())
    }, SAVE_MS)
    try {
      await keepBusy(width, () =>
        this.startNext()?.catch((error: unknown) => {
          if (!signal.aborted && !(error instanceof WithdrawnRun)) throw error
        }),
      )
    } finally {
      clearInterval(timer)
      this.save(false)
    }
  }

  /** The counts of this session, in one line. */
  describeSession(): string {
    return describeProgress(this.options.record, this.earlier)
  }

  private get leftMs(): number {
    return this.options.budgetMs - (monotonicMs() - this.begunMs)
  }

  private startNext(): Promise<void> | undefined {
    if (this.leftMs <= 0 || this.options.signal.aborted) return undefined
    const old = this.oldSeeds.shift()
    if (old)
      return this.findings.awaitRuns(old.finding, () => this.playAgain(old.finding, old.seed))
    const hasSeedsLeft = this.newSeeds < this.options.mostRuns
    // Repetitions get at most every second run.
    const isRepeat = this.turns++ % 2 === 0 || !hasSeedsLeft
    const finding = isRepeat ? this.findings.chooseRepeat(this.impossible) : undefined
    if (finding) return this.repeat(finding)
    if (hasSeedsLeft) return this.playNewSeed()
    // A run in progress may still lead to a finding, which then needs its repetitions.
    return this.trying.size > 0 ? new Promise((resolve) => setTimeout(resolve, 20)) : undefined
  }

  private async playNewSeed(): Promise<void> {
    const { hunter, record, target, catalog } = this.options
    this.newSeeds++
    const { seed, traits } = this.chooser.choose()
    const says = `seed ${seed}: ${describeRun(drawTrial(target, seed, catalog))}`
    const { summary, newSituations, violation } = await this.show(says, () => hunter.playSeed(seed))
    record.outcomes[summary.outcome]++
    if (summary.outcome === 'failed') this.failure ??= `seed ${seed} failed: ${summary.says}`
    const finding = violation && (await this.classify(violation))
    if (finding) this.findings.count(finding, seed)
    this.chooser.learn(traits, newSituations, finding?.count ?? 0)
  }

  private async playAgain(finding: CampaignFinding, seed: number): Promise<void> {
    const { hunter, record } = this.options
    if (this.findings.isSeen(finding)) return
    await this.show(`${finding.id}: seed ${seed} again`, async () => {
      const { violation } = await hunter.playSeed(seed)
      record.repeats++
      const cause = violation && (await this.classify(violation))
      if (cause) this.findings.confirm(cause, `seed ${seed} shows it again`)
      if (cause?.count === 0) this.findings.count(cause, seed)
    })
  }

  private async repeat(finding: CampaignFinding): Promise<void> {
    const { hunter, record } = this.options
    const run = this.planRepeat(finding)
    if (run === undefined) return
    await this.findings.repeat(finding, () =>
      this.show(`${finding.id}: ${describeRun(run)}`, async () => {
        const { anomaly, checker } = finding.plan.violates
        const played = await hunter.replay(run, anomaly, checker)
        record.repeats++
        if (typeof played === 'string') return played === 'valid' ? false : undefined
        if (played.proof.anomaly.type === anomaly) return true
        const cause = await this.classify(played)
        this.findings.confirm(cause, `the minimized run of ${finding.id} shows it`)
        // Another violation may have hidden this one.
        return cause === finding || undefined
      }),
    )
  }

  private planRepeat(finding: CampaignFinding): RunRecord | undefined {
    const { record, target, catalog, warn } = this.options
    try {
      return planRepeat(finding, record.nextSeed++, target, catalog)
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      this.impossible.add(finding)
      finding.says = `cannot be repeated any more: ${error.message}`
      warn(`${finding.id} ${finding.says}`)
      return undefined
    }
  }

  /** Finds the finding of a violation. Minimizes it if none is known; meanwhile the next violation waits, for it may be the same. */
  private async classify(violation: Violation): Promise<CampaignFinding> {
    const { hunter, record, target, shrinkMs } = this.options
    const minimize = async (): Promise<CampaignFinding> => {
      const hunted = { trials: { length: countRuns(record) }, tookMs: record.tookMs + 1 }
      const limitMs = Math.max(1, Math.min(shrinkMs, this.leftMs))
      const kept = await this.show(`minimizing seed ${violation.run.seed}`, () =>
        hunter.minimize(hunted, violation, limitMs),
      )
      return this.findings.add(kept, Object.keys(target.options))
    }
    const find = () => this.findings.findCause(violation)
    this.waiting++
    try {
      return find() ?? (await this.inTurn(async () => find() ?? minimize()))
    } finally {
      this.waiting--
    }
  }

  private show<T>(says: string, work: () => Promise<T>): Promise<T> {
    const entry = { says }
    this.trying.add(entry)
    return work().finally(() => this.trying.delete(entry))
  }

  /** A full disk does not end the campaign: a later attempt saves everything. */
  private save(isRunning: boolean): void {
    const { record, folder, listWorkers, warn } = this.options
    Object.assign(record, {
      isRunning,
      updatedAt: wallTime().toISOString(),
      tookMs: Math.round(this.earlierMs + monotonicMs() - this.begunMs),
      trying: [...this.trying].map(({ says }) => says),
      workers: isRunning ? listWorkers() : [],
    })
    addPoint(record)
    record.runsAnHour = measureRate(record, this.earlierMs)
    const [failure] = failuresOf(() => writeWhole(folder, CAMPAIGN_FILE, JSON.stringify(record)))
    if (failure !== undefined && failure !== this.saveFailure) warn(failure)
    this.saveFailure = failure
  }
}
