/** What a history records about the final reads and the probe of actions. */

/** The calls of one action at one replica. */
export interface ProbedAction {
  readonly action: string
  readonly replica: string
  readonly attempts: number
  readonly successes: number
  /** The last error or refusal. */
  readonly failure?: string
  /** Whether that was a refusal. */
  readonly isRefused?: boolean
  /**
   * Set if all its inputs have come from calls before the probe. A call with an unknown outcome may have outdated them.
   */
  readonly hasOldInputs?: boolean
  /** Set if its input never had anything to pick. */
  readonly isUnsent?: boolean
  /** The message of an assertion that the action has failed. */
  readonly assertion?: string
}

/** How final reads have ended that went on beyond the settling time. */
export interface Settling {
  /** `progressing`: they have ended, as at their upper bound, although the system still made progress. */
  readonly outcome: 'recovered' | 'progressing' | 'stuck'
  /** When the reads began that show this; ns. */
  readonly at: number
}
