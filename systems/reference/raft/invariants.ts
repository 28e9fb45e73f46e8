/** Raft's safety properties (figure 3 of the paper) and its rules for stable storage (figure 2), as assertions. */
import type { World } from '../../../harness/index.ts'
import type { Entry, Log } from './log.ts'

const TRUNCATES = 'a follower replaces conflicting entries'
const KEEPS_TERM = 'a server keeps its term across a restart'
const KEEPS_ENTRIES = 'a server keeps the entries that it acknowledged in its term'

export class RaftInvariants {
  constructor(private readonly world: World) {
    world.assert.announce(TRUNCATES)
  }

  restarted(term: number, log: Log): void {
    const { node } = this.world.assert
    node.atLeast(KEEPS_TERM, '', term)
    node.atLeast(KEEPS_ENTRIES, term, log.lastIndex)
  }

  voted(term: number, candidate: string): void {
    const { node } = this.world.assert
    node.raise(KEEPS_TERM, '', term)
    node.unique('a server votes for one candidate in a term', term, candidate)
  }

  elected(term: number): void {
    this.world.assert.cluster.unique('a term has one leader', term, this.world.self)
  }

  /** Call it before a follower appends the entry. By induction, this is the Log Matching property. */
  appending({ term }: Entry, log: Log): void {
    const { cluster } = this.world.assert
    const key = `${log.lastIndex + 1} of term ${term}`
    cluster.unique('an entry follows the same entry in all logs', key, log.lastTerm)
  }

  truncating(index: number, commitIndex: number): void {
    const { assert } = this.world
    assert.reachable(TRUNCATES)
    assert.alwaysOrUnreachable(index > commitIndex, 'a committed entry is never removed', {
      index,
      commitIndex,
    })
  }

  acknowledged(term: number, matchIndex: number): void {
    const { node } = this.world.assert
    node.raise(KEEPS_TERM, '', term)
    node.raise(KEEPS_ENTRIES, term, matchIndex)
  }

  applied(index: number, log: Log): void {
    this.world.assert.cluster.unique('all servers apply one entry at an index', index, log.at(index))
  }
}
