/**
 * Chooses the runs of a hunt in containers. Each takes half a minute, so half of them vary the faults of an earlier run in
 * which something new happened: an error, a warning in a log or a change of leader, during a combination of faults that had not
 * shown it.
 */
import type { History, HistoryEvent } from '../../checkers/history/history.ts'
import type { Observation } from '../../checkers/shared/fault-events.ts'
import type { LogLine } from '../../results/report/log-excerpt.ts'
import type { RunRecord } from '../../results/run.ts'
import { type RunSpec, runSpec } from '../../results/run-spec.ts'
import type { PlannedEpisode, Schedule } from '../../results/schedule.ts'
import { type Catalog, find } from '../catalog.ts'
import { UsageError } from '../errors.ts'
import type { Random } from '../plugin/random.ts'
import { random } from '../random.ts'
import { findDefaultWorkload, supportedWorkloads } from '../run/choose-workload.ts'
import { planRun } from '../run/plan.ts'
import { Situations } from '../run/situations.ts'
import { round } from '../schedule/times.ts'
import { withoutConflicts } from './schedules.ts'
import { drawTrial, type HuntTarget, wordsOf } from './trial.ts'

export class Guide {
  /** Runs in which something new happened. */
  private readonly parents: RunRecord[] = []
  private readonly seen = new Set<string>()
  private planned = 0
  private drawn = 0

  constructor(
    private readonly target: HuntTarget,
    private readonly catalog: Catalog,
  ) {}

  /** Plans the next run. */
  planNext(seed: number): RunRecord {
    const isVaried = this.planned++ % 2 === 1 && this.parents.length > 0
    const parent = isVaried ? random(seed).fork('parent').pick(this.parents) : undefined
    return (
      (parent && varyFaults(parent, seed, this.target, this.catalog)) ??
      drawTrial(this.chooseWorkload(), seed, this.catalog)
    )
  }

  /** The machine plays too few runs to leave the workload to chance. Workloads take turns, the default one first. */
  private chooseWorkload(): HuntTarget {
    const { target, catalog } = this
    if (!target.containers?.isMachine || target.workload !== undefined) return target
    const system = find('system', catalog.systems, target.system)
    const first = findDefaultWorkload(target.system, system, catalog, target)
    const turns = [...new Set([first, ...supportedWorkloads(system, catalog, target)])]
    return { ...target, workload: turns[this.drawn++ % turns.length]! }
  }

  /** Remembers a run if it showed new situations, and returns those. */
  learn(run: RunRecord, situations: readonly string[]): readonly string[] {
    const fresh = situations.filter((situation) => !this.seen.has(situation))
    for (const situation of fresh) this.seen.add(situation)
    if (fresh.length > 0) this.parents.push(run)
    return fresh
  }
}

/** Attempts to vary a schedule: the cluster may not allow a combination. */
const MOST_DRAWS = 5

/** The same run with slightly different faults; undefined if no variant is possible. */
const varyFaults = (
  parent: RunRecord,
  seed: number,
  target: HuntTarget,
  catalog: Catalog,
): RunRecord | undefined => {
  const { workload, nodes, schedule } = parent
  const other = drawTrial({ ...target, workload, nodes }, seed, catalog)
  for (let draw = 1; draw <= MOST_DRAWS; draw++) {
    const chance = random(seed).fork(`variant ${draw}`)
    const mixed = mixEpisodes(schedule.episodes, other.schedule.episodes, chance)
    const episodes = withoutConflicts(mixed, catalog.faults)
    const changes = { seed, schedule: { episodes: [...episodes] } }
    const run = changeRun(parent, changes, target, catalog)
    if (run !== undefined) return { ...run, derivedFrom: parent.id }
  }
  return undefined
}

/** Longest time by which a varied episode starts earlier or later, s. */
const SHIFT_S = 1

/** A schedule with so few episodes gets a further one; in others, one is replaced. */
const FEW = 2

/** Moves the episodes, and adds or replaces one. */
const mixEpisodes = (
  own: readonly PlannedEpisode[],
  others: readonly PlannedEpisode[],
  chance: Random,
): readonly PlannedEpisode[] => {
  const added = chance.shuffle(others.filter(isTimed)).slice(0, 1)
  // Triggers may refer to other episodes by their place.
  if (!own.every(isTimed)) return [...own, ...added]
  const moved = own.map((episode) => {
    const shift = SHIFT_S * (2 * chance.float() - 1)
    return { ...episode, at: round(Math.max(0, episode.at! + shift)) }
  })
  if (moved.length > FEW) moved.splice(chance.int(0, moved.length - 1), 1)
  return [...added, ...moved]
}

const isTimed = ({ at, until }: PlannedEpisode): boolean => at !== undefined && until === undefined

/** Plans a changed run; undefined if its schedule is impossible. */
export const changeRun = (
  run: RunRecord,
  changes: Partial<RunSpec> & { readonly schedule?: Schedule },
  target: HuntTarget,
  catalog: Catalog,
): RunRecord | undefined => {
  const { system, options, schedule } = run
  const same = { ...runSpec.parse(run), system, options, schedule, ...wordsOf(target) }
  try {
    return planRun(
      { ...same, ...(run.machine && { machine: run.machine }), ...changes, faults: [] },
      catalog,
    )
  } catch (error) {
    if (error instanceof UsageError) return undefined
    throw error
  }
}

/** What happened under which active faults: answers, kinds of errors, changes of leader, kinds of warnings in the logs. */
export const listSituations = (history: History, lines: readonly LogLine[]): readonly string[] => {
  const situations = new Situations()
  const warnings = lines
    .filter(({ trouble, at }) => trouble && at !== undefined)
    .toSorted((a, b) => b.at! - a.at!)
  let leaders: string | undefined
  for (const event of history) {
    while (warnings.length > 0 && warnings.at(-1)!.at! <= event.time)
      situations.recordMessage(kindOfLine(warnings.pop()!))
    situations.handleEvent(event)
    const primaries = readPrimaries(event)
    if (primaries === undefined) {
      if (event.process !== 'nemesis' && event.type !== 'invoke')
        situations.recordMessage(kindOf(event))
    } else if (primaries !== '') {
      if (leaders !== undefined && leaders !== primaries) situations.recordMessage('leader change')
      leaders = primaries
    }
  }
  return situations.list()
}

const readPrimaries = ({ process, f, value }: HistoryEvent): string | undefined => {
  if (process !== 'nemesis' || f !== 'observe') return undefined
  const observation = value as Observation
  return observation.kind === 'primaries' ? observation.primaries.join() : undefined
}

/** The first words of a log line, without those that contain digits: times, addresses, ids. */
const kindOfLine = ({ text }: LogLine): string =>
  `log, ${(text.match(/\b[a-z]{3,}\b/gi) ?? []).slice(0, 12).join(' ')}`

/** An outcome with the kind of its error: addresses, numbers and details do not count. */
const kindOf = ({ type, error }: HistoryEvent): string =>
  error === undefined
    ? type
    : `${type}, ${error
        .replaceAll(/\S*\d\S*/g, '#')
        .split(/[:;(\n]/)[0]!
        .trim()
        .slice(0, 60)}`
