/**
 * Chooses the runs of a hunt in containers, like a coverage-guided fuzzer. Each run takes half a minute, so every second run
 * mutates the schedule of an earlier run that showed something new: an error, a log warning or a leader change that had not
 * been seen under that combination of faults.
 */
import type { RunRecord } from '../../results/run.ts'
import type { PlannedEpisode } from '../../results/schedule.ts'
import { type Catalog, requirePlugIn } from '../catalog.ts'
import { UsageError } from '../errors.ts'
import type { Random } from '../plugin/random.ts'
import { random } from '../random.ts'
import { findDefaultWorkload, supportedWorkloads } from '../run/choose-workload.ts'
import { planRun } from '../run/plan.ts'
import { roundSeconds } from '../schedule/times.ts'
import { drawRun, type Hunt } from './draw.ts'
import { withoutConflicts } from './schedules.ts'

export class CoverageGuide {
  /** The runs that reached new coverage. Later runs mutate their schedules. */
  private readonly parents: RunRecord[] = []
  private readonly seen = new Set<string>()
  private planned = 0
  private drawn = 0

  constructor(
    private readonly hunt: Hunt,
    private readonly catalog: Catalog,
  ) {}

  /** Plans the next run. */
  planNext(seed: number): RunRecord {
    const isVaried = this.planned++ % 2 === 1 && this.parents.length > 0
    const parent = isVaried ? random(seed).fork('parent').pick(this.parents) : undefined
    return (
      (parent && varyFaults(parent, seed, this.hunt, this.catalog)) ??
      drawRun(this.chooseWorkload(), seed, this.catalog)
    )
  }

  /**
   * In the virtual machine, cycles through the workloads, starting with the default. There are too few runs to choose at
   * random.
   */
  private chooseWorkload(): Hunt {
    const { hunt, catalog } = this
    if (hunt.cluster !== 'vm' || hunt.workload !== undefined) return hunt
    const system = requirePlugIn('system', catalog.systems, hunt.system)
    const first = findDefaultWorkload(hunt.system, system, catalog, hunt)
    const turns = [...new Set([first, ...supportedWorkloads(system, catalog, hunt)])]
    return { ...hunt, workload: turns[this.drawn++ % turns.length]! }
  }

  /** Remembers a run if it showed new situations. */
  learn(run: RunRecord, situations: readonly string[]): void {
    const fresh = situations.filter((situation) => !this.seen.has(situation))
    for (const situation of fresh) this.seen.add(situation)
    if (fresh.length > 0) this.parents.push(run)
  }
}

/** How many mutations of a schedule to try, because the cluster may reject some of them. */
const MAX_ATTEMPTS = 5

/** The same run with slightly different faults; undefined if no variant is possible. */
const varyFaults = (
  parent: RunRecord,
  seed: number,
  hunt: Hunt,
  catalog: Catalog,
): RunRecord | undefined => {
  const { workload, nodes, schedule } = parent
  const other = drawRun({ ...hunt, workload, nodes }, seed, catalog)
  for (let draw = 1; draw <= MAX_ATTEMPTS; draw++) {
    const chance = random(seed).fork(`variant ${draw}`)
    const mixed = mixEpisodes(schedule.episodes, other.schedule.episodes, chance)
    const episodes = withoutConflicts(mixed, catalog.faults)
    try {
      return planRun({ ...parent, seed, schedule: { episodes: [...episodes] } }, catalog)
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
    }
  }
  return undefined
}

/** Longest time by which a varied episode starts earlier or later, s. */
const SHIFT_S = 1

/** A schedule with at most this many episodes gains one; in a longer schedule, one is replaced. */
const FEW_EPISODES = 2

/** Moves the episodes, and adds or replaces one. */
const mixEpisodes = (
  own: readonly PlannedEpisode[],
  others: readonly PlannedEpisode[],
  chance: Random,
): readonly PlannedEpisode[] => {
  const added = chance.shuffle(others.filter(isTimed)).slice(0, 1)
  // With triggers, only append episodes, because a trigger may refer to another episode by its index.
  if (!own.every(isTimed)) return [...own, ...added]
  const moved = own.map((episode) => {
    const shift = SHIFT_S * (2 * chance.float() - 1)
    return { ...episode, at: roundSeconds(Math.max(0, episode.at! + shift)) }
  })
  if (moved.length > FEW_EPISODES) moved.splice(chance.int(0, moved.length - 1), 1)
  return [...added, ...moved]
}

const isTimed = ({ at, until }: PlannedEpisode): boolean => at !== undefined && until === undefined
