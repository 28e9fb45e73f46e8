/**
 * The coordinator's side of two-phase commit for one transaction (Gray 1978; Bernstein, Hadzilacos, Goodman 1987,
 * section 7.4). All participants prepare, the decision is logged at the transaction's home shard, and the decision is
 * then sent to each participant until it acknowledges. The client gets its reply after two round trips (prepare and
 * log), or three if the commit needs a timestamp.
 *
 * The coordinator does not log aborts (section 7.6, presumed abort). For example, if it crashes after the prepares, the
 * in-doubt participants find no decision at the home shard, and abort.
 */
import type { World } from '../../../harness/index.ts'
import type { HasBug } from './bugs.ts'
import type { Outcome, TransactionPart } from './commands.ts'
import { getHomeShard } from './placement.ts'
import type { ShardClient } from './shard-client.ts'

/** How long the participants may take to prepare, ms. */
const PREPARE_MS = 600
/** How long an abort is retried, ms. A participant that misses it asks the home shard later. */
const ABORT_MS = 100

export interface CommitOptions {
  readonly world: World
  readonly shards: ShardClient
  readonly has: HasBug
  readonly transaction: string
  /** Shard → the transaction's part there. */
  readonly parts: ReadonlyMap<string, TransactionPart>
  /** The number of the coordinator's oldest transaction that has not yet ended on all nodes. */
  readonly open: () => number
  /** The shard that assigns the commit timestamp, if one is needed. */
  readonly clock: string | undefined
  readonly onDecided: (outcome: Outcome) => void
  /** Called when all participants have acknowledged a commit, or at once for an abort. */
  readonly onEnded: () => void
}

export class TwoPhaseCommit {
  private isPreparing = true
  private readonly unprepared: Set<string>
  private readonly cancels: (() => void)[] = []

  constructor(private readonly options: CommitOptions) {
    this.unprepared = new Set(options.parts.keys())
  }

  /** Phase 1: asks all participants to prepare. */
  start(): void {
    const { world, shards, parts, open } = this.options
    for (const [shard, part] of parts) {
      const question = { f: 'prepare', part, open: open() } as const
      const cancel = shards.ask(shard, question, ({ prepared }) => {
        if (prepared) this.notePrepared(shard)
        else this.abort()
      })
      this.cancels.push(cancel)
    }
    this.cancels.push(world.after(PREPARE_MS, () => this.abort()))
  }

  /**
   * Aborts the transaction. Does nothing once all participants have prepared, because the commit may already be logged.
   */
  abort(): void {
    if (!this.isPreparing) return
    this.endPreparing()
    this.finish({ kind: 'abort' })
  }

  private notePrepared(shard: string): void {
    this.unprepared.delete(shard)
    if (!this.isPreparing || this.unprepared.size > 0) return
    this.endPreparing()
    const { shards, clock } = this.options
    if (clock === undefined) this.decide(0)
    else shards.ask(clock, { f: 'timestamp' }, ({ time }) => this.decide(time))
  }

  private endPreparing(): void {
    this.isPreparing = false
    for (const cancel of this.cancels) cancel()
  }

  /** Logs the decision to commit. An in-doubt participant may have logged an abort first, which then wins. */
  private decide(at: number): void {
    const { shards, transaction, open, has } = this.options
    const outcome = { kind: 'commit', at } as const
    const home = getHomeShard(transaction)
    const question = { f: 'decide', transaction, outcome, open: open() } as const
    if (has('TX3')) this.finish(outcome, () => shards.ask(home, question, () => {}))
    else shards.ask(home, question, (decided) => this.finish(decided.outcome))
  }

  /** Phase 2: a commit is resent until all participants have acknowledged it, an abort only for `ABORT_MS`. */
  private finish(outcome: Outcome, then = (): void => {}): void {
    const { world, shards, transaction, parts, onDecided, onEnded } = this.options
    onDecided(outcome)
    const isCommit = outcome.kind === 'commit'
    const unacknowledged = new Set(parts.keys())
    for (const shard of parts.keys()) {
      const cancel = shards.ask(shard, { f: 'finish', transaction, outcome }, () => {
        unacknowledged.delete(shard)
        if (!isCommit || unacknowledged.size > 0) return
        then()
        onEnded()
      })
      if (!isCommit) world.after(ABORT_MS, cancel)
    }
    if (!isCommit) onEnded()
  }
}
