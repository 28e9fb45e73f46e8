/** Writes the page of a hunt: at its start, for each violation and finding, now and then, and at its end. */

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { HEARTBEAT_MS } from '../../results/contracts/heartbeat.ts'
import { type HuntPage, locatePages, type MapCell } from '../../results/contracts/hunt-page.ts'
import type { ReasonCode } from '../../results/contracts/outcome.ts'
import type { FoundAnomaly } from '../../results/contracts/run.ts'
import { storedVersions } from '../../results/contracts/versions.ts'
import { formatReplayCommand } from '../../results/replay-command.ts'
import { renderHuntPage } from '../../results/report/render/hunt.ts'
import { pluralize } from '../../results/report/text.ts'
import { claimFolder, files, withFileError, writeAtomically } from '../../results/store.ts'
import { monotonicMs, wallTime } from '../base/clock.ts'
import { identifyOwnController } from '../base/controller.ts'
import { messageOf } from '../base/errors.ts'
import { createSerialQueue } from '../base/promises.ts'
import { maskSecrets } from '../base/secrets.ts'
import { type Campaign, type CampaignFinding, summarizeFinding } from '../search/campaign/campaign.ts'
import { type Coverage, describeCounts, describeCoverage, describeHuntSaturation } from '../search/loop/coverage.ts'
import { formatHeadline } from '../search/loop/headline.ts'
import type { HuntResult } from '../search/loop/hunt.ts'
import { describeLevel, listLevels } from '../search/loop/levels.ts'
import { buildMap, FULL_RUNS } from '../search/loop/map.ts'
import type { RunChooser } from '../search/loop/search.ts'
import { countSuspicions, describeSuspicion } from '../search/loop/suspicions.ts'
import type { MinimizedFinding } from '../search/minimize/minimize.ts'
import type { Violation } from '../search/minimize/violation.ts'
import type { Attempt, MapCase } from '../search/sweep/agenda.ts'
import type { SingleHuntRequest } from './hunt-request.ts'
import type { OpenedHunt } from './open-hunt.ts'
import { UnminimizedViolations } from './unminimized.ts'

export interface HuntPageOptions extends Pick<OpenedHunt, 'hunt' | 'catalog' | 'store'> {
  readonly queue: OpenedHunt['queue']
  readonly command: string
  readonly coverage: Coverage
  readonly chooser: RunChooser
  readonly campaign: Campaign | undefined
  readonly onPage: SingleHuntRequest['onPage']
  readonly warn: (line: string) => void
}

type HuntEnd = Pick<HuntResult, 'summary' | 'violation'> & { readonly minimized: MinimizedFinding | undefined }
type Findings = readonly (readonly [CampaignFinding, MinimizedFinding])[]

/** The content of the page is renewed this often, ms. For a large hunt, that takes at most this share of the time. */
const REFRESH = { usualMs: 10_000, longestMs: 60_000, maxShare: 0.002 } as const

const SHOWN_ELSEWHERE: readonly ReasonCode[] = ['interrupted', 'unconfirmed-violation']

/** A hunt may have a violation in every run. Writing the page for them takes at most this share of the time. */
const MAX_SHARE_OF_VIOLATIONS = 0.02

export class HuntPageWriter {
  private readonly id: string
  private readonly folder: string
  private readonly unminimized: UnminimizedViolations
  private readonly inTurn = createSerialQueue()
  private readonly timer = setInterval(() => void this.inTurn(() => this.write()), HEARTBEAT_MS).unref()
  private content: HuntPage | undefined
  private refreshAtMs = 0
  /** From this time on, a violation is written at once. */
  private restedAtMs = 0
  private isStopped = false
  private hasWarned = false

  constructor(private readonly options: HuntPageOptions) {
    const time = wallTime()
      .toISOString()
      .replaceAll(/[-:.Z]/g, '')
    this.id = `${time}-${options.hunt.system.replaceAll(/\W+/g, '-').slice(0, 40)}-${randomBytes(2).toString('hex')}`
    this.folder = resolve(locatePages(options.store))
    this.unminimized = new UnminimizedViolations(this.folder, this.id, options.catalog)
  }

  /** Lists a violation on the page until a finding explains it. */
  addViolation(violation: Violation): void {
    const isFirst = this.unminimized.isEmpty && !this.options.campaign?.findings.size
    this.unminimized.add(violation)
    this.refreshAtMs = Math.min(this.refreshAtMs, isFirst ? 0 : this.restedAtMs)
    if (monotonicMs() >= this.refreshAtMs) void this.inTurn(() => this.write())
  }

  /** Writes the present state at once. A failure is only a warning. */
  async refresh(): Promise<void> {
    await this.inTurn(() => {
      this.refreshAtMs = 0
      return this.write()
    })
  }

  /** Writes the final page, and returns its path. A failure is only a warning. */
  finish(end: HuntEnd): Promise<string | undefined> {
    this[Symbol.dispose]()
    return this.inTurn(() => this.write(end))
  }

  [Symbol.dispose](): void {
    this.isStopped = true
    clearInterval(this.timer)
  }

  private isSettled(anomaly: FoundAnomaly, end: HuntEnd | undefined): boolean {
    const { campaign } = this.options
    if (campaign) return campaign.isSettled(anomaly)
    return end?.minimized !== undefined && end.violation!.result.verdict.anomalies.includes(anomaly)
  }

  private describe(end: HuntEnd | undefined): HuntPage {
    const begun = monotonicMs()
    this.unminimized.updateSuspicions(this.options.coverage.suspicions)
    const unminimized = this.unminimized.update((anomaly) => this.isSettled(anomaly, end))
    const described = { ...describeHunt(this.options, end), ...(unminimized.total > 0 && { unminimized }) }
    const mask = (_: string, value: unknown) => (typeof value === 'string' ? maskSecrets(value) : value)
    const content: HuntPage = JSON.parse(JSON.stringify(described, mask))
    const { usualMs, longestMs, maxShare } = REFRESH
    const tookMs = monotonicMs() - begun
    this.refreshAtMs = begun + Math.min(longestMs, Math.max(usualMs, tookMs / maxShare))
    this.restedAtMs = begun + tookMs / MAX_SHARE_OF_VIOLATIONS
    return content
  }

  /** Between two refreshes, only the sign of life is new. */
  private async write(end?: HuntEnd): Promise<string | undefined> {
    if (this.isStopped && !end) return undefined
    const { campaign, onPage, warn } = this.options
    const { folder } = this
    const page = join(folder, `${this.id}.html`)
    try {
      withFileError(folder, 'cannot be made', () => claimFolder(folder))
      const isDue = end !== undefined || monotonicMs() >= this.refreshAtMs
      if (isDue) this.content = this.describe(end)
      const signOfLife = end ? {} : { controller: identifyOwnController(), aliveAt: wallTime().toISOString() }
      const record = { ...this.content!, ...signOfLife }
      const { html } = await renderHuntPage(record)
      writeAtomically(folder, `${this.id}.json`, JSON.stringify(record))
      writeAtomically(folder, `${this.id}.html`, html)
      this.unminimized.removeObsoletePlans()
      const found = [...(campaign?.findings.values() ?? [])]
      const [suspicion] = this.options.coverage.suspicions
      if (isDue && !this.isStopped) onPage?.({ page, found, unminimized: this.unminimized.first, suspicion })
      return page
    } catch (error) {
      if (!this.hasWarned) warn(`could not write the page of this hunt: ${messageOf(error)}`)
      this.hasWarned = true
      return undefined
    }
  }
}

const describeHunt = (options: HuntPageOptions, end: HuntEnd | undefined): HuntPage => {
  const { hunt, command, coverage, chooser, campaign, queue } = options
  if (end === undefined) coverage.search = chooser.summarize()
  const only: Findings = end?.minimized
    ? [[{ id: 'F1', count: 1, ...summarizeFinding(end.minimized) }, end.minimized]]
    : []
  const findings = campaign ? [...campaign.findings] : only
  const findLinks = ({ verdict, folder }: Attempt): MapCell['links'] => {
    const isMinimized = verdict === end?.violation?.result.verdict
    const causes = campaign ? campaign.listCauses(verdict!) : isMinimized ? only.map(([finding]) => finding) : []
    if (causes.length > 0) return causes.map(({ id, run }) => ({ text: id, run }))
    return folder && existsSync(join(folder, files.report)) ? [{ text: 'run', run: basename(folder) }] : []
  }
  const hasRuns = coverage.runs.length > 0
  return {
    version: storedVersions.huntPage,
    system: hunt.system,
    command,
    updatedAt: wallTime().toISOString(),
    outcome: end?.summary.outcome ?? 'running',
    headline: chooseHeadline(coverage, findings, end),
    totals: describeCounts(coverage),
    remarks: [
      ...[...coverage.suspicions].flatMap((one) => [describeSuspicion(one), ...(one.replay ? [one.replay] : [])]),
      ...(end?.summary.reasons.flatMap(({ code, message }) => (SHOWN_ELSEWHERE.includes(code) ? [] : message)) ?? []),
      ...(end?.summary.expected === undefined ? [] : [end.summary.expected]),
      ...(hasRuns && end?.summary.outcome === 'valid' ? [describeHuntSaturation(coverage)] : []),
    ],
    levels: listLevels(coverage.search).map((level) => ({
      text: describeLevel(level),
      done: level.done,
      total: level.done + level.waiting + level.undecided,
    })),
    findings: findings.map(([{ plan, ...finding }, { folder, savedTo }]) => ({
      ...finding,
      // A new finding gets its page before its run is counted.
      count: Math.max(1, finding.count),
      summary: plan.violates.summary,
      replay: formatReplayCommand(savedTo ?? folder),
    })),
    tables: buildMap([...(chooser.listCases?.() ?? []), ...listFullRunCases(options)], findLinks),
    rules: [...coverage.rules],
    excuses: end?.summary.excuses ?? [],
    coverage: hasRuns || coverage.earlierRuns > 0 ? [...describeCoverage(coverage)] : [],
    workers: (end ? undefined : queue)?.listWorkers().map(({ name, schism, runs, running, trouble }) => ({
      name,
      schism,
      runs,
      now: trouble ? `takes no runs: ${trouble}` : running.join('; ') || 'idle',
    })),
  }
}

const chooseHeadline = (coverage: Coverage, findings: Findings, end: HuntEnd | undefined): string => {
  const { search, knownRuns, runs } = coverage
  if (findings.length > 1) return `violations with ${pluralize(findings.length, 'cause')}`
  const found = findings[0]?.[1].report.says ?? runs.find(({ outcome }) => outcome === 'violation')?.says
  if (found !== undefined) return found
  const [suspected] = countSuspicions(coverage.suspicions)
  if (suspected !== undefined) return formatHeadline(suspected, search)
  const outcome = end?.summary.outcome ?? 'valid'
  if (outcome !== 'valid')
    return formatHeadline(outcome === 'interrupted' ? 'interrupted before a verdict' : 'no verdict', search)
  return formatHeadline(`no ${knownRuns > 0 ? 'new ' : ''}violation${end ? '' : ' so far'}`, search)
}

/** A fault that the user has named is untried in each workload in which it never took effect. */
const listFullRunCases = ({ coverage: { fullRuns }, hunt }: HuntPageOptions): readonly MapCase[] => {
  const unit = FULL_RUNS
  const tried = fullRuns.flatMap(({ workload: column, faults, attempt }) =>
    (faults.length > 0 ? faults : ['no fault']).map((row) => ({ unit, row, column, mark: attempt.mark, attempt })),
  )
  const untried = [...new Set(fullRuns.map(({ workload }) => workload))].flatMap((column) =>
    (hunt.faults ?? [])
      .filter((row) => !tried.some((one) => one.row === row && one.column === column))
      .map((row) => ({ unit, row, column, mark: 'untried' as const })),
  )
  return [...tried, ...untried]
}
