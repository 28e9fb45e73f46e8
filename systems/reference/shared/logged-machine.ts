/** A state machine with its log on disk. */
import type { Assertions, Storage } from '../../../harness/index.ts'

export interface Snapshot {
  /** The last entry that the state includes. */
  readonly index: number
  readonly state: unknown
  /** The view or epoch in which the state was installed; 0 if this server has never had a state. */
  readonly since?: number
}

/** Placeholder until the first state is installed. Nothing is logged before that. */
const NO_STATE = { since: 0, index: 0, state: null }

/**
 * An on-disk log whose prefix is replaced by a snapshot. Each snapshot has its own log file, so writing the snapshot
 * switches to the new file in one atomic step.
 */
export class SnapshotLog<Entry, S extends Snapshot = Required<Snapshot>> {
  snapshot: S
  readonly entries: Entry[]

  constructor(
    private readonly storage: Storage,
    initial = NO_STATE as Snapshot as S,
  ) {
    this.snapshot = (storage.get('snapshot') as S | undefined) ?? initial
    this.entries = [...storage.entries(fileOf(this.snapshot))] as Entry[]
  }

  get lastIndex(): number {
    return this.snapshot.index + this.entries.length
  }

  at(index: number): Entry | undefined {
    return this.entries[index - this.snapshot.index - 1]
  }

  /** At most `count` entries from `index` up to `to`; empty if the entry at `index` has been compacted away. */
  from(index: number, count = this.entries.length, to = this.lastIndex): readonly Entry[] {
    const start = index - this.snapshot.index - 1
    if (start < 0 || to < index) return []
    return this.entries.slice(start, Math.min(start + count, to - this.snapshot.index))
  }

  /** @returns the entry's index */
  append(entry: Entry): number {
    this.entries.push(entry)
    this.storage.append(fileOf(this.snapshot), entry)
    return this.lastIndex
  }

  /** Drops the entries after `index`. */
  truncate(index: number): void {
    this.entries.length = index - this.snapshot.index
    this.storage.truncate(fileOf(this.snapshot), this.entries.length)
  }

  /** Replaces the entries up to `snapshot.index`. */
  compact(snapshot: Omit<S, 'since'>): void {
    // Compacting at the same index would rewrite the current file in place, and a power failure could lose part of it.
    if (snapshot.index === this.snapshot.index) return
    this.replace({ ...this.snapshot, ...snapshot }, this.from(snapshot.index + 1))
  }

  /** Replaces the snapshot and the whole log with the given ones. */
  replace(snapshot: S, entries: readonly Entry[] = []): void {
    const before = this.snapshot
    const file = fileOf(snapshot)
    this.storage.truncate(file, 0)
    for (const entry of entries) this.storage.append(file, entry)
    this.storage.put('snapshot', snapshot)
    if (before.since !== 0 && fileOf(before) !== file) this.storage.truncate(fileOf(before), 0)
    this.snapshot = snapshot
    this.entries.splice(0, this.entries.length, ...entries)
  }
}

const fileOf = ({ since = 0, index }: Snapshot): string => `log-${since}-${index}`

/** A deterministic state machine: replicas that apply the same commands in the same order reach the same state. */
export interface StateMachine<Command, Result> {
  apply(command: Command): Result
  snapshot(): unknown
  restore(snapshot: unknown): void
}

export class LoggedMachine<Entry, Result> {
  readonly log: SnapshotLog<Entry>
  applied: number
  /** The index of the last entry that is synced to disk. */
  synced = 0

  /** @param onApplied receives the result of each entry that `applyUpTo` applies */
  constructor(
    private readonly storage: Storage,
    private readonly machine: StateMachine<Entry, Result>,
    private readonly onApplied: (index: number, result: Result) => void = () => {},
  ) {
    this.log = new SnapshotLog(storage)
    if (this.hasState) machine.restore(this.log.snapshot.state)
    this.applied = this.log.snapshot.index
  }

  /** False for a server that is new or has lost its disk. */
  get hasState(): boolean {
    return this.log.snapshot.since > 0
  }

  /** Replaces the log and the state with a state that another server has sent. */
  install(snapshot: Required<Snapshot>): void {
    this.log.replace(snapshot)
    this.machine.restore(snapshot.state)
    this.applied = snapshot.index
    this.synced = 0
  }

  /** Calls back when the log is synced, unless another state has been installed in the meantime. */
  sync(then: () => void): void {
    const { lastIndex, snapshot } = this.log
    this.storage.sync(() => {
      if (this.log.snapshot.since !== snapshot.since) return
      this.synced = Math.max(this.synced, lastIndex)
      then()
    })
  }

  /** Asserts that every server commits the same entries at the indexes up to `index`. Call it before `applyUpTo`. */
  assertCommitted({ cluster }: Assertions, index: number): void {
    for (let at = this.applied + 1; at <= index; at++)
      cluster.unique('all servers commit one update at an index', at, this.log.at(at))
  }

  applyUpTo(index: number): void {
    while (this.applied < index) {
      const result = this.machine.apply(this.log.at(++this.applied)!)
      this.onApplied(this.applied, result)
    }
  }

  /** Replaces the applied entries by a snapshot once the log is longer than `limit`. */
  compact(limit: number): void {
    if (this.log.entries.length > limit) this.log.compact({ index: this.applied, state: this.machine.snapshot() })
  }
}
