/**
 * Assertions inside a tested system, with the meaning that Antithesis gives them. A failed assertion does not throw:
 * the run continues, so that its history can also show the harm to clients.
 */

/**
 * Invariants that compare a value with earlier ones. Only the simulation checks them; elsewhere they do nothing. Each
 * `message` has its own keys.
 */
export interface Invariants {
  /**
   * Asserts that a key only ever gets one value, such as one leader for a term. The value must be JSON-serializable,
   * and must not be modified later.
   */
  unique(message: string, key: string | number, value: unknown): void
  /**
   * Raises the key's lower bound to this value, such as the last acknowledged index. It never lowers it, and never
   * fails.
   */
  raise(message: string, key: string | number, value: number): void
  /** Asserts that the value is not below the bound that `raise` has set, such as the last index after a restart. */
  atLeast(message: string, key: string | number, value: number): void
  /**
   * Asserts that no other holder has this key now, and holds it for the next `ms` of true time. Each call replaces the
   * holder's earlier one, so 0 releases the key.
   */
  exclusive(message: string, key: string | number, holder: string, ms: number): void
}

/**
 * A program's assertions. The `message` identifies an assertion, so it must be a constant; put values into `details`,
 * which must be JSON-serializable and is read only if the assertion fails.
 * @example
 * ```ts
 * import type { World } from 'schism'
 *
 * export const becomeLeader = ({ assert, self, nodes }: World, term: number, votes: number): void => {
 *   assert.always(2 * votes > nodes.length, 'a leader has a majority', { term, votes })
 *   assert.cluster.unique('a term has one leader', term, self)
 *   assert.sometimes(votes < nodes.length, 'a leader is elected without all votes')
 * }
 * ```
 */
export interface Assertions {
  /** A false condition is a violation. A hunt reports the assertion if it was announced and no run evaluated it. */
  always(condition: boolean, message: string, details?: unknown): void
  /** A false condition is a violation. The assertion need not be evaluated. */
  alwaysOrUnreachable(condition: boolean, message: string, details?: unknown): void
  /** Marks a rare state. A hunt reports the assertion if the condition was true in no run. */
  sometimes(condition: boolean, message: string): void
  /** Marks a rare line. A hunt reports the assertion if it was announced and no run reached it. */
  reachable(message: string): void
  /** Reaching this call is a violation. */
  unreachable(message: string, details?: unknown): void
  /**
   * Declares assertions that some run must reach. Without this, schism cannot know of a call that is never executed.
   */
  announce(...messages: readonly string[]): void
  /** Invariants across all nodes, for the whole run. */
  readonly cluster: Invariants
  /** Invariants of this node. They hold across its restarts, and start afresh when its disk is wiped. */
  readonly node: Invariants
}
