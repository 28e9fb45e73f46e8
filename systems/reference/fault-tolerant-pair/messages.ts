/** Messages between the hosts and the shared storage. */
import type { LockOrStoreRequest } from '../shared/locks.ts'

/** A log entry: an input of the virtual machine, and the nondeterministic choice made while executing it. */
export interface Input {
  readonly request: LockOrStoreRequest
  /** In [0, 1): which of the waiting clients gets a lock that becomes free. */
  readonly choice: number
}

/** A host's role. Each new backup starts a new pair, with the next number. */
export interface Assignment {
  readonly pair: number
  /** `alone` has won the test-and-set of its pair, `halted` has lost it. */
  readonly role: 'primary' | 'backup' | 'alone' | 'halted'
}

/** New log entries from the primary; without any it is a heartbeat. */
export interface LogMessage {
  readonly pair: number
  readonly prevIndex: number
  readonly inputs: readonly Input[]
}

/** The state of the virtual machine after an input, for the backup of a new pair. */
export interface Clone {
  readonly pair: number
  readonly index: number
  readonly state: unknown
}

/** The answer to a test-and-set. */
export interface Winner {
  readonly pair: number
  readonly winner: string
}
