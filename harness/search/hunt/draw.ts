/**
 * A hunt is a run specification with some fields left open. This file draws them from a seed: nodes, clients, rate,
 * workload, options and faults. The same hunt and seed always give the same run.
 */

import * as fc from 'fast-check'
import { xorshift128plus } from 'pure-rand/generator/xorshift128plus'
import { formatOption, type OptionValue } from '../../../checkers/core/options.ts'
import type { RunRecord, RunSpec, SystemSpec } from '../../../results/contracts/run.ts'
import type { PlannedEpisode, Schedule } from '../../../results/contracts/schedule.ts'
import { backends, isQuick } from '../../backends/index.ts'
import { listRequiredAbilities } from '../../backends/needs.ts'
import { compareVersions, readVersions } from '../../backends/shared/versions.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import { readDeclaredOptions } from '../../base/options.ts'
import { random } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import type { OptionTexts } from '../../plugin/options.ts'
import type { Random } from '../../plugin/random.ts'
import type { System } from '../../plugin/system.ts'
import type { Topology } from '../../plugin/topology.ts'
import { findClaim, findDefaultWorkload, supportedWorkloads } from '../../run/choose-workload.ts'
import { planRun } from '../../run/plan.ts'
import type { ParsedParameters } from '../../run/request.ts'
import { faultNames } from '../../run/schedule/built-in.ts'
import { generateCommands, generateSchedule, hasPossiblePlan } from '../../run/schedule/generate.ts'
import { isCommand } from '../../run/schedule/overlap.ts'
import { buildTopology } from '../../run/schedule/topology.ts'
import { choosePolicy } from '../policy/choose.ts'
import { pickWeighted } from './patterns.ts'
import { generateEventSchedule, generateHuntSchedule } from './schedules.ts'

/** What all runs of a hunt share. `faults` lists the faults to draw from; absent: all possible faults. */
export interface Hunt
  extends SystemSpec,
    Omit<ParsedParameters, 'seed' | 'backend'>,
    Pick<RunSpec, 'backend' | 'options'> {
  /** The length of the fault phase, s. A quiet period follows. If `quietTimeS` is set, this limit includes it. */
  readonly timeLimitS: number
  /** A file with the schedule of all runs. */
  readonly planFile?: string
  /** The abilities that the backend offers to faults; absent: those of the simulation. */
  readonly abilities?: readonly string[]
  /** The faults that the hunt must not draw. */
  readonly withoutFaults?: readonly string[]
  /** Set if faults are to aim at a leader that the system does not report (`knowledge.ts`). */
  readonly infersLeader?: true
}

/** The cluster of a hunt's run, as its faults see it. */
export const buildHuntTopology = (hunt: Hunt, system: System, nodes: number): Topology => {
  const topology = buildTopology(system, nodes, hunt.systemVersion)
  return hunt.infersLeader && nodes > 1 ? { ...topology, hasPrimaries: true } : topology
}

const MAX_FAULTS = 4

/** The weight of each kind of schedule. In `turns`, faults alternate with quiet times, as in an ordinary test. */
const SCHEDULE_KINDS = { storm: 2, strikes: 3, relays: 3, flickers: 4, turns: 1 }

/** The share of overlapping schedules that also get faults aimed at messages. */
const AIMED_SHARE = 0.5

/** Operation timeout, ms. An operation that takes longer is indeterminate. */
const OPERATION_TIMEOUT_MS = 2000

/**
 * The faults that a hunt may draw for a system. Version changes happen only on request, because they would find another
 * version's bugs. File damage is left out if the system cannot restore the files from another node. A user's system
 * keeps its data unless the user says that it survives a loss: many start a new cluster if they find an empty folder.
 */
export const possibleFaults = (
  { abilities: given, nodes, userSystem, faults: named = [], withoutFaults = [] }: Hunt,
  system: System,
  catalog: Catalog,
): readonly string[] => {
  const abilities = new Set(given ?? backends.sim.listAbilities({}))
  abilities.delete('versions')
  if (system.membership === undefined) for (const name of ['membership', 'spare']) abilities.delete(name)
  if ((nodes ?? system.sizes.default) === 1 || system.spareDisks === 0) abilities.delete('files')
  const mayLoseData = userSystem === undefined || (system.spareDisks ?? 0) > 0
  return [...catalog.faults].flatMap(([name, { needs, harm, isOnlyIfNamed, effects }]: [string, Fault]) => {
    const isSpared = effects?.powerFailure !== undefined && withoutFaults.includes(faultNames.powerFailure)
    const isUsual = !isOnlyIfNamed && (harm !== 'deletes-data' || mayLoseData)
    const isWanted = (isUsual || named.includes(name)) && !withoutFaults.includes(name) && !isSpared
    return isWanted && needs.every((need) => abilities.has(need)) ? [name] : []
  })
}

/** Looks up the faults that have a plan for this cluster. */
export const findPlannableFaults = (names: readonly string[], topology: Topology, catalog: Catalog) => {
  const all = names.map((name) => [name, requirePlugIn('fault', catalog.faults, name)] as const)
  return new Map<string, Fault>(all.filter(([, fault]) => hasPossiblePlan(fault, topology)))
}

/** Whether the user has said when or where the faults act, as for a single test. */
export const hasUserSchedule = (hunt: Hunt): boolean =>
  (hunt.planFile ?? hunt.template ?? hunt.faultIntervalS ?? hunt.shortForms) !== undefined

/** Such goals assume a run of full length, an even load, and the user's own latency. */
export const hasPerformanceGoals = (hunt: Partial<Hunt>): boolean =>
  (hunt.expectLatency ?? hunt.expectMessagesPerOp ?? hunt.expectAvailability) !== undefined

/** Plans the run of a seed. @throws UsageError if the hunt is impossible */
export const drawRun = (hunt: Hunt, seed: number, catalog: Catalog): RunRecord => {
  const { abilities, faults: names, infersLeader, withoutFaults, ...given } = hunt
  const { faults, ...configuration } = drawConfiguration(hunt, seed, catalog)
  const { nodes, workload } = configuration
  const chance = random(seed).fork('hunt')
  const options = chooseRandomOptions(hunt, workload, chance.fork('options'), catalog)
  const quietS = hunt.quietTimeS ?? quietTime(hunt, options, workload, catalog)
  const timeLimitS = hunt.quietTimeS === undefined ? hunt.timeLimitS + quietS : hunt.timeLimitS
  const schedule = hasUserSchedule(hunt)
    ? { quietTimeS: quietS, faults: names ?? (hunt.faultIntervalS ? faults : []) }
    : drawFaults({ ...hunt, timeLimitS: timeLimitS - quietS }, { nodes, faults, seed }, catalog)
  const drawn = { ...configuration, operationTimeoutMs: OPERATION_TIMEOUT_MS, ...schedule }
  return planRun({ ...drawn, ...given, seed, options, timeLimitS }, catalog)
}

/** @param faults those of this run. Overlapping schedules ignore them unless the user has named faults */
const drawFaults = (
  hunt: Hunt,
  { nodes, faults, seed }: Pick<RunRecord, 'nodes' | 'faults' | 'seed'>,
  catalog: Catalog,
): Pick<RunSpec, 'schedule' | 'lenientFaults'> => {
  if (hunt.timeLimitS <= 0) throw new UsageError(`quiet time ${hunt.quietTimeS} s: must be less than the time limit`)
  const system = requirePlugIn('system', catalog.systems, hunt.system)
  const topology = buildHuntTopology(hunt, system, nodes)
  const chance = random(seed).fork('hunt')
  const describe = (names: readonly string[]) => ({
    faults: findPlannableFaults(names, topology, catalog),
    topology,
    timeLimitS: hunt.timeLimitS,
    random: random(seed).fork('nemesis'),
  })
  if (backends[hunt.backend].runsProcesses)
    return { schedule: fitProcesses(generateSchedule(describe(faults)), topology, hunt, catalog), lenientFaults: true }
  const kinds = Object.keys(SCHEDULE_KINDS) as (keyof typeof SCHEDULE_KINDS)[]
  // Do not rename the label: existing seeds would then give different runs.
  const kind = pickWeighted(kinds, (one) => SCHEDULE_KINDS[one], chance.fork('weather'))
  if (kind === 'turns') return { schedule: generateSchedule(describe(faults)), lenientFaults: false }
  const areFaultsEven = chance.fork('weights').int(0, 1) === 1
  const [others, commands] = splitCommands(hunt.faults ? faults : possibleFaults(hunt, system, catalog), catalog)
  const request = { ...describe(others), kind, areFaultsEven }
  const aimed = chance.fork('aim').float() < AIMED_SHARE && generateEventSchedule(request)
  const { episodes } = aimed || generateHuntSchedule(request)
  // Overlapping faults may cancel each other.
  return { schedule: { episodes: [...episodes, ...generateCommands(describe(commands))] }, lenientFaults: true }
}

/** Returns the faults that take turns, and the operator's commands. */
const splitCommands = (names: readonly string[], { faults }: Catalog): readonly [string[], string[]] => {
  const commands = names.filter((name) => isCommand(faults.get(name) ?? {}))
  return [names.filter((name) => !commands.includes(name)), commands]
}

/** Drops what this host cannot inject. Outages of a lone node get shorter, because it then does nothing. */
const fitProcesses = ({ episodes }: Schedule, { members }: Topology, hunt: Hunt, { faults }: Catalog): Schedule => {
  const isOutage = ({ fault }: PlannedEpisode) => members.length === 1 && faults.get(fault)!.acts === 'node'
  const possible = episodes.filter((one) => canInject(one, hunt.abilities ?? [], faults))
  return { episodes: possible.map((one) => (isOutage(one) ? { ...one, for: one.for / 4 } : one)) }
}

export const canInject = (episode: PlannedEpisode, abilities: readonly string[], faults: ReadonlyMap<string, Fault>) =>
  listRequiredAbilities({ episodes: [episode] }, faults)[episode.fault]!.every((need) => abilities.includes(need))

/** fast-check's bias in the first run of a property: every second choice prefers small and extreme values. */
const FIRST_BIAS = 2

/** Returns the first value of `fc.sample` for this seed, which is available only as a promise. */
const drawOne = <T>(arbitrary: fc.Arbitrary<T>, seed: number): T => {
  const generator = xorshift128plus(seed | 0)
  generator.jump()
  return arbitrary.generate(new fc.Random(generator), FIRST_BIAS).value
}

const drawConfiguration = (hunt: Hunt, seed: number, catalog: Catalog) => {
  const system = requirePlugIn('system', catalog.systems, hunt.system)
  const supported = hunt.workload === undefined ? supportedWorkloads(system, catalog, hunt) : []
  const workloads =
    supported.length > 0 ? supported : [hunt.workload ?? findDefaultWorkload(hunt.system, system, catalog, hunt)]
  const [faults, commands] = splitCommands(hunt.faults ?? possibleFaults(hunt, system, catalog), catalog)
  // Only simulations vary the cluster size. Large real clusters start slowly, and a compose file fixes the size.
  const usual = isQuick(hunt.backend) ? system.sizes.allowed : [system.sizes.default]
  const sizes = hunt.nodes === undefined ? usual : [hunt.nodes]
  const configuration = fc.record({
    nodes: fc.constantFrom(...sizes.filter((size) => size > 1 || sizes.length === 1)),
    concurrency: fc.integer({ min: 3, max: 12 }),
    // High rates are rare, because such runs take ten times as long and seldom find more bugs.
    rate: fc.constantFrom(20, 20, 50, 50, 50, 100, 100, 100, 100, 300),
    // Concurrent requests to one node find different bugs than concurrent requests to different nodes.
    placement: fc.constantFrom('spread', 'spread', 'pairs', 'together'),
    workload: fc.constantFrom(...workloads),
    faults:
      faults.length === 0
        ? fc.constant<string[]>([])
        : fc.uniqueArray(fc.constantFrom(...faults), { minLength: 1, maxLength: MAX_FAULTS }),
  })
  const chosen = drawOne(configuration, seed)
  const drawn = { ...chosen, faults: [...chosen.faults, ...commands] }
  if (!choosePolicy(hunt, catalog).spreadsClients) return drawn
  return { ...drawn, placement: 'spread' as const, concurrency: Math.max(drawn.concurrency, drawn.nodes) }
}

/** Whether every node starts with this version or a later one. The version in a user's image is unknown. */
const isVersionAtLeast = (hunt: Hunt, system: System, oldest: string | undefined): boolean => {
  if (oldest === undefined) return true
  const members = system.members(hunt.nodes ?? system.sizes.default)
  const versionOf = readVersions(system, members, hunt.systemVersion)
  return hunt.image === undefined && members.every(({ name }) => compareVersions(versionOf(name), oldest) >= 0)
}

/** The user's options, and random values for the others that a hunt varies. */
export const chooseRandomOptions = (hunt: Hunt, workload: string, chance: Random, catalog: Catalog): OptionTexts => {
  const system = requirePlugIn('system', catalog.systems, hunt.system)
  const chosen = requirePlugIn('workload', catalog.workloads, workload)
  const known = { ...chosen.options, ...system.options }
  const drawn = Object.entries(known).flatMap(([name, option]) => {
    if (option.drawn === undefined || !isVersionAtLeast(hunt, system, option.drawnSince)) return []
    return [[name, formatOption(option, chance.fork(name).pick<OptionValue>(option.drawn))] as const]
  })
  const options = { ...Object.fromEntries(drawn), ...hunt.options }
  // Planning the run reports a workload for which the system has no client.
  if (chosen.drawOptions === undefined || !(chosen.client in system.clients)) return options
  const claim = findClaim(system, chosen, { ...hunt, options })
  return { ...options, ...chosen.drawOptions(claim, chance.fork('workload')), ...hunt.options }
}

/** Time without faults at the end of each run, s, in which the system must make progress. */
const quietTime = (hunt: Hunt, options: OptionTexts, workload: string, catalog: Catalog): number => {
  const { system, backend, operationTimeoutMs = OPERATION_TIMEOUT_MS } = hunt
  const { progressMs } = backends[backend]
  if (progressMs === undefined) return OPERATION_TIMEOUT_MS / 1000
  const found = requirePlugIn('system', catalog.systems, system)
  const { client } = requirePlugIn('workload', catalog.workloads, workload)
  const claim = found.claims(readDeclaredOptions(found, options))[client]
  // Add one operation timeout, because a client may still be waiting on a request from before the heal.
  return ((claim?.progressMs ?? progressMs) + operationTimeoutMs) / 1000
}
