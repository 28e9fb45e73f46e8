/**
 * A shard's state machine: committed versions, prepared transactions, and the outcomes of the transactions whose home
 * shard this is. The first proposed outcome wins, whichever node proposes it. An in-doubt participant can therefore
 * resolve a transaction after its coordinator has failed (Gray & Lamport, "Consensus on Transaction Commit", 2006,
 * section 3).
 */
import type { StateMachine } from '../shared/logged-machine.ts'
import { type Version, Versions } from '../shared/transactions/versions.ts'
import type { HasBug } from './bugs.ts'
import type { Command, Outcome, ReadVersion, Result, TransactionPart } from './commands.ts'
import { OutcomeMemory } from './outcome-memory.ts'

/**
 * How many recent outcomes are kept per coordinator, for clients that ask again after the coordinator has restarted.
 */
const KEPT_OUTCOMES = 100

/** Checks whether a transaction may be prepared at a shard. With two-phase locking, the check always passes. */
export type Validator = (part: TransactionPart, machine: ShardMachine) => boolean

export interface WrittenVersion extends Version {
  /** The transaction that wrote it. */
  readonly writer: string
}

export interface MachineOptions {
  readonly has: HasBug
  readonly validate: Validator
  /** How many versions of a key are kept. */
  readonly versions: number
}

export class ShardMachine implements StateMachine<Command, Result> {
  readonly has: HasBug
  readonly versions: Versions<WrittenVersion>
  private prepared = new Map<string, TransactionPart>()
  private readonly finished = new OutcomeMemory<true>()
  private readonly outcomes = new OutcomeMemory<Outcome>()
  private time = 0

  constructor(private readonly options: MachineOptions) {
    this.has = options.has
    this.versions = new Versions((all) => all.slice(-options.versions))
  }

  get preparedParts(): readonly TransactionPart[] {
    return [...this.prepared.values()]
  }

  isPrepared(transaction: string): boolean {
    return this.prepared.has(transaction)
  }

  /** Whether a transaction is known to have ended here. */
  isFinished(transaction: string): boolean {
    return this.finished.get(transaction) !== undefined
  }

  /** For seeded bug TX11: the latest version of a key, committed or not. */
  uncommitted(key: string): WrittenVersion | undefined {
    for (const { transaction, writes } of this.prepared.values()) {
      const write = writes.find(([written]) => written === key)
      if (write !== undefined) return { value: write[1], writer: transaction, at: this.time }
    }
    return this.versions.latest(key)
  }

  /** Whether every read and every scan would still return the same versions. */
  isCurrent({ reads, scans }: Pick<TransactionPart, 'reads' | 'scans'>): boolean {
    const isLatest = ([key, writer]: ReadVersion): boolean => writer === (this.versions.latest(key)?.writer ?? null)
    return (
      reads.every(isLatest) &&
      scans.every(([partition, rows]) => rows.length === this.versions.rowsOf(partition).length && rows.every(isLatest))
    )
  }

  apply(command: Command): Result {
    switch (command.f) {
      case 'prepare':
        return { prepared: this.prepare(command.part, command.open) }
      case 'decide':
        return { outcome: this.decide(command) }
      case 'finish':
        this.finish(command.transaction, command.outcome)
        return {}
      case 'timestamp':
        return { time: ++this.time }
    }
  }

  /** Drops all prepared transactions. Only seeded bug TX1 calls this. */
  forgetPrepared(): void {
    this.prepared.clear()
  }

  snapshot() {
    return {
      versions: this.versions.snapshot(),
      prepared: this.preparedParts,
      finished: this.finished.snapshot(),
      outcomes: this.outcomes.snapshot(),
      time: this.time,
    }
  }

  restore(snapshot: ReturnType<ShardMachine['snapshot']>): void {
    this.versions.restore(snapshot.versions)
    this.prepared = new Map(snapshot.prepared.map((part) => [part.transaction, part]))
    this.finished.restore(snapshot.finished)
    this.outcomes.restore(snapshot.outcomes)
    this.time = snapshot.time
  }

  private prepare(part: TransactionPart, open: number): boolean {
    const { transaction } = part
    this.finished.forgetBefore(transaction, open)
    if (this.prepared.has(transaction)) return true
    // A late duplicate of a prepare must not reopen a transaction that has ended.
    if (this.isFinished(transaction)) {
      if (!this.has('TX4')) return false
    } else if (!this.options.validate(part, this)) return false
    this.prepared.set(transaction, part)
    return true
  }

  private decide({ transaction, outcome, open }: Extract<Command, { f: 'decide' }>): Outcome {
    this.outcomes.forgetBefore(transaction, open - KEPT_OUTCOMES)
    const decided = this.outcomes.get(transaction)
    if (decided === 'forgotten') return { kind: 'forgotten' }
    if (decided === undefined) this.outcomes.set(transaction, outcome)
    return decided ?? outcome
  }

  private finish(transaction: string, outcome: Outcome): void {
    const part = this.prepared.get(transaction)
    this.finished.set(transaction, true)
    this.prepared.delete(transaction)
    if (part === undefined || outcome.kind !== 'commit') return
    for (const [key, value] of part.writes) this.versions.add(key, { value, writer: transaction, at: outcome.at })
  }
}
