/**
 * Aims faults at the events of a real system. A rare log line marks a rare state, such as a snapshot that is being
 * installed or an election that was just won. So a run repeats the faults that led to such a line, and hits the node
 * that logs it. Leader changes and acknowledgements serve as triggers too.
 */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import type { RunRecord } from '../../../results/run.ts'
import type { PlannedEpisode, Trigger } from '../../../results/schedule.ts'
import type { Activity } from '../../judge/activity.ts'
import type { Fault } from '../../plugin/fault.ts'
import { roundSeconds } from '../../run/schedule/times.ts'
import { planOneOf, type ScenarioRequest } from './scenarios.ts'

/** The faults that act at once, and that may overlap with each other at any moment. */
const STRIKES = ['kill', 'lose-unsynced', 'syscall:crash', 'pause', 'partition']
/** Another node may log the line this time, so this many nodes each get a trigger. */
const MAX_WATCHED_NODES = 3

interface Parent {
  readonly run: RunRecord
  readonly activity: Partial<Activity>
}

interface Phrase {
  /** The last run that logged it. */
  parent: Parent
  lines: number
  /** How often a run was aimed at it. */
  tries: number
}

export class EventFaultPlanner {
  private readonly phrases = new Map<string, Phrase>()
  private last: Parent | undefined

  /** Remembers the events of a run, if further faults are safe at any moment of its schedule. */
  learn(run: RunRecord, activity: Partial<Activity>, faults: ReadonlyMap<string, Fault>): void {
    const isSafe = run.schedule.episodes.every(
      ({ fault, when }) => when === undefined && (STRIKES.includes(fault) || faults.get(fault)!.acts === 'links'),
    )
    const parent = { run, activity }
    if (isSafe) this.last = parent
    for (const [phrase, lines] of Object.entries(activity.reactions?.phrases ?? {})) {
      const known = this.phrases.get(phrase) ?? (isSafe ? { parent, lines: 0, tries: 0 } : undefined)
      if (known === undefined) continue
      this.phrases.set(phrase, { ...known, lines: known.lines + lines, ...(isSafe && { parent }) })
    }
  }

  /** Adds triggered episodes to those of an earlier run. Undefined if there is no such run, or no fault to add. */
  planNext(
    describeRun: (parent: RunRecord) => ScenarioRequest,
  ): { readonly parent: RunRecord; readonly episodes: PlannedEpisode[] } | undefined {
    const [rarest] = [...this.phrases].toSorted(([, a], [, b]) => a.lines * 4 ** a.tries - b.lines * 4 ** b.tries)
    if (rarest !== undefined) rarest[1].tries++
    const parent = rarest?.[1].parent ?? this.last
    if (parent === undefined) return undefined
    const request = describeRun(parent.run)
    const timeLimitS = Math.min(request.timeLimitS, parent.run.timeLimitS)
    const added = planStrikes(rarest?.[0], parent.activity, { ...request, timeLimitS })
    if (added.length === 0) return undefined
    return { parent: parent.run, episodes: [...parent.run.schedule.episodes, ...added] }
  }
}

const planStrikes = (
  phrase: string | undefined,
  { leaderChanges = 0, operations = 0 }: Partial<Activity>,
  request: ScenarioRequest,
): readonly PlannedEpisode[] => {
  const { topology, timeLimitS, failoverS, random } = request
  const strike = (when: Trigger, targets: Json, names = STRIKES): readonly PlannedEpisode[] => {
    const length = roundSeconds(Math.min(timeLimitS / 4, failoverS * random.pick([0.2, 1.5])))
    // A later strike would reach into the time in which the system must recover.
    const within = roundSeconds(timeLimitS - length)
    return planOneOf(names, targets, request).map((one) => ({
      when: { ...when, within },
      for: length,
      ...one,
    }))
  }
  const watched = random.shuffle(topology.members).slice(0, MAX_WATCHED_NODES)
  const atLine = watched.flatMap(({ name }) =>
    phrase === undefined ? [] : strike({ on: 'log', pattern: phrase, node: name }, [name]),
  )
  if (leaderChanges > 0 && random.int(0, 1) === 0)
    return [...atLine, ...strike({ on: 'leader-change', nth: random.int(1, leaderChanges) }, 'primary')]
  const ok = random.int(1, Math.max(1, Math.floor(operations / 2)))
  return [...atLine, ...strike({ after: { ok } }, 'all', ['kill', 'lose-unsynced'])]
}
