/** Starts, continues and describes the record of a campaign. */
import { type CampaignRecord, readCampaign } from '../../../results/campaign.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { pluralize } from '../../../results/report/text.ts'
import { parameterNames, toOptionName } from '../../../results/run-parameters.ts'
import { wallTime } from '../../base/clock.ts'
import { UsageError } from '../../base/errors.ts'
import type { RunInputs } from '../../executor/queue/inputs.ts'
import { parseActiveFaults, parseMessageKind } from '../../judge/situations.ts'
import { formatFaults } from '../../run/request.ts'
import type { Hunt } from '../hunt/draw.ts'
import { describeOutcomes } from '../loop/search.ts'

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

/**
 * Reads the record of an earlier session, or makes a new one.
 * @param warn is called with what has changed since that session
 * @throws UsageError if that session still runs, or tested another system
 */
export const openCampaignRecord = (
  folder: string,
  name: string,
  configuration: CampaignRecord['configuration'],
  warn: (line: string) => void,
): CampaignRecord => {
  const earlier = readCampaign(folder)
  if (earlier === undefined)
    return {
      version: 1,
      name,
      configuration,
      updatedAt: '',
      isRunning: true,
      tookMs: 0,
      nextSeed: 1,
      outcomes: { valid: 0, violation: 0, unknown: 0, error: 0 },
      repeats: 0,
      runsAnHour: 0,
      situations: [],
      timeline: [],
      trying: [],
      workers: [],
      findings: [],
    }
  const before = earlier.configuration
  const advice = 'choose another name with --campaign'
  if (isCampaignRunning(earlier))
    throw new UsageError(`campaign ${name} was running within the last ${SILENCE_MS / 1000} s: wait, or ${advice}`)
  // Refuse a different system or backend: a reproduction rate measured in the simulation does not apply to containers.
  for (const key of ['system', 'backend']) {
    if (before[key] === configuration[key]) continue
    const or = key === 'backend' ? `, or continue it with --backend ${before[key]}` : ''
    throw new UsageError(`campaign ${name} has the ${key} ${before[key]}, not ${configuration[key]}: ${advice}${or}`)
  }
  const changes = Object.keys({ ...before, ...configuration })
    .filter((key) => before[key] !== configuration[key])
    .map((key) => `${key} ${before[key] ?? 'not set'} -> ${configuration[key] ?? 'not set'}`)
  if (changes.length > 0)
    warn(
      `the configuration of campaign ${name} has changed (${changes.join(', ')}); it continues, and tests its open findings again`,
    )
  const { queue: _, ...rest } = earlier
  return { ...rest, configuration }
}

/** Counts the runs with new seeds; repetitions are not included. */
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

/**
 * Measures the throughput in new seeds per hour, over the last `RATE_S` seconds.
 * @param sinceMs when this session began on the campaign's timeline
 */
export const measureRunsPerHour = ({ timeline }: CampaignRecord, sinceMs: number): number => {
  const now = timeline.at(-1)!
  const fromS = Math.max(sinceMs / 1000, now.s - RATE_S)
  const then = timeline.findLast(({ s }) => s <= fromS) ?? { s: 0, runs: 0 }
  return now.s > then.s ? Math.round((3600 * (now.runs - then.runs)) / (now.s - then.s)) : 0
}

/** Formats a campaign's progress in one line. @param before the counts when the session began */
export const describeProgress = (
  record: CampaignRecord,
  before: Pick<CampaignRecord, 'outcomes' | 'repeats'>,
): string => {
  const { outcomes, runsAnHour, situations, findings, repeats } = record
  const since = (name: keyof typeof outcomes): number => outcomes[name] - before.outcomes[name]
  const counts = {
    valid: since('valid'),
    violation: since('violation'),
    unknown: since('unknown'),
    error: since('error'),
  }
  const open = findings.filter(({ state }) => state === 'open').length
  return (
    `${pluralize(countRuns(record) - countRuns(before), 'new run')} (${runsAnHour} an hour): ${describeOutcomes(counts)}; ` +
    `${pluralize(repeats - before.repeats, 'repetition')}; ${situations.length} situations; ` +
    `findings: ${open} open, ${findings.length - open} closed`
  )
}
