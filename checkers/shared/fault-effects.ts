/** What a fault does, in the terms that the engine, the checkers and the reports read instead of its name or plan. */

/** The effects of one episode. Most faults have none of them. */
export type FaultEffects = {
  /**
   * The targets lose their unsynced writes. With `possible`, the fault counts as installed before the power has failed,
   * so it may never fail.
   */
  readonly powerFailure?: 'certain' | 'possible'
  /** The fault changes clocks. It sets them this far ahead; 0 if it only changes their speed. */
  readonly clockShiftMs?: number
  /** Calls on the targets' data folder fail, because the disk is `full` or because it is `broken`. */
  readonly diskError?: 'full' | 'broken'
  /** No call of a living process fails, so the fault's `harm` excuses only an orderly exit. */
  readonly failsNoCall?: true
  /** The fault makes links or disks slower, which only makes likelier what can always happen. */
  readonly slows?: 'links' | 'disk'
  /** The targets freeze. To its peers, such a node is a link that accepts connections and never answers. */
  readonly freezes?: true
  /** The fault holds something back until it is healed, and loses nothing. */
  readonly onlyDelays?: true
  /** The fault may exceed what the system claims to survive, because the user has asked for that. */
  readonly isForced?: true
  /** The fault acts at a request that begins with these words. */
  readonly atRequest?: string
  /** The fault acts at one system call, which its evidence names. */
  readonly atSystemCall?: true
}
