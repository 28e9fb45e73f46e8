/**
 * The members of a Raft cluster. They change one server at a time, so any majority before a change overlaps any
 * majority after it (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 4.1). A server is identified by
 * its name and by a random identity that it generates when it starts with an empty disk. A server that has lost its
 * disk has forgotten its votes and its log, so it counts as a different server and must be removed and added again.
 */

export interface Configuration {
  /** The identity of each voting server, by server name. */
  readonly voters: Readonly<Record<string, string>>
  /** Added servers that receive the log but do not vote until they have caught up (section 4.2.1). */
  readonly learners: readonly string[]
}

export type MembershipChange =
  { readonly add: string; readonly remove?: never } | { readonly remove: string; readonly add?: never }

export const isVoter = ({ voters }: Configuration, name: string, identity: unknown): boolean =>
  voters[name] !== undefined && voters[name] === identity

export const isMajority = ({ voters }: Configuration, names: Iterable<string>): boolean => {
  const count = [...names].filter((name) => name in voters).length
  return count > Object.keys(voters).length / 2
}

/**
 * Removes a server, or adds one as a learner. Returns the same object if the configuration already reflects the change.
 */
export const applyChange = (configuration: Configuration, { add, remove }: MembershipChange): Configuration => {
  const { voters, learners } = configuration
  if (remove !== undefined) {
    const { [remove]: removed, ...rest } = voters
    if (removed === undefined && !learners.includes(remove)) return configuration
    return { voters: rest, learners: learners.filter((name) => name !== remove) }
  }
  if (add in voters || learners.includes(add)) return configuration
  return { voters, learners: [...learners, add] }
}

/** Makes a learner a voter. */
export const promote = ({ voters, learners }: Configuration, name: string, identity: string): Configuration => ({
  voters: { ...voters, [name]: identity },
  learners: learners.filter((other) => other !== name),
})
