/**
 * Turns a cut link or a killed service into a fault at one request. Such a finding names the request that matters, and
 * a search can later prove its fix (`../guard/check.ts`).
 */
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { Recording } from '../../plugin/recording.ts'
import { faultNames, readRequestPlan } from '../../run/schedule/built-in.ts'
import { expandNames } from '../../run/schedule/targets.ts'
import { buildRunTopology } from '../../run/schedule/topology.ts'
import { type NamedFaultPoint, toEpisode } from '../sweep/script.ts'
import { withEpisodes } from './reductions.ts'
import { TARGET_SIZE } from './size.ts'
import type { Violation } from './violation.ts'

/** Only the likeliest places are tried, because the bug may well need the whole outage. */
const MAX_PLACES = 8

export interface Aiming {
  readonly catalog: Catalog
  /** Whether the hunt may place this fault. */
  readonly mayPlace: (fault: string) => boolean
  readonly record: (run: RunRecord) => Promise<Recording | undefined>
}

const nameLink = ({ plan }: Pick<PlannedEpisode, 'plan'>): string | undefined => {
  const { from, to } = readRequestPlan(plan)
  return from && to && [from, to].sort().join('\n')
}

/** Returns the variants in which the only fault acts at one request, the likeliest first. Undefined for a large run. */
export const listAimedRuns = async (
  { run, executed }: Violation,
  { catalog, mayPlace, record }: Aiming,
): Promise<readonly RunRecord[] | undefined> => {
  const { episodes, calls } = run.schedule
  const [episode] = episodes
  if (episode === undefined || episodes.length > 1 || !calls || calls.length > TARGET_SIZE.operations) return undefined
  const isKill = episode.fault === faultNames.kill
  if (!isKill && (episode.fault !== faultNames.partition || !nameLink(episode))) return []
  const faults = [...catalog.faults].filter(
    ([name, { needs }]) => needs.includes('requests') && needs.includes('processes') === isKill && mayPlace(name),
  )
  const recording = faults.length > 0 && (await record(withEpisodes(run, [])))
  if (!recording) return []
  const topology = buildRunTopology(catalog.systems.get(run.system)!, run)
  const killed = executed.executed.flatMap((one) => ('skipped' in one ? [] : one.targets))
  const isPartOfFault = (point: NamedFaultPoint): boolean => {
    const { from = '', times } = readRequestPlan(point.plan)
    if (!isKill) return times === undefined && nameLink(point) === nameLink(episode)
    return expandNames([from], topology.members).some((node) => killed.includes(node))
  }
  const seen = { ...recording, topology, fromS: 0, untilS: recording.endS ?? run.timeLimitS }
  return faults
    .flatMap(([fault, { listPoints }]) => listPoints?.(seen).map((point) => ({ ...point, fault })) ?? [])
    .filter(isPartOfFault)
    .sort((a, b) => a.rank - b.rank)
    .slice(0, MAX_PLACES)
    .map((point) => withEpisodes(run, [toEpisode(point)]))
}
