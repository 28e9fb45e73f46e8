/**
 * Lists every constraint that a level puts on the order of a few transactions, each with a readable reason. The
 * transactions are named T1, T2, … in invocation order. O(transactions² + reads · writers)
 */
import { NONE } from '../../../core/history/typed-arrays.ts'
import { pluralize } from '../../../shared/format.ts'
import { PASS, PROCESS, REALTIME, RW, WR, WW } from '../../../shared/relations.ts'
import { NULL_CODE } from '../columns.ts'
import { formatKey, formatRead, formatValue } from '../describe.ts'
import { type FootprintSubset, listRowIndexes, mustPrecede, NEVER } from './footprints.ts'
import { EventNumbering, type LevelDefinition, SESSION } from './levels.ts'
import type { CommitOrderProblem } from './read-footprints.ts'

/**
 * An ordering constraint: event `from` precedes event `to`. The events are begins and commits, numbered by
 * `EventNumbering`. If `from` equals `to`, the fact only contributes its text to the proof.
 */
export interface OrderingFact {
  readonly from: number
  readonly to: number
  readonly relation: number
  readonly why: string
}

/** One option of a `OrderingChoice`. The proof prints its `why` when all other options are ruled out. */
export interface ChoiceAlternative extends OrderingFact {
  /** The text used when a case split assumes this alternative. */
  readonly assumed: string
  /**
   * Set if the alternative must not be added as an edge. Under parallel snapshot isolation, "R did not see V" does not
   * order R before V.
   */
  readonly isNoEdge?: boolean
  /** Further constraints that apply only if this alternative is chosen. */
  readonly choices?: readonly OrderingChoice[]
}

/** A disjunction: at least one of the alternatives must hold. */
export interface OrderingChoice {
  readonly question: string
  readonly alternatives: readonly ChoiceAlternative[]
  /** Set if the choice is about which version a read saw. */
  readonly isSource?: true
}

export class OrderingConstraints {
  readonly moments: number
  readonly facts: OrderingFact[] = []
  readonly choices: OrderingChoice[] = []
  private readonly numbers: EventNumbering
  /** For each key, its versions without the initial one. */
  private readonly writtenVersions: readonly number[][]

  constructor(
    private readonly problem: CommitOrderProblem,
    private readonly part: FootprintSubset,
    private readonly level: LevelDefinition,
  ) {
    this.numbers = new EventNumbering(level.view)
    this.writtenVersions = Array.from({ length: part.keys }, () => [])
    for (let version = part.keys; version < part.key.length; version++)
      this.writtenVersions[part.key[version]!]!.push(version)
    this.moments = this.numbers.begin(part.size)
    for (let one = 0; one < part.size; one++) {
      const [from, to] = [this.numbers.begin(one), this.numbers.commit(one)]
      if (from !== to) this.facts.push({ from, to, relation: PASS, why: '' })
    }
    for (let one = 0; one < part.size; one++) {
      for (let before = one - 1; before >= 0; before--) this.addGivenOrder(before, one)
      for (const read of listRowIndexes(part.firstRead, one)) this.addRead(read, one)
    }
    for (let one = part.keys; one < part.key.length; one++)
      for (const other of this.writtenVersions[part.key[one]!]!) if (one < other) this.addWriters(one, other)
  }

  /** Builds the fact "`one` commits before `other` begins". */
  private follows(one: number, other: number, relation: number, why: string): OrderingFact {
    return { from: this.numbers.commit(one), to: this.numbers.begin(other), relation, why }
  }

  private addGivenOrder(one: number, other: number): void {
    const { part, level, facts } = this
    if (!mustPrecede(part, level.given, one, other)) return
    const [first, second] = [transactionName(one), transactionName(other)]
    facts.push(
      mustPrecede(part, SESSION, one, other)
        ? this.follows(one, other, PROCESS, `process ${part.process[one]} performed ${first} before ${second}`)
        : this.follows(one, other, REALTIME, `${first} had ended before ${second} began`),
    )
  }

  private addRead(read: number, reader: number): void {
    const { part } = this
    const source = part.source[read]!
    const versions = source >= 0 ? [source] : part.candidates[~source]!
    const alternatives = versions
      .filter((version) => part.writer[version] !== reader)
      .map((version) => this.readFrom(read, reader, version))
    if (source >= 0) {
      this.facts.push(alternatives[0]!)
      this.choices.push(...alternatives[0]!.choices!)
      return
    }
    const sources = versions.filter((version) => part.writer[version] !== reader)
    const listed = sources.map((version) => this.nameVersion(version)).join(' or ')
    const count = part.hidden.get(read)
    const order = this.level.given === SESSION ? 'the order of its process' : 'real time'
    const hidden =
      count === undefined
        ? ''
        : ` (${order} rules out ${pluralize(count, 'version')} that would fit: each came later or had been overwritten)`
    const question =
      sources.length === 0
        ? `${this.describeRead(read, reader)}, which no committed version explains${hidden}`
        : `${this.describeRead(read, reader)}, so it saw ${listed}${hidden}`
    this.choices.push({ question, alternatives, isSource: true })
  }

  /**
   * Builds the alternative "this read saw `version`". Each other write of the key must then come before that version or
   * after the read.
   */
  private readFrom(read: number, reader: number, version: number): ChoiceAlternative {
    const { part, numbers } = this
    const writer = part.writer[version]!
    const saw = `${this.describeRead(read, reader)} ${part.readAt[read]! < 0 ? 'because it saw' : 'from'} ${this.nameVersion(version)}`
    const others = this.writtenVersions[part.readKey[read]!]!.filter(
      (other) => other !== version && part.writer[other] !== reader,
    )
    const choices = (this.level.view === 'committed' ? [] : others).map((other): OrderingChoice => {
      const overwriter = part.writer[other]!
      const wrote = this.describeWrite(other)
      const key = this.formatKey(other)
      const unseen: ChoiceAlternative = {
        from: numbers.begin(reader),
        to: numbers.commit(overwriter),
        relation: RW,
        why: `${saw}, and ${transactionName(overwriter)} later ${wrote}`,
        assumed: `${transactionName(overwriter)} wrote ${key} after ${transactionName(reader)} had read it`,
        isNoEdge: this.level.view === 'parallel',
      }
      if (writer === NONE) return { question: saw, alternatives: [unseen] }
      const older: ChoiceAlternative = {
        from: numbers.commit(overwriter),
        to: numbers.commit(writer),
        relation: WW,
        why: `${saw}, although ${transactionName(overwriter)} ${wrote} before that read`,
        assumed: `${transactionName(overwriter)} wrote ${key} before ${transactionName(writer)} did`,
      }
      const question = `${saw}, so ${transactionName(overwriter)} did not write ${key} between them`
      return { question, alternatives: [older, unseen] }
    })
    const begin = numbers.begin(reader)
    const from = writer === NONE ? begin : numbers.commit(writer)
    return { from, to: begin, relation: WR, why: saw, assumed: saw, choices }
  }

  private addWriters(version: number, otherVersion: number): void {
    const { part, level, numbers } = this
    const { rank, writer } = part
    if (rank !== undefined && Math.min(rank[version]!, rank[otherVersion]!) !== NEVER) {
      const ordered = [version, otherVersion].sort((a, b) => rank[a]! - rank[b]!)
      const [one, other] = [writer[ordered[0]!]!, writer[ordered[1]!]!]
      const where = rank[ordered[1]!] === NEVER ? 'without' : 'before'
      const why = `a read of ${this.formatKey(version)} shows ${transactionName(one)}'s append ${where} ${transactionName(other)}'s`
      const fact = this.follows(one, other, WW, why)
      this.facts.push(level.view === 'prefix' ? { ...fact, to: numbers.commit(other) } : fact)
      return
    }
    if (level.view !== 'snapshot' && level.view !== 'parallel') return
    const key = this.formatKey(version)
    const sees = (one: number, other: number): ChoiceAlternative => {
      const why =
        `both wrote ${key}, so that one of them had to see the other, ` +
        `and ${transactionName(one)} did not see ${transactionName(other)}`
      return {
        ...this.follows(one, other, WW, why),
        assumed: `${transactionName(other)} saw ${transactionName(one)}`,
      }
    }
    const [one, other] = [writer[version]!, writer[otherVersion]!]
    this.choices.push({
      question: `${transactionName(one)} and ${transactionName(other)} both wrote ${key}, so one of them saw the other`,
      alternatives: [sees(one, other), sees(other, one)],
    })
  }

  private nameVersion(version: number): string {
    const writer = this.part.writer[version]!
    return writer === NONE ? 'the initial state' : transactionName(writer)
  }

  private formatKey(version: number): string {
    return formatKey(this.problem.transactions, this.part.originalKey[this.part.key[version]!]!)
  }

  private describeRead(read: number, reader: number): string {
    const { transactions, scans } = this.problem
    const at = this.part.readAt[read]!
    const key = this.formatKey(this.part.readKey[read]!)
    return at < 0
      ? `${transactionName(reader)}'s read of ${scans[~at]!.text} did not return row ${key}`
      : `${transactionName(reader)} read ${key} = ${formatRead(transactions, at)}`
  }

  private describeWrite(version: number): string {
    const { transactions, type } = this.problem
    const code = transactions.value[this.part.writtenAt[version]!]!
    if (code === NULL_CODE) return `deleted ${this.formatKey(version)}`
    const verb = type === 'list-append' ? 'appended' : 'wrote'
    return `${verb} ${formatValue(transactions, code)} to ${this.formatKey(version)}`
  }
}

export const transactionName = (transaction: number): string => `T${transaction + 1}`
