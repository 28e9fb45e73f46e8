/** Messages between the hosts and the shared storage. */
import type { LockOrStoreRequest } from '../shared/locks.ts'

/** A log entry: an input of the virtual machine, and the nondeterministic choice made while executing it. */
export interface LoggedInput {
  readonly request: LockOrStoreRequest
  /** A random number in [0, 1) that selects which waiting client gets a released lock. */
  readonly choice: number
}

/** A host's role within a pair. Pairs are numbered, and each new backup starts the next pair. */
export interface RoleAssignment {
  readonly pair: number
  /** After a failure, the host that wins the test-and-set runs `alone`, and the loser is `halted`. */
  readonly role: 'primary' | 'backup' | 'alone' | 'halted'
}

/** New log entries from the primary. A message without entries serves as a heartbeat. */
export interface LogMessage {
  readonly pair: number
  readonly prevIndex: number
  readonly inputs: readonly LoggedInput[]
}

/** A copy of the virtual machine's state as of log index `index`. The primary sends it to a new backup. */
export interface CloneMessage {
  readonly pair: number
  readonly index: number
  readonly state: unknown
}

/** The answer to a test-and-set. */
export interface TestAndSetReply {
  readonly pair: number
  readonly winner: string
}
