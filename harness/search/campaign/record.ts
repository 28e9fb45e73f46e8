/** Creates and updates the record of a campaign. */
import type { CampaignRecord } from '../../../results/campaign.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { parameterNames, toOptionName } from '../../../results/run-parameters.ts'
import { wallTime } from '../../base/clock.ts'
import type { RunInputs } from '../../executor/queue/inputs.ts'
import { parseActiveFaults, parseMessageKind } from '../../judge/situations.ts'
import { formatFaults } from '../../run/request.ts'
import type { Hunt } from '../hunt/draw.ts'

/** A running campaign saves its record every second, so a record older than this means that it was killed; ms. */
const SILENCE_MS = 10_000

export const isCampaignRunning = ({ isRunning, updatedAt }: CampaignRecord): boolean =>
  isRunning && wallTime().getTime() - Date.parse(updatedAt) < SILENCE_MS

/** Lists all settings that determine a campaign's runs, keyed by the names that users see. */
export const describeConfiguration = (
  hunt: Hunt,
  { schism, files, commit }: RunInputs,
): CampaignRecord['configuration'] => {
  const parameters = parameterNames.flatMap((name) => {
    const value = name === 'seed' ? undefined : (name === 'faults' && hunt.faults && formatFaults(hunt)) || hunt[name]
    return value === undefined ? [] : [[toOptionName(name), String(value)]]
  })
  const short = Object.entries({ ...files, ...omitUndefined({ commit }) }).map(([name, digest]) => [
    name,
    digest.slice(0, 10),
  ])
  return {
    system: hunt.system,
    schism,
    ...hunt.options,
    ...Object.fromEntries([...short, ...parameters]),
  }
}

export const createCampaignRecord = (name: string, configuration: CampaignRecord['configuration']): CampaignRecord => ({
  version: 1,
  name,
  configuration,
  updatedAt: '',
  isRunning: true,
  tookMs: 0,
  outcomes: { valid: 0, violation: 0, unknown: 0, error: 0 },
  runsAnHour: 0,
  situations: [],
  timeline: [],
  trying: [],
  workers: [],
  findings: [],
})

export const countRuns = ({ outcomes }: Pick<CampaignRecord, 'outcomes'>): number =>
  Object.values(outcomes).reduce((sum, count) => sum + count, 0)

/**
 * Adds the situations of a run. Each fault counts separately, because nearly every run has a new combination of faults.
 */
export const addSituations = (record: CampaignRecord, situations: readonly string[]): void => {
  const added = situations.flatMap((situation) => {
    const faults = parseActiveFaults(situation)
    const kind = parseMessageKind(situation)
    return (faults.length === 0 ? ['no fault'] : faults).map((fault) => `${fault}: ${kind}`)
  })
  record.situations = [...new Set([...record.situations, ...added])]
}

const MAX_POINTS = 400

/**
 * Updates the timeline. The last point is always the current state; older points are thinned out to at most
 * `MAX_POINTS`.
 */
export const addTimelinePoint = (record: CampaignRecord): void => {
  const { timeline, tookMs, situations, findings } = record
  const s = tookMs / 1000
  const [before, last] = timeline.slice(-2)
  if (last !== undefined && last.s - before!.s < s / MAX_POINTS) timeline.pop()
  timeline.push({
    s,
    runs: countRuns(record),
    situations: situations.length,
    findings: findings.length,
  })
  if (timeline.length > MAX_POINTS)
    record.timeline = timeline.filter((_, nth) => nth % 2 === 0 || nth === timeline.length - 1)
}

const RATE_S = 600

/** Measures the throughput over the last `RATE_S` seconds. */
export const measureRunsPerHour = ({ timeline }: CampaignRecord): number => {
  const now = timeline.at(-1)!
  const then = timeline.findLast(({ s }) => s <= now.s - RATE_S) ?? { s: 0, runs: 0 }
  return now.s > then.s ? Math.round((3600 * (now.runs - then.runs)) / (now.s - then.s)) : 0
}
