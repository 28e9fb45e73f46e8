/**
 * The relatives of a finding have another fault of the same kind, or the hardest form of the same fault, at the same
 * place and under the whole workload. A wrong fix often handles only the failure that the finding has: a reset but no
 * timeout, the next day but no other date, or a node that notices its isolation but none that has slept through it.
 */

import { z } from 'zod'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import { MAX_SEED } from '../../../results/contracts/run-parameters.ts'
import type { PlannedEpisode } from '../../../results/contracts/schedule.ts'
import type { Catalog } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { Topology } from '../../plugin/topology.ts'
import { planRun } from '../../run/plan.ts'
import { LAST_TARGETS } from '../../run/schedule/aim.ts'
import { builtIn, faultNames } from '../../run/schedule/built-in.ts'
import { retarget } from '../../run/schedule/targets.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import { canInject, findPlannableFaults, type Hunt, possibleFaults } from '../hunt/draw.ts'
import { hasValidSchedule } from '../minimize/valid-schedule.ts'
import { choosePolicy } from '../policy/choose.ts'
import { addLoad } from './variants.ts'

/** So many plans of a fault are drawn to find its hardest ones. */
const DRAWS = 300
/** A relative's fault begins after some calls and outlasts the usual timeouts; s. */
const TIMES_S = { at: 1, for: 6 }
/** More clients than a small pool has connections, and the calls that they make in a run. */
const LOAD = { concurrency: 12, calls: 400 }
const MAX_DELAYS = 12

/** The sleeping leader: when it is paused, s; the delay that keeps messages on their way, ms; and its seeds. */
const SLEEP = { at: 4, latencyMs: 50, seeds: 3 }

const fields = z.record(z.string(), z.json())
const request = z.looseObject({ from: z.string(), to: z.string(), request: z.string() })
const names = z.union([z.string(), z.array(z.string())])
const link = request.partial({ request: true })
const repeated = link.extend({ times: z.int() })
const aim = z.union([z.object({ targets: z.json() }), z.object({ links: z.object({ of: z.json() }) })])

export const dependsOnTimeOfDay = ({ startDate }: RunRecord): boolean => startDate?.includes('T') === true

/**
 * Every system must survive all faults of one kind alike. To its peers, a paused node is a link that accepts
 * connections and never answers. A kill has no relatives, because a system may survive it and no power failure.
 */
const findKind = ({ acts, needs, harm, effects }: Fault): string | undefined => {
  if (effects?.freezes) return 'links'
  if (needs.includes('requests')) return needs.includes('processes') || harm ? undefined : 'links'
  return acts === 'links' || acts === 'clock' ? acts : undefined
}

const findVictim = (plan: Json): Json => {
  const aimed = aim.safeParse(plan).data
  if (aimed) return 'targets' in aimed ? aimed.targets : aimed.links.of
  return link.safeParse(plan).data?.to ?? 'all'
}

/** Keeps the first plan, or else those with the largest value of each number, and with its most negative one. */
const keepHardest = (plans: readonly Json[]): readonly Json[] => {
  const hardest = new Map<string, { readonly size: number; readonly plan: Json }>()
  for (const plan of plans)
    for (const [name, value] of Object.entries(fields.safeParse(plan).data ?? {})) {
      if (typeof value !== 'number') continue
      const key = `${name} ${Math.sign(value)}`
      if (Math.abs(value) > (hardest.get(key)?.size ?? 0)) hardest.set(key, { size: Math.abs(value), plan })
    }
  return hardest.size > 0 ? [...new Set(hardest.values().map(({ plan }) => plan))] : plans.slice(0, 1)
}

/** The plans with which a fault acts where `own` does. */
const listPlans = (fault: Fault, own: Json, topology: Topology, seed: number): readonly Json[] => {
  const [victim, ends, chance] = [findVictim(own), link.safeParse(own).data, random(seed).fork('relatives')]
  const place = ends
    ? { from: ends.from, to: ends.to, isOneWay: false }
    : { name: 'all', targets: names.safeParse(victim).data ?? 'all' }
  const placed = fault.planAt?.(place, topology) ?? {}
  const drawn = Array.from({ length: DRAWS }, (_, nth) => fault.plan(topology, chance, nth))
  const plans = [
    placed,
    ...drawn.map((plan) => (ends && fault.planAt ? { ...fields.parse(plan), ...placed } : retarget(plan, victim))),
  ]
  return keepHardest(plans.filter((plan) => fault.schema.safeParse(plan).success))
}

/**
 * The search of the calls gives each request each single fault, so only a repeated one has relatives at requests. They
 * hit any request of its link. A delay cannot repeat itself, and gets one episode for each time.
 */
const repeatAtRequests = (name: string, fault: Fault, own: Json, at: number): readonly PlannedEpisode[] => {
  const { from, to, times } = repeated.safeParse(own).data ?? {}
  if (!from || !to || !times) return []
  if (!fault.onlyDelays) return [{ at, for: TIMES_S.for, fault: name, plan: { from, to, times } }]
  return Array.from({ length: Math.min(times, MAX_DELAYS) }, (_, nth) => ({
    at: at + nth * (TIMES_S.for + 1),
    for: TIMES_S.for,
    fault: name,
    plan: { from, to },
  }))
}

/** @param hunt has the faults that the system must survive */
export const listRelatives = (run: RunRecord, hunt: Hunt, catalog: Catalog): readonly RunRecord[] => {
  const system = catalog.systems.get(run.system)!
  const topology = buildTopology(system, run.nodes, run.systemVersion)
  const { episodes } = run.schedule
  const named = hunt.faults ?? [...catalog.faults.keys()]
  const allowed = possibleFaults({ ...hunt, faults: named }, system, catalog).filter((name) => named.includes(name))
  const faults = findPlannableFaults(allowed, topology, catalog)
  const replace = (
    kind: string | undefined,
    own: Pick<PlannedEpisode, 'at' | 'plan'>,
    kept: readonly PlannedEpisode[],
  ): readonly RunRecord[] =>
    [...faults]
      .filter(([name, fault]) => kind && findKind(fault) === kind && kept.every((one) => one.fault !== name))
      .flatMap(([name, fault]): readonly (readonly PlannedEpisode[])[] => {
        const at = Math.max(TIMES_S.at, own.at ?? 0)
        if (fault.needs.includes('requests')) return [repeatAtRequests(name, fault, own.plan, at)]
        return listPlans(fault, own.plan, topology, run.seed).map((plan) => [
          { at, for: TIMES_S.for, fault: name, plan },
        ])
      })
      .filter(([first]) => first && canInject(first, hunt.abilities ?? [], faults))
      .map((added) => withEpisodes(run, [...kept, ...added]))
  // An episode that waits for another one would lose it, so only those with a time are kept.
  const timed = episodes.filter(({ when, until }) => !when && !until)
  const ofFaults = [...Map.groupBy(episodes, ({ fault }) => fault)].flatMap(([name, [first]]) =>
    replace(
      findKind(catalog.faults.get(name)!),
      first!,
      timed.filter(({ fault }) => fault !== name),
    ),
  )
  const ofDate = dependsOnTimeOfDay(run) ? replace('clock', { plan: null }, timed) : []
  const mayFailOver =
    episodes.length > 0 &&
    choosePolicy(hunt, catalog).seeksFailovers &&
    faults.has(faultNames.pause) &&
    faults.has(faultNames.partition)
  const ofReplicas = mayFailOver ? listSleepingLeaders(run, faults.has(faultNames.slowLinks), catalog) : []
  return [...ofReplicas, ...ofFaults, ...ofDate]
    .filter((one) => hasValidSchedule(one, catalog))
    .map((one) => planRun(one, catalog))
}

/**
 * The hardest failover: the leader is paused and replaced, and wakes up behind broken links with old messages in its
 * queues. Without a leader, the first node takes its part.
 */
const listSleepingLeaders = (run: RunRecord, maySlow: boolean, catalog: Catalog): readonly RunRecord[] => {
  const { at, latencyMs: ms, seeds } = SLEEP
  const lengthS = Math.max(TIMES_S.for, ...run.schedule.episodes.filter((one) => one.at !== 0).map((one) => one.for))
  const slow = { at: 0, for: at + lengthS + 1, ...builtIn.slowLinks({ links: { of: 'all' }, ms, jitterMs: ms / 2 }) }
  const [planned] = ['leader', [run.members[0]!.name]]
    .map((targets) =>
      withEpisodes({ ...run, timeLimitS: at + lengthS - 2 }, [
        { at, for: lengthS, ...builtIn.pause(targets) },
        { when: { on: 'installed', episode: 0, plus: 0.2 }, for: lengthS + 1, ...builtIn.isolate(LAST_TARGETS) },
        ...(maySlow ? [slow] : []),
      ]),
    )
    .filter((one) => hasValidSchedule(one, catalog))
  if (planned === undefined) return []
  return Array.from({ length: seeds }, (_, nth) => ({ ...planned, seed: (run.seed + nth) % (MAX_SEED + 1) }))
}

const withEpisodes = (run: RunRecord, episodes: readonly PlannedEpisode[]): RunRecord => {
  const { quiet: _, maxSystemCalls: __, ...schedule } = run.schedule
  const loaded = addLoad({
    ...run,
    concurrency: Math.max(run.concurrency, LOAD.concurrency),
    timeLimitS: Math.ceil(Math.max(run.timeLimitS, ...episodes.map(({ at = 0 }) => at + 2))),
    faults: [...new Set(episodes.map(({ fault }) => fault))],
    schedule: { ...schedule, episodes: [...episodes] },
  })
  return { ...loaded, rate: Math.ceil(LOAD.calls / loaded.timeLimitS) }
}

/** Whether one of the run's faults waits for a request, and has not acted. */
export const mayMissRequest = ({ schedule }: RunRecord, effective: readonly number[]): boolean =>
  schedule.episodes.some(({ plan }, nth) => !effective.includes(nth) && request.safeParse(plan).success)

/**
 * A fix may rename the request of a fault. Any request of its link may then be the new one, so each gets a plan.
 * @param recording of the run's calls on the present code, without faults
 */
export const aimAnew = (run: RunRecord, recording: Recording, catalog: Catalog): readonly RunRecord[] => {
  const topology = buildTopology(catalog.systems.get(run.system)!, run.nodes, run.systemVersion)
  const { episodes } = run.schedule
  for (const { fault, plan, at = 0 } of episodes) {
    const own = request.safeParse(plan).data
    if (own === undefined) continue
    const seen = { ...recording, topology, fromS: at, untilS: recording.finalCallS ?? run.timeLimitS, isNamed: true }
    const kinds = (catalog.faults.get(fault)!.listPoints?.(seen) ?? [])
      .flatMap((point) => request.safeParse(point.plan).data ?? [])
      .flatMap(({ from, to, request }) => (from === own.from && to === own.to ? request : []))
    if (kinds.length === 0 || kinds.some((words) => words.startsWith(own.request))) continue
    const rename = (episode: PlannedEpisode, words: string): PlannedEpisode =>
      request.safeParse(episode.plan).data?.request === own.request
        ? { ...episode, plan: { ...fields.parse(episode.plan), request: words } }
        : episode
    return [...new Set(kinds)].map((words) => ({
      ...run,
      schedule: { ...run.schedule, episodes: episodes.map((one) => rename(one, words)) },
    }))
  }
  return [run]
}
