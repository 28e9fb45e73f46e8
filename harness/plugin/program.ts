/**
 * The interface for programs of reference systems: a state machine that receives and sends messages, sets timers,
 * reads the time and writes to a disk. The same program runs as a process in a container or in a simulation on
 * virtual time. Messages use the format and error codes of Maelstrom's protocol (jepsen-io/maelstrom,
 * doc/protocol.md).
 *
 * A program is deterministic: its behaviour follows only from messages, timers, its disk and its `random`. It uses no
 * promises and no other source of time or randomness.
 */
import type { Assertions } from './assertions.ts'

/**
 * A message's content. `msg_id` identifies a request; `in_reply_to` is the request that this message answers. When
 * adding a field to a copied body, write the field before the spread: after it, V8 takes twenty times as long.
 */
export interface Body {
  readonly type: string
  readonly msg_id?: number
  readonly in_reply_to?: number
  /** Must be JSON-serializable. */
  readonly [field: string]: unknown
}

export interface Message {
  /** A node's name, or a client's: `c1`, `c2`, … */
  readonly src: string
  readonly dest: string
  readonly body: Body
}

/**
 * A node's disk: named values and named logs. Writes are visible at once and survive a kill. A power failure drops
 * unsynced writes, but may keep the earliest of them. Values must be JSON-serializable. Callers must not modify a value
 * after passing it.
 */
export interface Storage {
  /** Undefined if nothing was written under this name. */
  get(name: string): unknown
  put(name: string, value: unknown): void
  /** All records of a log, oldest first. */
  entries(log: string): readonly unknown[]
  append(log: string, record: unknown): void
  /** Keeps the first `length` records. */
  truncate(log: string, length: number): void
  /** Calls back, possibly at once, when all earlier writes are durable. Never calls back if the node ends first. */
  sync(then: () => void): void
}

/** A program's environment. */
export interface World {
  /** The node's own name. */
  readonly self: string
  /** All nodes of the system, including this one, in the same order on every node. */
  readonly nodes: readonly string[]
  readonly storage: Storage
  /** Assertions about the program's own state, and invariants across nodes. */
  readonly assert: Assertions
  /** Sends a message, which may be lost, delayed, duplicated or reordered. */
  send(dest: string, body: Body): void
  /** Calls back after `ms` of the node's monotonic time. Returns a function that cancels it. */
  after(ms: number, callback: () => void): () => void
  /** The node's wall clock, ms since 1970. It may be wrong, jump or run backwards. */
  now(): number
  /** The monotonic clock that `after` uses, in ms. It continues while the node is frozen. */
  steady(): number
  /** A number in [0, 1). */
  random(): number
  /** Writes a line to the node's log. */
  log(line: string): void
}

export interface Program {
  receive(message: Message): void
}

/** Starts a node with the contents of its disk, which is empty at the first start. */
export type StartProgram = (world: World) => Program
