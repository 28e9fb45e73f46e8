/** What a hunt has learned about a real system or a program by watching its runs. */

import { testsProgram } from '../../../results/backends.ts'
import type { RunRecord } from '../../../results/run.ts'
import { backends } from '../../backends/index.ts'
import type { Activity } from '../../judge/activity.ts'
import type { Recording } from '../../plugin/recording.ts'
import type { System } from '../../plugin/system.ts'
import { aimsAtLeader } from '../../run/schedule/targets.ts'
import { buildRunTopology, listReplicas } from '../../run/schedule/topology.ts'
import type { Hunt } from './draw.ts'
import { FailoverTime } from './failover.ts'

/** What a hunt may do to a program that keeps its state on disk. */
export const RESTART_ABILITIES = ['processes', 'volume', 'breakpoint', 'disk-rate']

/**
 * Whether a system consists of three or more replicas, as opposed to an application with its services, or a single
 * server.
 */
export const isReplicated = ({ nodes }: Hunt, { members, sizes, dependencies = [] }: System): boolean => {
  const all = members(nodes ?? sizes.default)
  const replicas = listReplicas(all)
  const isReplica = (group: string): boolean =>
    all.some(({ name, role, service }) => replicas.includes(name) && [role, service].includes(group))
  // Replicas may wait for each other at their start. The workers of an application wait for a database.
  return replicas.length >= 3 && dependencies.every(({ from, to }) => !isReplica(from) || isReplica(to))
}

export class LearnedSystemFacts {
  readonly failover = new FailoverTime()
  readonly isReplicated: boolean
  private readonly canInferLeader: boolean
  /** The runs in which the traffic has shown a leader, and those in which it has not. */
  private readonly leaders = { seen: 0, unseen: 0 }
  /** What a program does in its data folder. Undefined until a recorded run has shown it, and for other systems. */
  private files: 'none' | 'unsynced' | 'synced' | undefined

  constructor(
    private readonly given: Hunt,
    private readonly system: System,
  ) {
    const nodes = given.nodes ?? system.sizes.default
    this.isReplicated = isReplicated(given, system)
    this.canInferLeader = this.isReplicated && buildRunTopology(system, { ...given, nodes }).canInferLeader === true
  }

  /** The hunt with what is known now. Until a run has shown otherwise, replicas are taken to have a leader. */
  get hunt(): Hunt {
    const { given, leaders } = this
    return {
      ...given,
      ...(this.canInferLeader && leaders.seen >= leaders.unseen && { infersLeader: true }),
      ...(this.files === 'synced' && {
        abilities: [...(given.abilities ?? []), ...RESTART_ABILITIES],
      }),
    }
  }

  get needsRecording(): boolean {
    return this.files === undefined && testsProgram(this.given) && backends[this.given.backend].recordsEvents === true
  }

  learn(run: RunRecord, activity: Partial<Activity>, recording?: Recording): void {
    this.failover.add(activity.failoversS ?? [])
    if ((activity.operations ?? 0) === 0) return
    if (aimsAtLeader(run.schedule)) this.leaders[activity.leaderChanges === undefined ? 'unseen' : 'seen']++
    if (recording === undefined || !this.needsRecording) return
    // Files that are never synced may be mere logs. Such a program does not promise to survive a restart.
    const hasWritten = recording.events.some((one) => one.type === 'unsynced' && one.changes.length > 0)
    const hasSynced = recording.events.some(({ type }) => type === 'sync')
    this.files = hasSynced ? 'synced' : hasWritten ? 'unsynced' : 'none'
  }

  /** Returns one phrase for each thing that is known. */
  describe(): readonly string[] {
    const { failover, leaders, files } = this
    const isInferred = this.canInferLeader && leaders.seen + leaders.unseen > 0
    const hasLeader = this.system.primaries !== undefined || this.hunt.infersLeader
    const outage = hasLeader ? 'a failover takes' : 'a fault stops the service for'
    return [
      ...(isInferred ? [`the traffic shows ${hasLeader ? 'a' : 'no'} leader`] : []),
      ...(failover.measuredS.length > 0 ? [`${outage} about ${failover.seconds.toFixed(1)} s`] : []),
      ...(files === undefined || this.given.faults !== undefined ? [] : [FILES[files]]),
    ]
  }
}

const FILES = {
  none: 'the nodes keep no files in $SCHISM_DATA, so they were not restarted',
  unsynced: 'the nodes never sync their files, so they were not restarted (--faults kill does that)',
  synced: 'the nodes sync files, so they also got restarts and disk faults',
}
