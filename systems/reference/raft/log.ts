/**
 * A Raft server's on-disk log. It also tracks the configuration entries, because the latest one is in force even before
 * it is committed.
 */
import type { Storage } from '../../../harness/index.ts'
import { type Snapshot, SnapshotLog } from '../shared/logged-machine.ts'
import type { Configuration } from './membership.ts'

export interface Entry<Command = unknown> {
  readonly term: number
  /** The command for the state machine. It is null in a new leader's no-op entry and in a configuration entry. */
  readonly command: Command | null
  readonly configuration?: Configuration
}

export interface LogSnapshot extends Snapshot {
  readonly term: number
  readonly configuration: Configuration
}

const EMPTY: LogSnapshot = {
  index: 0,
  term: 0,
  state: null,
  configuration: { voters: {}, learners: [] },
}

export class Log<Command = unknown> extends SnapshotLog<Entry<Command>, LogSnapshot> {
  private changes = this.findChanges()

  constructor(storage: Storage) {
    super(storage, EMPTY)
  }

  get lastTerm(): number {
    return this.termAt(this.lastIndex)!
  }

  termAt(index: number): number | undefined {
    return index === this.snapshot.index ? this.snapshot.term : this.at(index)?.term
  }

  /** The last configuration in the log, committed or not. */
  get configuration(): Configuration {
    return this.changes.at(-1)?.configuration ?? this.snapshot.configuration
  }

  /** The log index of the latest configuration, or the snapshot's index if that entry has been compacted. */
  get configuredAt(): number {
    return this.changes.at(-1)?.index ?? this.snapshot.index
  }

  override append(entry: Entry<Command>): number {
    const index = super.append(entry)
    const { configuration } = entry
    if (configuration !== undefined) this.changes.push({ index, configuration })
    return index
  }

  override truncate(index: number): void {
    super.truncate(index)
    this.changes = this.findChanges()
  }

  override replace(snapshot: LogSnapshot, entries: readonly Entry<Command>[]): void {
    super.replace(snapshot, entries)
    this.changes = this.findChanges()
  }

  /** Replaces the entries up to `index` with a snapshot. `state` must be the state as of that index. */
  compactTo(index: number, state: unknown): void {
    const change = this.changes.findLast((one) => one.index <= index)
    const { configuration } = change ?? this.snapshot
    this.compact({ index, term: this.termAt(index)!, state, configuration })
  }

  private findChanges(): { readonly index: number; readonly configuration: Configuration }[] {
    return this.entries.flatMap(({ configuration }, n) =>
      configuration === undefined ? [] : [{ index: this.snapshot.index + 1 + n, configuration }],
    )
  }
}
