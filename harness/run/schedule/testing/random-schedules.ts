/**
 * Runs random schedules on a real cluster, one after another. After every heal the cluster must accept writes again, no
 * effects may remain, and every episode must have evidence.
 *
 * All schedules share one cluster, which finds more bugs than a fresh cluster for each: leftovers of one schedule
 * affect the next. Faults that damage files permanently are alone in their schedule, and the damaged nodes are replaced
 * afterwards.
 */
import { randomBytes } from 'node:crypto'
import type { HistoryEvent } from '../../../../checkers/core/history/history.ts'
import type { FaultRecord } from '../../../../checkers/shared/fault-events.ts'
import type { ExecutedEpisode } from '../../../../results/contracts/schedule.ts'
import type { RunningCluster } from '../../../backends/cluster.ts'
import { dockerCluster } from '../../../backends/docker/docker.ts'
import { listLeftovers } from '../../../backends/docker/testing/toy-cluster.ts'
import { listRequiredAbilities } from '../../../backends/needs.ts'
import { openEngine } from '../../../backends/shared/engine/engine.ts'
import { type Catalog, requirePlugIn } from '../../../base/catalog.ts'
import { monotonicMs, realClock } from '../../../base/clock.ts'
import { collectDefaults } from '../../../base/define.ts'
import { EnvironmentError, messageOf } from '../../../base/errors.ts'
import { random } from '../../../base/random.ts'
import type { Ability } from '../../../plugin/capabilities/abilities.ts'
import type { Fault } from '../../../plugin/fault.ts'
import type { Random } from '../../../plugin/random.ts'
import type { System } from '../../../plugin/system.ts'
import { TestRecorder } from '../../../testing/faults.ts'
import { generateSchedule, hasPossiblePlan } from '../generate.ts'
import { Injector } from '../injector.ts'
import { buildTopology } from '../topology.ts'
import { Triggers } from '../triggers.ts'
import { type ClusterUnderTest, diffTraces, readFaultTraces, type Traces } from './traces.ts'
import { Writers } from './writers.ts'

export interface Options {
  readonly catalog: Catalog
  readonly system: string
  readonly nodes: number
  /** The number of schedules with random faults, or the faults that get one schedule each. */
  readonly schedules: number | readonly string[]
  readonly seed: number
  readonly secondsEach: number
  readonly say: (line: string) => void
}

export interface Outcome {
  readonly seed: number
  readonly faults: readonly string[]
  readonly episodes: readonly ExecutedEpisode[]
  /** Recovery times in ms: from the heal of the last active fault until the next acknowledged write. */
  readonly recoveriesMs: readonly number[]
  /** Problems; empty if all went well. */
  readonly problems: readonly string[]
}

/** Faults that change files permanently. */
const damaging = ['damage:bitflip', 'damage:copy-chunk', 'damage:truncate', 'damage:snapshot-restore']

/** Limits for accepting writes again and for the whole cluster to become ready; ms. */
const WRITES_MS = 10_000
const READY_MS = 60_000

const never = new AbortController().signal

/** Runs all schedules. @throws EnvironmentError if the cluster does not start, or does not become ready again */
export const randomSchedules = async (options: Options): Promise<readonly Outcome[]> => {
  const { catalog, system: systemName, say } = options
  const system = requirePlugIn('system', catalog.systems, systemName)
  const runId = `schedules-${randomBytes(4).toString('hex')}`
  const { cluster, faults } = await start(options, system, runId)
  const place: ClusterUnderTest = { engine: openEngine(), cluster, runId }
  const outcomes: Outcome[] = []
  try {
    await cluster.awaitReady(READY_MS, never)
    const clean = await readFaultTraces(place)
    for (const [nth, chosen] of chooseAll(options, faults).entries()) {
      const outcome = await play({ options, system, place, faults: chosen, nth, clean })
      outcomes.push(outcome)
      say(lineOf(nth, outcome))
    }
  } finally {
    await cluster.down()
  }
  const left = await listLeftovers(runId)
  if (left.length > 0) throw new EnvironmentError(`left in the engine: ${left.join(', ')}`)
  return outcomes
}

/** Starts the cluster with all abilities that the faults need. Skips faults that this machine does not support. */
const start = async (
  { catalog, system: systemName, nodes, say }: Options,
  system: System,
  runId: string,
): Promise<{ cluster: RunningCluster; faults: ReadonlyMap<string, Fault> }> => {
  const topology = buildTopology(system, nodes)
  const faults = new Map([...catalog.faults].filter(([, fault]) => hasPossiblePlan(fault, topology)))
  for (;;) {
    const needs: Record<string, readonly Ability[]> = {}
    for (const [name, fault] of faults) {
      // Sample twenty plans, to find all abilities that the fault may need.
      const plans = Array.from({ length: 20 }, (_, nth) => fault.plan(topology, random(nth), nth))
      const episodes = plans.map((plan) => ({ at: 0, for: 1, fault: name, plan }))
      Object.assign(needs, listRequiredAbilities({ episodes }, faults))
    }
    try {
      const cluster = await dockerCluster.up({
        runId,
        systemName,
        system,
        nodes,
        options: collectDefaults(system.options),
        needs,
        progress: say,
        signal: never,
      })
      return { cluster, faults }
    } catch (error) {
      const [, name] = /^fault (\S+) is not available here/.exec(messageOf(error)) ?? []
      if (!(error instanceof EnvironmentError) || name === undefined) throw error
      say(`left out: ${error.message}`)
      faults.delete(name)
    }
  }
}

const chooseAll = (
  { schedules, seed }: Options,
  faults: ReadonlyMap<string, Fault>,
): readonly ReadonlyMap<string, Fault>[] =>
  typeof schedules === 'number'
    ? Array.from({ length: schedules }, (_, nth) => choose(faults, random(seed + nth).fork('faults')))
    : schedules.map((name) => new Map([[name, requirePlugIn('available fault', faults, name)]]))

/** Picks one to three faults at random. A fault that damages files is never combined with others. */
const choose = (faults: ReadonlyMap<string, Fault>, draw: Random): ReadonlyMap<string, Fault> => {
  const [first = '', ...others] = draw.shuffle([...faults.keys()])
  const more = others.filter((name) => !damaging.includes(name)).slice(0, draw.int(0, 2))
  const names = damaging.includes(first) ? [first] : [first, ...more]
  return new Map(names.map((name) => [name, faults.get(name)!]))
}

interface Stage {
  readonly options: Options
  readonly system: System
  readonly place: ClusterUnderTest
  readonly faults: ReadonlyMap<string, Fault>
  readonly nth: number
  /** The state of the cluster before the first schedule. */
  readonly clean: Traces
}

const play = async ({ options, system, place, faults, nth, clean }: Stage): Promise<Outcome> => {
  const { cluster } = place
  const seed = options.seed + nth
  const clock = realClock()
  const topology = buildTopology(system, options.nodes)
  const draw = random(seed)
  const timeLimitS = options.secondsEach
  const schedule = generateSchedule({ faults, topology, timeLimitS, random: draw.fork('nemesis') })
  const triggers = new Triggers(schedule.episodes)
  const heals = new Heals()
  const recorder = new TestRecorder(clock, (event) => {
    triggers.handleEvent(event)
    heals.hear(event)
  })
  const writers = new Writers(cluster, system, collectDefaults(system.options), () => recorder.ok())
  const injector = new Injector({
    schedule,
    faults,
    cluster,
    clock,
    recorder,
    triggers,
    random: draw.fork('targets'),
    lenientFaults: true,
  })
  const problems: string[] = []
  // Allow extra time for slow episodes, so that every episode gets its turn.
  await injector.run(never).catch((error: unknown) => problems.push(messageOf(error)))
  const recoveriesMs = await recoveries(heals, writers, problems)
  await writers.stop()
  const episodes = injector.executedEpisodes()
  problems.push(...withoutEvidence(episodes, schedule.episodes.length))
  problems.push(...(await restore(place, faults, episodes)))
  problems.push(...(await leftovers(place, clean)))
  return { seed, faults: [...faults.keys()], episodes, recoveriesMs, problems }
}

/** Records when the last active fault was healed and when the next one started; ms. */
class Heals {
  readonly quiet: { readonly from: number; to: number }[] = []
  private readonly active = new Set<number>()

  hear({ process, value }: HistoryEvent): void {
    if (process !== 'nemesis') return
    const record = value as FaultRecord
    if (record.phase === 'inject') {
      this.active.add(record.episode)
      const last = this.quiet.at(-1)
      if (last !== undefined) last.to = Math.min(last.to, monotonicMs())
    }
    if (record.phase !== 'healed') return
    this.active.delete(record.episode)
    if (this.active.size === 0) this.quiet.push({ from: monotonicMs(), to: Number.POSITIVE_INFINITY })
  }
}

/** Measures the time from each heal to the next successful write. Adds to `problems` if that exceeds the limit. */
const recoveries = async (heals: Heals, writers: Writers, problems: string[]): Promise<readonly number[]> => {
  const deadline = monotonicMs() + WRITES_MS
  const last = heals.quiet.at(-1)
  while (last && writers.firstAfter(last.from) === undefined && monotonicMs() < deadline)
    await new Promise((resolve) => setTimeout(resolve, 20))
  return heals.quiet.flatMap(({ from, to }) => {
    const took = writers.firstAfter(from)
    // The next fault started before a write could succeed, so recovery is undecided.
    if ((took ?? WRITES_MS) > to - from) return []
    if (took === undefined || took > WRITES_MS) problems.push(`no write within ${WRITES_MS / 1000} s after a heal`)
    return took === undefined ? [] : [took]
  })
}

const withoutEvidence = (episodes: readonly ExecutedEpisode[], planned: number): readonly string[] => {
  const missing = planned - episodes.length
  return [
    ...(missing === 0 ? [] : [`${missing} episodes are not in the ledger`]),
    ...episodes.flatMap((episode) => {
      const name = `${episode.fault} #${episode.episode + 1}`
      if ('skipped' in episode) return [`${name} was skipped: ${episode.skipped}`]
      const { evidence, healEvidence } = episode
      return [
        ...(evidence.held ? [] : [`${name} had no effect: ${evidence.summary}`]),
        ...(healEvidence.held ? [] : [`${name} did not heal: ${healEvidence.summary}`]),
      ]
    }),
  ]
}

/** Replaces nodes with damaged files and waits until all nodes are ready. */
const restore = async (
  { cluster }: ClusterUnderTest,
  faults: ReadonlyMap<string, Fault>,
  episodes: readonly ExecutedEpisode[],
): Promise<readonly string[]> => {
  const hit = [...new Set(episodes.flatMap((one) => ('targets' in one ? one.targets : [])))]
  if ([...faults.keys()].some((name) => damaging.includes(name)) && hit.length > 0) {
    await cluster.processes!.kill(hit)
    await cluster.processes!.wipe(hit)
    await cluster.membership?.restore()
  }
  return cluster.awaitReady(READY_MS, never).then(
    () => [],
    (error: unknown) => [`the cluster does not serve: ${messageOf(error)}`],
  )
}

/**
 * Lists the effects that faults left behind. It looks up to five times, because a terminated process may still be
 * exiting.
 */
const leftovers = async (place: ClusterUnderTest, clean: Traces): Promise<readonly string[]> => {
  let left: readonly string[] = []
  for (let look = 0; look < 5; look++) {
    left = diffTraces(clean, await readFaultTraces(place))
    if (left.length === 0) return []
    await new Promise((resolve) => setTimeout(resolve, 200))
  }
  return left.map((line) => `left behind: ${line}`)
}

const lineOf = (nth: number, { seed, faults, episodes, recoveriesMs, problems }: Outcome): string => {
  const held = episodes.filter((one) => 'evidence' in one && one.evidence.held).length
  const slowest = Math.max(0, ...recoveriesMs)
  const said = problems.length === 0 ? 'ok' : problems.join('; ')
  return (
    `${nth + 1}  seed ${seed}  ${faults.join('+')}  ${held}/${episodes.length} episodes  writes after ` +
    `${Math.round(slowest)} ms  ${said}`
  )
}
