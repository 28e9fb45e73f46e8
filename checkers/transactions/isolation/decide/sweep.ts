/**
 * Checks the graph's current order by replaying it against a store. The first violation becomes a clause for the
 * solver:
 *
 * - R read x from W, but V overwrote it before R began: V commits before W, or R begins before V commits.
 * - Under snapshot isolation, two writers of a key overlap: one commits before the other begins.
 * - Several versions have the value that R read, but none is current: R must have seen one of them.
 *
 * There are reads · writers such clauses, and most are never needed. When the order changes, the sweep rewinds only to
 * the first node that moved, so a history with local conflicts takes linear time.
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import { binarySearch } from '../../../shared/sorting.ts'
import type { SearchBudget } from './budget.ts'
import { isVersionInvisible, MAX_ENUMERATED_VERSIONS, mustPrecede, type TransactionFootprints } from './footprints.ts'
import { EventNumbering, type RequiredOrder, type VisibilityRule } from './levels.ts'
import type { OrderedGraph } from './ordered-graph.ts'
import type { Clause, ClauseLearningSolver } from './solver.ts'

/**
 * How many versions to walk back when looking for writers that must precede a read. This affects speed only: with a
 * lower limit, clauses get longer.
 */
const LOOK_BACK = 32

export class OrderReplayer {
  private readonly moments: EventNumbering
  /** The nodes replayed so far, in order. */
  private readonly done: Int32Array
  private count = 0
  /** For each key: its current version in the replay. */
  private readonly current: Int32Array
  /** For each version: the version that it overwrote. `rewind` uses this to undo commits. */
  private readonly replaced: Int32Array
  /**
   * For each read with several possible sources: a map from each version to the literal "the read saw this version".
   */
  private readonly choices = new Map<number, Map<number, number>>()

  /** @param givenOf for each transaction: whether real-time order, session order or neither is assumed for it */
  constructor(
    private readonly footprints: TransactionFootprints,
    private readonly view: VisibilityRule,
    private readonly assumedOrders: Uint8Array,
    private readonly graph: OrderedGraph,
    private readonly solver: ClauseLearningSolver,
    private readonly budget: SearchBudget,
  ) {
    this.moments = new EventNumbering(view)
    this.done = new Int32Array(graph.size)
    this.current = footprints.key.slice(0, footprints.keys)
    this.replaced = new Int32Array(footprints.key.length)
    budget.hold(this.done.byteLength + this.replaced.byteLength * 2)
  }

  /**
   * Continues the replay, and returns the first clause that the current order violates. The clause's cheapest literal
   * comes first. Undefined if the order is valid.
   */
  findBrokenClause(): Clause | undefined {
    const clause = this.replayFrom(this.graph.changedFrom)
    if (clause !== undefined || this.view !== 'parallel' || this.choices.size === 0) return clause
    // What a transaction saw also depends on the sources of earlier reads, and the solver can change those without
    // moving a node.
    return this.replayFrom(0)
  }

  private replayFrom(position: number): Clause | undefined {
    const { graph, moments, done, current, replaced } = this
    const { size, firstVersion, key } = this.footprints
    this.rewind(position)
    graph.changedFrom = graph.size
    const start = this.count
    let clause: Clause | undefined
    for (; this.count < graph.size; this.count++) {
      const node = graph.nodeAt[this.count]!
      const one = moments.transaction(node)
      done[this.count] = node
      if (one >= size) continue
      if (node === moments.begin(one)) clause = this.checkReads(one)
      else if (this.view === 'snapshot') clause = this.checkWrites(one)
      if (clause !== undefined) break
      if (node !== moments.commit(one)) continue
      for (let version = firstVersion[one]!; version < firstVersion[one + 1]!; version++) {
        replaced[version] = current[key[version]!]!
        current[key[version]!] = version
      }
    }
    this.budget.spend((this.count - start) * 2)
    return clause
  }

  private rewind(position: number): void {
    const { moments, done, current, replaced } = this
    const { size, firstVersion, key } = this.footprints
    while (this.count > position) {
      const node = done[--this.count]!
      const one = moments.transaction(node)
      if (one >= size || node !== moments.commit(one)) continue
      for (let version = firstVersion[one]!; version < firstVersion[one + 1]!; version++)
        current[key[version]!] = replaced[version]!
    }
  }

  private checkWrites(one: number): Clause | undefined {
    const { firstVersion, key, writer } = this.footprints
    const { moments, graph } = this
    for (let version = firstVersion[one]!; version < firstVersion[one + 1]!; version++) {
      const other = writer[this.current[key[version]!]!]!
      if (other === NONE) continue
      const [begin, otherCommit] = [moments.begin(one), moments.commit(other)]
      if (graph.position[otherCommit]! > graph.position[begin]!)
        return {
          literals: this.eitherLiterals(otherCommit, begin, moments.commit(one), moments.begin(other)),
        }
    }
    return undefined
  }

  private checkReads(one: number): Clause | undefined {
    const { firstRead, readKey, source } = this.footprints
    for (let read = firstRead[one]!; read < firstRead[one + 1]!; read++) {
      const version = source[read]!
      if (version === this.current[readKey[read]!]) continue
      const clause = version < 0 ? this.checkCandidates(read, one) : this.checkStale(version, one)
      if (clause !== undefined) return clause
    }
    return undefined
  }

  private checkCandidates(read: number, reader: number): Clause | undefined {
    const { candidates, source, readKey, writer } = this.footprints
    const versions = candidates[~source[read]!]!
    const current = this.current[readKey[read]!]!
    const found = versions[binarySearch(0, versions.length, (at) => versions[at]! >= current)]
    // Under parallel snapshot isolation, a read's source determines what else the reader saw. The solver must therefore
    // pick a source even if the current version matches.
    if (found === current && this.view !== 'parallel') return undefined
    if (this.view === 'committed' && this.hasCommitted(versions, reader)) return undefined
    const choice = this.findChoice(read)
    if (choice === undefined) return this.listCandidates(read, reader)
    const [version, literal] = choice
    if (version === current) return undefined
    const begin = this.moments.begin(reader)
    const commit = writer[version] === NONE ? NONE : this.moments.commit(writer[version]!)
    const clause =
      commit !== NONE && this.graph.position[commit]! > this.graph.position[begin]!
        ? { literals: [this.solver.before(commit, begin)] }
        : this.checkStale(version, reader)
    clause?.literals.push(literal ^ 1)
    return clause
  }

  private hasCommitted(versions: readonly number[], reader: number): boolean {
    const { writer } = this.footprints
    const { position } = this.graph
    return versions.some((one) => writer[one] === NONE || position[writer[one]!]! < position[reader]!)
  }

  private findChoice(read: number): readonly [version: number, literal: number] | undefined {
    for (const choice of this.choices.get(read) ?? []) if (this.solver.isTrue(choice[1])) return choice
    return undefined
  }

  /**
   * Builds the clause "the read saw one of these versions", with the nearest version first. It omits versions that
   * session or real-time order rules out.
   */
  private listCandidates(read: number, reader: number): Clause {
    const { footprints, moments, graph } = this
    const { candidates, source, readKey, writer, keys } = footprints
    const given = this.assumedOrders[reader] as RequiredOrder
    const earlier: number[] = []
    let version = this.current[readKey[read]!]!
    for (
      let left = this.view === 'committed' ? 0 : LOOK_BACK;
      left > 0 && version >= keys && earlier.length < 4;
      left--
    ) {
      if (mustPrecede(footprints, given, writer[version]!, reader)) earlier.push(writer[version]!)
      version = this.replaced[version]!
    }
    const all = candidates[~source[read]!]!
    this.budget.spend(all.length * 2)
    const distance = (one: number): number => {
      const position = one < keys ? -1 : graph.position[moments.commit(writer[one]!)]!
      return Math.abs(graph.position[moments.begin(reader)]! - position)
    }
    const versions = all
      .filter((one) => !isVersionInvisible(footprints, given, one, reader, earlier))
      .sort((a, b) => distance(a) - distance(b))
    const choices = this.choices.get(read) ?? new Map<number, number>()
    this.choices.set(read, choices)
    for (const one of versions) if (!choices.has(one)) choices.set(one, this.solver.addVariable())
    const versionsInProof = all.length <= MAX_ENUMERATED_VERSIONS ? all : versions
    const writers = versionsInProof.filter((one) => one >= keys).map((one) => writer[one]!)
    return {
      literals: versions.map((one) => choices.get(one)!),
      transactions: [reader, ...earlier, ...writers],
      given,
    }
  }

  /** Returns a clause if the level forbids this read of an overwritten version. */
  private checkStale(version: number, reader: number): Clause | undefined {
    if (this.view === 'committed') return undefined
    if (this.view === 'parallel') return this.checkVisibility(version, reader)
    const { moments } = this
    const { writer, key } = this.footprints
    const begin = moments.begin(reader)
    const overwritten = moments.commit(writer[this.current[key[version]!]!]!)
    if (writer[version] === NONE) return { literals: [this.solver.before(begin, overwritten)] }
    return {
      literals: this.eitherLiterals(begin, overwritten, overwritten, moments.commit(writer[version]!)),
    }
  }

  /** The literals of "a before b, or c before d". The one that changes the order least comes first. */
  private eitherLiterals(a: number, b: number, c: number, d: number): number[] {
    const { position } = this.graph
    const one = this.solver.before(a, b)
    const other = this.solver.before(c, d)
    return position[a]! - position[b]! <= position[c]! - position[d]! ? [one, other] : [other, one]
  }

  /**
   * Checks a stale read under parallel snapshot isolation. The read is a violation only if the reader saw the
   * overwriting transaction, through a path of wr and ww edges. The clause then reverses one ww edge, or changes the
   * source of a read on the path.
   */
  private checkVisibility(version: number, reader: number): Clause | undefined {
    const { writer, key } = this.footprints
    const { position } = this.graph
    let next = this.current[key[version]!]!
    for (; this.replaced[next] !== version; next = this.replaced[next]!) this.budget.spend(1)
    const overwriter = writer[next]!
    const seenBy = new Map<number, VisibilityEdge | undefined>([[reader, undefined]])
    for (const one of seenBy.keys()) {
      if (seenBy.has(overwriter)) break
      this.budget.spend(50)
      for (const edge of this.listVisibilityEdges(one, one === reader))
        if (position[edge.seen]! >= position[overwriter]! && !seenBy.has(edge.seen)) seenBy.set(edge.seen, edge)
    }
    if (!seenBy.has(overwriter)) return undefined
    const literals = writer[version] === NONE ? [] : [this.solver.before(overwriter, writer[version]!)]
    const transactions = [overwriter]
    for (let edge = seenBy.get(overwriter); edge !== undefined; edge = seenBy.get(edge.by)) {
      transactions.push(edge.by)
      if (edge.isOverwrite) literals.push(this.solver.before(edge.by, edge.seen))
      else if (edge.choice !== undefined) literals.push(edge.choice ^ 1)
    }
    return { literals: [...new Set(literals)], transactions }
  }

  private listVisibilityEdges(by: number, isNext: boolean): VisibilityEdge[] {
    const { firstRead, source, firstVersion, key, writer } = this.footprints
    const { position } = this.graph
    const edges: VisibilityEdge[] = []
    for (let read = firstRead[by]!; read < firstRead[by + 1]!; read++) {
      const [version, choice] = source[read]! >= 0 ? [source[read]!] : (this.findChoice(read) ?? [])
      if (version !== undefined) edges.push({ seen: writer[version]!, by, choice })
    }
    for (let version = firstVersion[by]!; version < firstVersion[by + 1]!; version++) {
      const before = isNext ? this.current[key[version]!]! : this.replaced[version]!
      edges.push({ seen: writer[before]!, by, isOverwrite: true })
    }
    return edges.filter(({ seen }) => seen !== NONE && position[seen]! < position[by]!)
  }
}

/** A wr or ww edge: transaction `by` read or overwrote a version of transaction `seen`. */
interface VisibilityEdge {
  readonly seen: number
  readonly by: number
  readonly isOverwrite?: true
  /** If the read has several possible sources: the literal that selects this one. */
  readonly choice?: number | undefined
}
