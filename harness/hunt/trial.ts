/**
 * One trial of a hunt: derives a configuration from the seed (nodes, clients, rate, workload, faults), simulates the
 * run and checks its history. The same seed always gives the identical trial. Hunts in containers draw their runs here
 * too.
 */
import fc from 'fast-check'
import type { Anomaly, Verdict } from '../../checkers/checker.ts'
import { formatOption, type OptionValue } from '../../checkers/options.ts'
import { defined } from '../../results/defined.ts'
import type { RunRecord } from '../../results/run.ts'
import type { RunSpec } from '../../results/run-spec.ts'
import type { PlannedEpisode, Schedule } from '../../results/schedule.ts'
import { type Catalog, find } from '../catalog.ts'
import { simAbilities } from '../cluster/sim/sim.ts'
import { UsageError } from '../errors.ts'
import { startLimits } from '../judge/limits.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import { readOwnOptions } from '../options.ts'
import type { Fault } from '../plugin/fault.ts'
import type { OptionTexts } from '../plugin/options.ts'
import type { Random } from '../plugin/random.ts'
import type { System } from '../plugin/system.ts'
import type { Topology } from '../plugin/topology.ts'
import { random } from '../random.ts'
import { findDefaultWorkload, supportedWorkloads } from '../run/choose-workload.ts'
import { planRun, SIMULATED_PROGRESS_MS } from '../run/plan.ts'
import type { RunRequest } from '../run/request.ts'
import { type SimulatedRun, simulateRun } from '../run/simulate.ts'
import { hasPossiblePlan, listNeeds } from '../schedule/generate.ts'
import { topologyOf } from '../schedule/topology.ts'
import {
  drawSchedule,
  possibleTemplates,
  type ScheduleKind,
  withoutConflicts,
} from './schedules.ts'

/** The system and parameters of a hunt. */
export interface HuntTarget {
  readonly system: string
  readonly options: OptionTexts
  /** Absent: random for each trial. */
  readonly workload?: string
  /** As `--promise`. */
  readonly promise?: string
  /** Absent: random, from all possible faults. */
  readonly faults?: readonly string[]
  readonly nodes?: number
  /** As `--version` and `--image`. */
  readonly systemVersion?: string
  readonly image?: string
  /** Time with faults in each run, s. A quiet time follows. */
  readonly timeLimitS: number
  /** What runs in containers need; absent: runs are simulated. */
  readonly containers?: ContainerTarget
}

export interface ContainerTarget {
  /** The system brings its own cluster instead: processes, or hosts. */
  readonly isOwn?: true
  /** The containers run in the deterministic machine. */
  readonly isMachine?: true
  /** What faults can use on this machine. */
  readonly abilities: readonly string[]
  /** The system on the command line, and the environment variables that it depends on. */
  readonly words: readonly string[]
  readonly variables: Readonly<Record<string, string>>
}

export interface Trial {
  readonly run: RunRecord
  readonly simulated: SimulatedRun
  /** Verdicts by checker. */
  readonly verdicts: Readonly<Record<string, Verdict>>
  readonly outcome: 'valid' | 'violation' | 'unknown' | 'failed'
  /** All anomalies, and the first of them. */
  readonly proofs: readonly Proof[]
  readonly proof?: Proof
}

/** An anomaly with the checker that found it. */
export interface Proof {
  readonly checker: string
  readonly anomaly: Anomaly
}

/** Limits for the checkers of a trial. */
const CHECK_MS = 20_000
const MEMORY_BYTES = 2 ** 30

const MOST_FAULTS = 4

const SMALLER = 3
/** Operations per second of smaller runs. */
const LOW_RATE = 30

/** Operation timeout, ms. An operation that takes longer is indeterminate. */
const OPERATION_TIMEOUT_MS = 2000

/** Length of a storm's faults in containers, s: real systems elect leaders after seconds. */
const CONTAINER_STORM_S = { from: 0.5, to: 6 }

/**
 * The faults that are possible for a system, in the simulation or in containers. A hunt changes versions only on request:
 * it would find the bugs of another version. Nor does it damage files that the system cannot restore from another node.
 */
const possibleFaults = (
  { containers, nodes }: HuntTarget,
  system: System,
  catalog: Catalog,
): readonly string[] => {
  const abilities = new Set(containers?.abilities ?? simAbilities)
  abilities.delete('versions')
  if ((nodes ?? system.sizes.default) === 1 || system.spareDisks === 0) abilities.delete('files')
  return [...catalog.faults].flatMap(([name, { needs }]: [string, Fault]) =>
    needs.every((need) => abilities.has(need)) && hasAll(system, needs) ? [name] : [],
  )
}

const hasAll = (system: System, needs: readonly string[]): boolean =>
  !needs.some((need) => need === 'membership' || need === 'spare') ||
  system.membership !== undefined

/** Plans the run of a seed. @throws UsageError if the target is impossible */
export const drawTrial = (target: HuntTarget, seed: number, catalog: Catalog): RunRecord => {
  const system = find('system', catalog.systems, target.system)
  const { containers, systemVersion, image, promise } = target
  if (system.program === undefined && containers === undefined)
    throw new UsageError(
      `${target.system} cannot be simulated. Choose a reference system from "schism list"`,
    )
  const { faults, ...configuration } = drawConfiguration(target, seed, catalog)
  const { nodes, workload } = configuration
  const topology = topologyOf(system, nodes, systemVersion)
  const chance = random(seed).fork('hunt')
  const ofOptions = containers?.isMachine ? random(Math.ceil(seed / RUNS_A_SNAPSHOT)) : chance
  const options = { ...drawOptions(target, workload, ofOptions.fork('options'), catalog) }
  // Labels are part of what a seed means: under another one, old seeds draw other runs.
  const kind = drawScheduleKind(target, topology, chance.fork('weather'), catalog)
  const quietS = quietTime(target, options, workload, catalog)
  // These choose among all faults.
  const all = target.faults === undefined && typeof kind === 'string' && kind !== 'turns'
  const chosen = all ? possibleFaults(target, system, catalog) : faults
  const possible = chosen
    .map((name) => [name, find('fault', catalog.faults, name)] as const)
    .filter(([, fault]) => hasPossiblePlan(fault, topology))
  const drawn = drawSchedule({
    kind,
    faults: new Map(possible),
    templates: catalog.templates,
    topology,
    timeLimitS: target.timeLimitS,
    ...(containers === undefined ? {} : { stormS: CONTAINER_STORM_S }),
    areFaultsEven: chance.fork('weights').int(0, 1) === 1,
    random: random(seed).fork('nemesis'),
  })
  const schedule = containers === undefined ? drawn : fitContainers(drawn, containers, catalog)
  const request = {
    ...{ ...configuration, schedule, seed, options },
    faults: [],
    // Overlapping faults may prevent each other from taking effect.
    lenientFaults: kind !== 'turns' || containers !== undefined,
    system: target.system,
    ...{
      ...wordsOf(target),
      ...defined({ systemVersion, image, promise, cluster: clusterOf(target) }),
    },
    timeLimitS: target.timeLimitS + quietS,
    operationTimeoutMs: OPERATION_TIMEOUT_MS,
  }
  return planRun(containers?.isMachine ? fitMachine(request, target, catalog) : request, catalog)
}

/** The most operations per second that the one processor of the machine handles with time to spare. */
export const MACHINE_RATE = 50

/** Other options may need another snapshot, so runs in the machine draw them only this often. */
const RUNS_A_SNAPSHOT = 16

/** Prepares the cluster for all faults of the hunt, so that its runs share a snapshot. */
const fitMachine = (request: RunRequest, target: HuntTarget, catalog: Catalog): RunRequest => {
  const faults =
    target.faults ?? possibleFaults(target, find('system', catalog.systems, target.system), catalog)
  const abilities = faults.flatMap((name) => find('fault', catalog.faults, name).needs)
  return {
    ...request,
    rate: Math.min(request.rate!, MACHINE_RATE),
    machine: { abilities },
  }
}

/** Leaves out episodes that conflict or need more than this machine has, and then also those that may wait for them. */
const fitContainers = (
  schedule: Schedule,
  { abilities }: ContainerTarget,
  { faults }: Catalog,
): Schedule => {
  const { episodes } = schedule
  const isPossible = (episode: PlannedEpisode): boolean =>
    Object.values(listNeeds({ episodes: [episode] }, faults))
      .flat()
      .every((need) => abilities.includes(need))
  const possible = episodes.every(isPossible)
    ? episodes
    : episodes.filter((one) => isPossible(one) && one.when === undefined && one.until === undefined)
  return { episodes: [...withoutConflicts(possible, faults)] }
}

/** Where the runs take place; undefined if the system brings its own cluster. */
export const clusterOf = ({ containers }: HuntTarget): RunSpec['cluster'] | undefined => {
  if (containers === undefined) return 'sim'
  return containers.isOwn ? undefined : containers.isMachine ? 'vm' : 'docker'
}

/** How the user wrote a system that runs in containers: the command that repeats a run contains it. */
export const wordsOf = ({ containers }: HuntTarget) =>
  containers && { words: containers.words, variables: containers.variables }

/**
 * Runs that are shorter and have fewer operations than this one, and so are easier to understand. Most have its workload and its
 * options, without which the anomaly may be impossible. Never ends.
 */
export const drawSmallerTrials = function* (
  target: HuntTarget,
  { seed: from, workload, options }: RunRecord,
  catalog: Catalog,
): Generator<RunRecord, never> {
  const timeLimitS = Math.max(1, target.timeLimitS / SMALLER)
  const similar = [{ workload }, { workload, options: { ...options, ...target.options } }, {}]
  for (let seed = from; ; seed++) {
    const run = drawTrial({ ...target, ...similar[seed % 3], timeLimitS }, seed, catalog)
    yield { ...run, rate: LOW_RATE }
  }
}

interface Configuration {
  readonly nodes: number
  readonly concurrency: number
  readonly rate: number
  readonly placement: RunSpec['placement']
  readonly workload: string
  readonly faults: readonly string[]
}

const drawConfiguration = (target: HuntTarget, seed: number, catalog: Catalog): Configuration => {
  const system = find('system', catalog.systems, target.system)
  const supported = target.workload === undefined ? supportedWorkloads(system, catalog, target) : []
  const workloads =
    supported.length > 0
      ? supported
      : [target.workload ?? findDefaultWorkload(target.system, system, catalog, target)]
  const faults = target.faults ?? possibleFaults(target, system, catalog)
  // Larger clusters start more slowly, and a compose file knows its own size.
  const usual = target.containers === undefined ? system.sizes.allowed : [system.sizes.default]
  const sizes = target.nodes === undefined ? usual : [target.nodes]
  const configuration = fc.record({
    nodes: fc.constantFrom(...sizes.filter((size) => size > 1 || sizes.length === 1)),
    concurrency: fc.integer({ min: 3, max: 12 }),
    // Runs with many operations take ten times as long, and rarely find more.
    rate: fc.constantFrom(20, 20, 50, 50, 50, 100, 100, 100, 100, 300),
    // Requests that meet at one node find other mistakes than those that meet between nodes.
    placement: fc.constantFrom('spread', 'spread', 'pairs', 'together'),
    workload: fc.constantFrom(...workloads),
    faults:
      faults.length === 0
        ? fc.constant<string[]>([])
        : fc.uniqueArray(fc.constantFrom(...faults), { minLength: 1, maxLength: MOST_FAULTS }),
  })
  return fc.sample(configuration, { seed, numRuns: 1 })[0]!
}

/** The user's options, and random values for the others that a hunt varies. */
const drawOptions = (
  { system, options }: HuntTarget,
  workload: string,
  chance: Random,
  catalog: Catalog,
): OptionTexts => {
  const known = {
    ...find('workload', catalog.workloads, workload).options,
    ...find('system', catalog.systems, system).options,
  }
  const drawn = Object.entries(known).flatMap(([name, option]) => {
    if (option.drawn === undefined) return []
    return [
      [name, formatOption(option, chance.fork(name).pick<OptionValue>(option.drawn))] as const,
    ]
  })
  return { ...Object.fromEntries(drawn), ...options }
}

/** How often each kind is drawn; `template` stands for any of them. */
const SCHEDULE_KINDS = {
  storm: 2,
  strikes: 3,
  relays: 3,
  flickers: 3,
  template: 1,
  turns: 1,
} as const

const drawScheduleKind = (
  target: HuntTarget,
  topology: Topology,
  chance: Random,
  catalog: Catalog,
): ScheduleKind => {
  const kinds = Object.entries(SCHEDULE_KINDS) as [keyof typeof SCHEDULE_KINDS, number][]
  const kind = chance.pick(
    kinds.flatMap(([name, count]) => Array(count).fill(name) as (typeof name)[]),
  )
  if (kind !== 'template') return kind
  const system = find('system', catalog.systems, target.system)
  const faults = target.faults ?? possibleFaults(target, system, catalog)
  const names = possibleTemplates(catalog.templates, faults, topology, chance.fork('usual'))
  return names.length === 0 ? 'turns' : { template: chance.pick(names) }
}

/** Time without faults at the end of each run, s, in which the system must make progress. */
const quietTime = (
  { system, containers }: HuntTarget,
  options: OptionTexts,
  workload: string,
  catalog: Catalog,
): number => {
  if (containers !== undefined) return OPERATION_TIMEOUT_MS / 1000
  const found = find('system', catalog.systems, system)
  const { client } = find('workload', catalog.workloads, workload)
  const claim = found.claims(readOwnOptions(found, options))[client]
  // A client whose last attempt failed waits for its timeout before it tries again.
  return ((claim?.progressMs ?? SIMULATED_PROGRESS_MS) + OPERATION_TIMEOUT_MS) / 1000
}

/** Simulates a run and checks its history. @param budgetMs for all checkers together */
export const playTrial = async (
  run: RunRecord,
  catalog: Catalog,
  budgetMs = CHECK_MS,
): Promise<Trial> => {
  const simulated = await simulateRun(run, catalog)
  const workload = find('workload', catalog.workloads, run.workload)
  const { checkers } = planWorkload(run, workload)
  const limits = startLimits({ budgetMs, memoryBytes: MEMORY_BYTES })
  const verdicts = Object.fromEntries(
    Object.entries(checkers).map(([name, check]) => [name, check(simulated.history, limits)]),
  )
  const proofs = Object.entries(verdicts).flatMap(([checker, verdict]) =>
    verdict.valid === false ? verdict.anomalies.map((anomaly) => ({ checker, anomaly })) : [],
  )
  const [proof] = proofs
  if (proof !== undefined) return { run, simulated, verdicts, outcome: 'violation', proofs, proof }
  const isUnknown = Object.values(verdicts).some(({ valid }) => valid === 'unknown')
  const outcome = simulated.problems.length > 0 ? 'failed' : isUnknown ? 'unknown' : 'valid'
  return { run, simulated, verdicts, outcome, proofs }
}
