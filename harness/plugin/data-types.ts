/**
 * The calls of each data type. A workload generates these calls, and a system registers a client for each data type
 * that it supports. To add a data type, add a line to `DataTypes`, or use a module declaration outside of schism
 * (docs/guides/extending.md).
 */

import type { Call, Key } from '../../checkers/core/history/history.ts'
import type {
  AntithesisCall,
  CommandResult,
  TemplateCommand,
  TemplateListing,
} from '../../checkers/data-types/antithesis.ts'
import type { DeliveryCall } from '../../checkers/data-types/delivery.ts'
import type { FileCall } from '../../checkers/data-types/file-contents.ts'
import type { JobCall } from '../../checkers/data-types/job-output.ts'
import type {
  JobOrder,
  JobQueueCall,
  JobReport,
  JobRules,
  JobState,
} from '../../checkers/data-types/job-queue/calls.ts'
import type { SagaCall } from '../../checkers/data-types/saga-outcome.ts'
import type { WatchedRegisterCall } from '../../checkers/data-types/watch-order.ts'
import type {
  StageKind,
  StepResults,
  StepRun,
  WorkflowCall,
  WorkflowOutcome,
} from '../../checkers/data-types/workflow-steps.ts'
import type { DirectoryCall } from '../../checkers/models/directory.ts'
import type { Json } from '../../checkers/shared/fault-events.ts'

export type {
  AntithesisCall,
  CommandResult,
  DeliveryCall,
  DirectoryCall,
  FileCall,
  JobCall,
  JobOrder,
  JobQueueCall,
  JobReport,
  JobRules,
  JobState,
  SagaCall,
  StageKind,
  StepResults,
  StepRun,
  TemplateCommand,
  TemplateListing,
  WatchedRegisterCall,
  WorkflowCall,
  WorkflowOutcome,
}

/** Data type → its calls. */
export interface DataTypes {
  register: RegisterCall
  'read-write': ReadWriteCall
  object: ObjectCall
  set: SetCall
  'removable-set': RemovableSetCall
  queue: QueueCall
  log: LogCall
  lock: LockCall
  'multi-register': MultiRegisterCall
  'list-append': ListAppendCall
  'rw-register': RwRegisterCall
  bank: BankCall
  predicate: PredicateCall
  broadcast: BroadcastCall
  leader: ElectionCall
  crdt: CrdtCall
  commands: CommandCall
  watch: WatchCall
  /** Registers, with clients that keep a session. */
  session: ReadWriteCall
  'watched-register': WatchedRegisterCall
  id: IdCall
  file: FileCall
  directory: DirectoryCall
  job: JobCall
  'job-queue': JobQueueCall
  delivery: DeliveryCall
  saga: SagaCall
  workflow: WorkflowCall
  /** The calls of Maelstrom workloads. Each `ProgramWorkload` defines their form. */
  program: Call
  /** The actions and queries of a test file (`schism/test`). Each test defines their form. */
  action: Call
  antithesis: AntithesisCall
}
export type DataType = keyof DataTypes

/**
 * A command in the system's own language, such as an SQL statement. The invocation may give the expected answer in
 * `expect`; the completion has the actual `answer`.
 */
export interface CommandCall {
  readonly f: 'command'
  readonly value: {
    readonly send: Json
    readonly expect?: Json
    readonly answer?: Json
    /** A name for the answer. Later commands can refer to a part of it as `{{name.part}}`. */
    readonly as?: string
  }
}

export type RegisterCall =
  /** Invoked with null; completes with the register's value, or null if it was never written. */
  | { readonly f: 'read'; readonly key?: Key; readonly value: number | null }
  | { readonly f: 'write'; readonly key?: Key; readonly value: number }
  /** Invoked and completed ok with [from, to]; completed fail with [from, to, saw]. */
  | {
      readonly f: 'cas'
      readonly key?: Key
      readonly value: readonly [number, number] | readonly [number, number, number | null]
    }

export type ReadWriteCall =
  /** Invoked with null; completes with the register's value, or null if it was never written. */
  | { readonly f: 'read'; readonly key?: Key; readonly value: number | null }
  | { readonly f: 'write'; readonly key?: Key; readonly value: number }

/** A register that can be deleted, such as an object in S3. Null means that the object does not exist. */
export type ObjectCall =
  | ReadWriteCall
  | { readonly f: 'delete'; readonly key?: Key; readonly value: null }
  /** As for registers. From null, it creates the object if there is none. To null, it is a conditional delete. */
  | {
      readonly f: 'cas'
      readonly key?: Key
      readonly value: readonly [from: number | null, to: number | null, saw?: number | null]
    }

/** Invoked with null; completes with a unique id. */
export interface IdCall {
  readonly f: 'generate'
  readonly value: number | string | null
}

/** A grow-only set of integers. */
export type SetCall =
  | { readonly f: 'add'; readonly value: number }
  /** Invoked with null; completes with all elements. */
  | { readonly f: 'read'; readonly value: readonly number[] | null }

/** A set of integers. */
export type RemovableSetCall =
  | { readonly f: 'add'; readonly value: number }
  | { readonly f: 'remove'; readonly value: number }
  /** Invoked with null; completes with all elements. */
  | { readonly f: 'read'; readonly value: readonly number[] | null }

/** A queue of integers. */
export type QueueCall =
  | { readonly f: 'enqueue'; readonly value: number }
  /**
   * Invoked with null; completes with an element, or null if the queue is empty. An element that another client has
   * received but not acknowledged still counts as queued. A dequeue with an unknown outcome may have taken an element,
   * unless the client lists `dequeue` as safe.
   */
  | { readonly f: 'dequeue'; readonly value: number | null }

/**
 * A log with partitions, such as a Kafka topic. A client starts without an assignment, and loses it after an error. The
 * calls have the same form as in Jepsen's Kafka tests.
 */
export type LogCall =
  /** Makes the client poll from these offsets on; 0 is the beginning of a partition. */
  | {
      readonly f: 'assign'
      readonly value: readonly (readonly [partition: number, from: number])[]
    }
  /** Makes the client poll as a member of the consumer group, not before the group's committed offsets. */
  | { readonly f: 'subscribe'; readonly value: readonly number[] }
  /** Commits this member's offsets: the group has consumed all messages before them. */
  | {
      readonly f: 'commit'
      readonly value: readonly (readonly [partition: number, next: number])[]
    }
  | { readonly f: 'send'; readonly value: readonly [LogSend] }
  | { readonly f: 'poll'; readonly value: readonly [LogPoll] }
  /** One transaction. */
  | { readonly f: 'txn'; readonly value: readonly (LogSend | LogPoll)[] }

/** Invoked with the message; completes with its offset and the message, if the system reports offsets. */
export type LogSend = readonly [
  kind: 'send',
  partition: number,
  message: number | readonly [offset: number, message: number],
]

/**
 * Invoked with null; completes with the next messages of some partitions, in order. After an `assign`, an empty list
 * says that the client had reached the end of the partition; a partition that is absent says nothing.
 */
export type LogPoll = readonly [
  kind: 'poll',
  messages: Readonly<Record<string, readonly (readonly [offset: number, message: number])[]>> | null,
]

export type LockCall =
  /**
   * Acquires the lock for at most `ttlMs` from the invocation on. Completes with its arguments and the fencing token,
   * if the system issues one, and with the number of `notifications` that woke the client while it waited.
   * Fails if another client holds the lock.
   */
  | {
      readonly f: 'acquire'
      readonly key?: Key
      readonly value: {
        readonly ttlMs: number
        readonly token?: number
        readonly notifications?: number
      }
    }
  /**
   * Invoked with null. Completes with `renewed` if the client renews leases, and had no reason to doubt this one until
   * now. No client gets a call with `dies`: the workload closes the client instead.
   */
  | {
      readonly f: 'release'
      readonly key?: Key
      readonly value: { readonly renewed: true } | { readonly dies: true } | null
    }

/** Reads are invoked with null. Completes with the same list, including the values read. */
export interface MultiRegisterCall {
  readonly f: 'txn'
  /** Identifies the group of registers. Each group is checked separately. */
  readonly key?: Key
  readonly value: readonly RegisterAccess[]
}
export type RegisterAccess = readonly [kind: 'r' | 'w', register: string, value: number | null]

/**
 * One atomic transaction. Reads are invoked with null. Completes with the same list, in which each read holds the
 * elements in append order, including the transaction's own earlier ones; empty or null if there are none.
 */
export interface ListAppendCall {
  readonly f: 'txn'
  readonly value: readonly ListAppendOperation[]
}
export type ListAppendOperation =
  | readonly [kind: 'append', key: number, element: number]
  | readonly [kind: 'r', key: number, list: readonly number[] | null]

/**
 * One atomic transaction. Reads are invoked with null. Completes with the same list, in which each read holds the
 * value that it saw, including the transaction's own earlier writes; null if nothing was written.
 */
export interface RwRegisterCall {
  readonly f: 'txn'
  readonly value: readonly RwRegisterOperation[]
}
export type RwRegisterOperation =
  readonly [kind: 'w', key: number, value: number] | readonly [kind: 'r', key: number, value: number | null]

/** Balances by account. */
export type Balances = Readonly<Record<string, number | null>>

export type BankCall =
  /** Opens accounts with these balances in one transaction. Repeating it changes nothing. */
  | { readonly f: 'open'; readonly value: Balances }
  /** In one transaction. Fails if `from` has less than `amount`. */
  | {
      readonly f: 'transfer'
      readonly value: { readonly from: string; readonly to: string; readonly amount: number }
    }
  /** Invoked with null; completes with all balances, read in one transaction. */
  | { readonly f: 'read'; readonly value: Balances | null }

export type PredicateCall =
  /**
   * In one transaction: queries both tables for rows of the key by a predicate, and inserts this row into its table
   * if there are none. Fails if there is one. With `insertsFirst`, it inserts the row before the queries, and rolls
   * back if there is another one. With `otherTableOnly`, it does not query the table that it inserts into.
   */
  | {
      readonly f: 'insert'
      readonly key?: Key
      readonly value: {
        readonly table: 'a' | 'b'
        readonly row: number
        readonly insertsFirst?: true
        readonly otherTableOnly?: true
      }
    }
  /** Invoked with null; completes with the key's rows in both tables, queried twice in one transaction. */
  | {
      readonly f: 'scan'
      readonly key?: Key
      readonly value: readonly [readonly number[], readonly number[]] | null
    }

export type BroadcastCall =
  | {
      readonly f: 'broadcast'
      /** The channel on which the message is broadcast. */
      readonly key?: Key
      /**
       * The message. To have causal order checked, complete with `{ message, after }` instead: `after` lists the
       * messages that the node has delivered between its own previous broadcast and this one.
       */
      readonly value: number | { readonly message: number; readonly after: readonly number[] }
    }
  /** Invoked with null; completes with all messages that the node has delivered on the channel, in delivery order. */
  | { readonly f: 'read'; readonly key?: Key; readonly value: readonly number[] | null }

/** Invoked with null; completes with the leader of the latest term that the node knows, or nulls if it knows none. */
export interface ElectionCall {
  readonly f: 'leader'
  readonly value: {
    readonly term: number | string | null
    readonly leader: string | null
  } | null
}

export type CrdtCall =
  /**
   * Invoked with null; completes with the ids of the updates that the replica had applied, and the object's state.
   */
  | {
      readonly f: 'read'
      /** Names the object by its CRDT type and a number, such as `or-set/2`. */
      readonly key?: Key
      readonly value: { readonly updates: readonly number[]; readonly state: Json } | null
    }
  /**
   * Also completes with values that the replica chose: the `timestamp` of a last-writer-wins type, the `observed` ids
   * of a remove.
   */
  | (CrdtUpdate & { readonly key?: Key })

export type CrdtUpdate =
  | {
      readonly f: 'increment' | 'decrement' | 'add' | 'write'
      readonly value: { readonly id: number; readonly value: number }
    }
  | {
      readonly f: 'remove'
      readonly value: { readonly id: number; readonly value: number; readonly entry?: string }
    }
  | {
      readonly f: 'put'
      readonly value: { readonly id: number; readonly value: number; readonly entry: string }
    }

/**
 * A key-value store of numbers, with watches that report each change. Every transaction that changes a key gets a
 * revision.
 */
export type WatchCall =
  /**
   * One transaction. Completes with its revision and the changes that it made. Deleting a missing key is not a change,
   * and a transaction without changes has no revision.
   */
  | {
      readonly f: 'write'
      readonly value: { readonly changes: readonly WatchedChange[]; readonly revision?: number }
    }
  /** Invoked with null; completes with the latest revision. */
  | { readonly f: 'read'; readonly value: number | null }
  | { readonly f: 'watch'; readonly value: WatchValue }
  /** Discards the history of changes before this revision. */
  | { readonly f: 'compact'; readonly value: number }
  /** Writes as fast as possible for this many ms to an unwatched key, to make the system's logs grow. */
  | { readonly f: 'load'; readonly value: number }
/** A key and its new value; null: deleted. */
export type WatchedChange = readonly [key: string, value: number | null]

export interface WatchValue {
  /**
   * Invoked with the revision from which to watch, or null for now. Absent: continues the client's last watch.
   * Completes with the first revision that this call covers.
   */
  readonly from?: number | null
  /** Set in the completion: the first revision of the whole watch. */
  readonly start?: number
  /** How long to wait for changes, ms. */
  readonly forMs: number
  /** Asks for a progress notice. */
  readonly progress?: true
  /** The notices received during this call, in order. */
  readonly notices?: readonly WatchNotice[]
  /** The system ended the watch: it has discarded the changes before this revision. */
  readonly compacted?: number
}
/**
 * One notification from a watch, with changes from a single transaction. Without `changes`, it is a progress notice:
 * all changes up to this revision have been reported.
 */
export type WatchNotice = readonly [revision: number, changes?: readonly WatchedChange[]]
