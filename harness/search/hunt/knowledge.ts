/** What a hunt has learned about a real system or a program by watching its runs. */

import { DURABILITY } from '../../../checkers/run/durability.ts'
import type { RunRecord } from '../../../results/contracts/run.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { RunResult } from '../../executor/executor.ts'
import type { System } from '../../plugin/system.ts'
import { faultNames } from '../../run/schedule/built-in.ts'
import { aimsAtLeader } from '../../run/schedule/targets.ts'
import { buildRunTopology } from '../../run/schedule/topology.ts'
import { choosePolicy } from '../policy/choose.ts'
import type { Policy } from '../policy/policy.ts'
import { type Hunt, possibleFaults } from './draw.ts'

/** What a hunt may do to a program that keeps its state on disk. */
const RESTART_ABILITIES = ['processes', 'volume', 'breakpoint', 'disk-rate']
/** Leaders are polled four times a second, so shorter measurements are imprecise. */
const FAILOVER_S = { assumed: 2, shortest: 0.5 }

export class Knowledge {
  readonly system: System
  readonly policy: Policy
  /** The nodes that have synced a file while clients were calling. */
  readonly syncingNodes = new Set<string>()
  /** The nodes that have run native code with several threads, and whether the user has built it. */
  readonly threadedNodes = new Map<string, boolean>()
  /** How long the cluster takes to start, in virtual seconds. */
  startS: number | undefined
  /** Whether the hunt is to cut the power of a store that has no files. */
  lacksData = false
  private readonly canInferLeader: boolean
  /** The runs in which the traffic has shown a leader, and those in which it has not. */
  private readonly leaders = { seen: 0, unseen: 0 }
  /** What a program does in its data folder. Undefined until a recorded run has shown it, and for other systems. */
  private files: keyof typeof FILES | undefined

  constructor(
    private readonly given: Hunt,
    readonly catalog: Catalog,
    readonly failoversS: number[] = [],
  ) {
    this.system = catalog.systems.get(given.system)!
    this.policy = choosePolicy(given, catalog)
    const topology = buildRunTopology(this.system, { nodes: this.system.sizes.default, ...given })
    this.canInferLeader =
      Boolean(this.policy.seeksFailovers && topology.canInferLeader) && this.mayPlace(faultNames.powerFailure)
  }

  /** The hunt with what is known now. Until a run has shown otherwise, replicas are taken to have a leader. */
  get hunt(): Hunt {
    const { given, leaders } = this
    return {
      ...given,
      ...(this.canInferLeader && leaders.seen >= leaders.unseen && { infersLeader: true }),
      ...(this.files === 'data' && { abilities: [...(given.abilities ?? []), ...RESTART_ABILITIES] }),
    }
  }

  /** The median. */
  get failoverS(): number {
    const sorted = this.failoversS.toSorted((a, b) => a - b)
    return Math.max(FAILOVER_S.shortest, sorted[sorted.length >> 1] ?? FAILOVER_S.assumed)
  }

  /** Whether a fault may act where a recording shows a place for it. Not every node needs a disk for that. */
  mayPlace(fault: string): boolean {
    const { unusualFaults, keepsPlainKills } = this.policy
    const { faults = unusualFaults?.includes(fault) ? [] : [fault], abilities = [], withoutFaults = [] } = this.given
    const spared = keepsPlainKills && { withoutFaults: withoutFaults.filter((one) => one === fault) }
    const hunt = { ...this.given, ...spared, faults, abilities: [...abilities, ...RESTART_ABILITIES] }
    return faults.includes(fault) && possibleFaults(hunt, this.system, this.catalog).includes(fault)
  }

  learn(run: RunRecord, { activity, recording, code, verdict }: RunResult): void {
    if (!activity?.operations) return
    if (run.members.length > 1) this.failoversS.push(...(activity.failoversS ?? []))
    if (aimsAtLeader(run.schedule)) this.leaders[activity.leaderChanges === undefined ? 'unseen' : 'seen']++
    for (const { node, isOwn } of code?.threaded ?? [])
      this.threadedNodes.set(node, this.threadedNodes.get(node) || isOwn)
    if (recording === undefined) return
    this.startS ??= recording.startS
    const syncs = recording.events.filter((event) => event.type === 'sync')
    for (const { node, at } of syncs) if (at > 0) this.syncingNodes.add(node)
    if (!this.policy.mayBeStateless || this.files === 'data') return
    // Files that are never synced may be mere logs. Only a store promises to survive a restart with them.
    const hasWritten = recording.events.some((one) => one.type === 'unsynced' && one.changes.length > 0)
    const isDurable = verdict.rules?.some(({ name }) => name === DURABILITY) === true
    this.files =
      syncs.length > 0 || (isDurable && hasWritten) ? 'data' : hasWritten ? 'unsynced' : (this.files ?? 'none')
    this.lacksData = isDurable && this.files === 'none'
  }

  /** Returns one phrase for each thing that is known. */
  describe(): readonly string[] {
    const { failoversS, failoverS, leaders, files } = this
    const isInferred = this.canInferLeader && leaders.seen + leaders.unseen > 0
    const hasLeader = this.system.primaries !== undefined || this.hunt.infersLeader
    const outage = hasLeader ? 'a failover takes' : 'a fault stops the service for'
    return [
      ...(isInferred ? [`the traffic shows ${hasLeader ? 'a' : 'no'} leader`] : []),
      ...(failoversS.length > 0 ? [`${outage} about ${failoverS.toFixed(1)} s`] : []),
      ...(files === undefined || this.given.faults !== undefined ? [] : [FILES[files]]),
    ]
  }
}

const FILES = {
  none: 'the nodes keep no files in $SCHISM_DATA, so they were not restarted',
  unsynced: 'the nodes never sync their files, so they were not restarted (--faults kill does that)',
  data: 'the nodes keep data in files, so they also got restarts and disk faults',
}
