/** Membership changes: adds nodes to the tested system and removes them. */

/** The member list of one node. */
export interface MemberList {
  /** The active members. */
  readonly members: readonly string[]
  /** Members that were added and have not started yet. */
  readonly pending: readonly string[]
  /** The system's internal name for each node. A replaced node gets a new one. */
  readonly identities: Readonly<Record<string, string>>
}

/**
 * The cluster's current membership: the list on which a majority of the listed members agree, or else the most common
 * list. One node's list is not enough, because a leader may report a change before it commits.
 */
export interface Members extends MemberList {
  /** The member list of each node that answers. */
  readonly views: Readonly<Record<string, MemberList>>
}

export interface Membership {
  /** @throws EnvironmentError if no node answers */
  view(): Promise<Members>
  /**
   * Adds a node with an empty data folder to the system and starts it. Returns once the system counts it as a full
   * member. @throws EnvironmentError with the system's reason, if the change is still undecided after 30 s
   */
  add(node: string): Promise<void>
  /**
   * Removes a node from the system, kills it and deletes its data. `check` runs first, while no other change is in
   * progress, and may throw to veto the removal.
   * @throws the same errors as `add`, and any error from `check`
   */
  remove(node: string, check?: (before: Members) => void): Promise<void>
  /** Runs another action that takes a voter away, such as wiping a disk, while no other change is in progress. */
  runExclusively<T>(change: () => Promise<T>): Promise<T>
  /**
   * Sends a change request to one node without waiting for the change to happen. @throws if the node refuses or does
   * not answer
   */
  ask(via: string, change: 'add' | 'remove', node: string): Promise<void>
  /** Nodes that can be added: first those removed earlier, then spare nodes. */
  outside(): Promise<readonly string[]>
  /**
   * Restores the original membership. Nodes that lost their data are removed and added again; nodes that are only
   * down are left alone. Idempotent.
   */
  restore(): Promise<void>
}
