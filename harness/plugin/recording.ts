/**
 * What the supervisor has seen inside one run on virtual time. The systematic search (`search/sweep/`) records a small
 * run, asks each fault where it could have acted, and repeats the run once for each of these points.
 */
import type { IdleTime } from '../../checkers/shared/departures.ts'
import type { Json } from '../../checkers/shared/fault-events.ts'
import type { PlannedCall } from '../../results/contracts/schedule.ts'
import type { DiskChange } from './capabilities/disks.ts'
import type { Lookup } from './capabilities/lookups.ts'
import type { SentRequest } from './capabilities/requests.ts'
import type { Topology } from './topology.ts'

export interface RecordedRequest extends SentRequest {
  readonly type: 'request'
  readonly number: number
  /** Whether its protocol says that it changes nothing. */
  readonly isRead?: boolean
}

/** The first part of the answer to the request with this number. */
export interface RecordedAnswer {
  readonly type: 'answer'
  readonly number: number
  readonly words: string
}

export interface RecordedLookup extends Lookup {
  readonly type: 'lookup'
}

/** A change that a power failure could lose. */
export type UnsyncedChange = DiskChange & {
  /** The positions of earlier changes without which this one cannot survive. They may need others in turn. */
  readonly needs: readonly number[]
  /** Whether it is a write to several sectors. */
  readonly canTear: boolean
  /** Whether the node has sent anything since, and so may have acknowledged the change. */
  readonly precedesSend: boolean
}

/** A node's unsynced changes, after they have changed. The event may come a little late, and has only the newest 64. */
export interface RecordedUnsynced {
  readonly type: 'unsynced'
  readonly node: string
  readonly changes: readonly UnsyncedChange[]
}

/** The last instant of a sync in a node's data folder. `changes` still has those that it makes durable. */
export interface RecordedSync extends Omit<RecordedUnsynced, 'type'> {
  readonly type: 'sync'
  /** The system call, such as `fdatasync`, or `write` with `O_SYNC`. */
  readonly call: string
  /** Relative to the data folder. Empty for that folder itself, and for a call without a descriptor. */
  readonly file: string
}

/** A thread is about to change or to lock a file. Only the nodes of a visit report that. */
export interface RecordedFileChange {
  readonly type: 'file-change'
  readonly node: string
  /** `name`: it may create, rename or remove the file. */
  readonly action: 'name' | 'write' | 'lock' | 'lock-part' | 'unlock'
  /** The name without its folder. */
  readonly file: string
}

/** A node with a data folder starts. */
export interface RecordedBoot {
  readonly type: 'boot'
  readonly node: string
  /** Whether a breakpoint had crashed it. */
  readonly followsBreakpoint: boolean
}

/** `trap`: a fault has met its request. `checkpoint`: the plan goes on after one of its checkpoints. */
export interface RecordedMark {
  readonly type: 'trap' | 'checkpoint'
  readonly request?: SentRequest
}

export type RecordedEvent =
  | RecordedMark
  | RecordedRequest
  | RecordedAnswer
  | RecordedLookup
  | RecordedUnsynced
  | RecordedSync
  | RecordedFileChange
  | RecordedBoot

/**
 * `at` is the time of the event, in seconds from the start of the main phase. It is negative while the cluster starts.
 */
export type Timed<E> = E & { readonly at: number }

/** A client's call in the main phase. */
export interface RecordedOperation extends PlannedCall {
  /** When it ended, s. */
  readonly endS: number
  readonly outcome: 'ok' | 'fail' | 'info'
  /** For a step of a visit: the steps whose results it needs. */
  readonly uses?: readonly string[]
  /** For a step of a visit: whether its write carries an idempotency key. */
  readonly hasIdempotencyKey?: true
  /** Set by the search on the twin of such a step that sends the same key again. */
  readonly isRetry?: true
}

/** The idle time of a plan. The other times of its recording are those of the plan, whose clock has stopped. */
export interface RecordedIdleTime extends IdleTime {
  readonly atS: number
  /** If the setup has come after the idle time: how long it has delayed the main phase, s. */
  readonly setupS?: number
  /** Their times count from the start of the idle time. */
  readonly events: readonly Timed<RecordedEvent>[]
}

export interface Recording {
  readonly idle?: RecordedIdleTime
  /** How long the cluster took to start, s. */
  readonly startS?: number
  /** When the first call after the main phase began, s. */
  readonly finalCallS?: number
  /** When the last call of the history ended, s. Later requests belong to the probe at the end of the run. */
  readonly endS?: number
  /** In the order of their starts. */
  readonly calls: readonly RecordedOperation[]
  /** In the order of their times. */
  readonly events: readonly Timed<RecordedEvent>[]
}

/** A recorded run, to which the search wants to add one more fault. */
export interface RecordedRun extends Recording {
  readonly topology: Topology
  /**
   * The new fault must act after this time, s. In a run without faults, the calls before it only prepare the state.
   * Otherwise it is when the last fault acted, so that the run still contains what that fault has caused, such as
   * retries and a recovery.
   */
  readonly fromS: number
  /** The end of the main phase, s. No fault can act after it. */
  readonly untilS: number
  /** The system's vendor says that it may lose acknowledged writes, so a power failure that loses one is no news. */
  readonly mayLoseWrites?: boolean
  /** Whether the user has asked for the fault by its name. */
  readonly isNamed?: boolean
  /** Whether the user has left power failures out. */
  readonly keepsPower?: boolean
}

/**
 * One way in which a fault can act at one place of a recorded run. The same run with this episode acts exactly there.
 */
export interface FaultPoint<P extends Json = Json> {
  /** What the search counts in its summary, in the singular: `kind of request`, `crash state`. */
  readonly unit: string
  /** Names the place, and is the same in every run that has it. The search tries each place and way once. */
  readonly place: string
  /** What happens there, if the search tries several things at one place: `lost`, `delayed`. */
  readonly way?: string
  /** Its row and column in the map on a hunt's page. Points may share both. Default: `place` and `way`. */
  readonly label?: { readonly row: string; readonly column?: string }
  /**
   * The search tries points with a lower rank first. 0 is for the likeliest, and 2 for those that seldom find a bug.
   */
  readonly rank: number
  /** Whether the point belongs to the first level of a search. With `pairRank`, the race with an equal call does. */
  readonly isBasic?: boolean
  /** The start and the length of the episode, s. The search extends the run if the episode ends after `untilS`. */
  readonly at: number
  readonly for: number
  readonly plan: P
  /** When the fault acts, if the episode first waits for that; s. */
  readonly actsAt?: number
  /**
   * Set if the fault only holds something back until the episode ends. The search then also makes a second call
   * meanwhile, and this is the rank of such a run.
   */
  readonly pairRank?: number
  /** Places of one family are much alike. The search tries the first of each family before the others. */
  readonly family?: string
}
