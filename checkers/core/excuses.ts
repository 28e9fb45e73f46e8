/**
 * Every way in which schism lets something pass. An excuse applies only with its evidence, and each use is counted
 * wherever a result is shown. Each entry has a broken system that fails to hide behind it (`testExcuse`).
 */

export interface Excuse {
  /** What has passed, as a clause: "a node stopped after a fault of its disk". */
  readonly says: string
  /** The evidence without which it does not pass. */
  readonly needs: string
  /** Set if the excuse is for something that went wrong in a run, and not for a gap of the test. Its logs are kept. */
  readonly isForFailure?: true
}

export const excuses = {
  // Processes and assertions
  'finished-job': {
    says: 'a service ended, and counts as a job that has done its work',
    needs: 'exit code 0, from a service that no client calls',
    isForFailure: true,
  },

  // Findings

  // Applications

  // Deployments

  // Searches
} as const satisfies Record<string, Excuse>

export type ExcuseName = keyof typeof excuses

export interface UsedExcuse {
  readonly name: ExcuseName
  /** How many exits, violations, fields or runs it has excused. */
  readonly count: number
  /** One of them, in words: "recovers after 91 s". */
  readonly detail?: string
}

/** Adds up the uses of each excuse, and keeps the first detail. */
export const mergeExcuses = (used: readonly UsedExcuse[]): UsedExcuse[] =>
  [...Map.groupBy(used, ({ name }) => name).values()].map((uses) => ({
    ...(uses.find(({ detail }) => detail !== undefined) ?? uses[0]!),
    count: uses.reduce((sum, { count }) => sum + count, 0),
  }))

export const isForFailure = ({ name }: Pick<UsedExcuse, 'name'>): boolean => 'isForFailure' in excuses[name]
