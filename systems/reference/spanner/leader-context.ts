/** The state that the components of a group's leader share during one term. */
import type { World } from '../../../harness/index.ts'
import type { Bug } from './bugs.ts'
import type { GroupClient } from './group-client.ts'
import type { LockManager } from './lock-manager.ts'
import type { Outcome } from './messages.ts'
import type { Command, Tablet } from './tablet.ts'
import type { Timestamps } from './timestamps.ts'

export interface LeaderContext {
  readonly world: World
  readonly group: string
  readonly term: number
  readonly tablet: Tablet
  readonly locks: LockManager
  readonly stamps: Timestamps
  readonly groupClient: GroupClient
  has(bug: Bug): boolean
  /** Replicates a command. Calls back when it is applied, unless the term has ended. */
  propose(command: Command, done: (outcome: Outcome) => void): void
  /** Like `World.after`, but does not fire once the term has ended. */
  after(ms: number, callback: () => void): void
  /** Signals that waiting reads may now be answerable. */
  onChange(): void
}

/** The sender of a request. A retried request has the same key. */
export interface Requester {
  readonly key: string
  answer(answer: unknown): void
}
