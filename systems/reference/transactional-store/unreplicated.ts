/** The log of a shard on this node, replicated or not. */
import type { Storage } from '../../../harness/index.ts'
import type { Completion } from '../raft/interfaces.ts'
import { LoggedMachine, type StateMachine } from '../shared/logged-machine.ts'

/** The log interface that a shard needs. `RaftNode` also implements it. */
export interface ShardLog<Command, Result> {
  /** The node that serves the shard, as far as this one knows. */
  readonly knownLeader: string | null
  /** Logs and applies a command. Returns false if this node does not serve the shard. */
  propose(command: Command, completion: Completion<Result>): boolean
  /** Calls back when this node is confirmed to serve the shard. @returns false when it does not serve the shard */
  confirmLeadership(completion: Completion<void>): boolean
}

/**
 * A log on a single disk. A command is applied once it and all earlier ones are synced. After a restart, all logged
 * commands are applied, including ones that may not be synced yet, so the shard must not answer before the next sync.
 */
export class UnreplicatedLog<Command, Result> implements ShardLog<Command, Result> {
  readonly knownLeader = null
  private readonly machine: LoggedMachine<Command, Result>
  private readonly waiting = new Map<number, Completion<Result>>()

  constructor(
    private readonly storage: Storage,
    machine: StateMachine<Command, Result>,
    private readonly snapshotAfter: number,
  ) {
    this.machine = new LoggedMachine(storage, machine, (index, result) => {
      const completion = this.waiting.get(index)
      this.waiting.delete(index)
      completion?.done(result)
    })
    if (!this.machine.hasState) this.machine.install({ since: 1, index: 0, state: machine.snapshot() })
    this.applyUpTo(this.machine.log.lastIndex)
  }

  propose(command: Command, completion: Completion<Result>): boolean {
    const index = this.machine.log.append(command)
    this.waiting.set(index, completion)
    this.storage.sync(() => this.applyUpTo(index))
    return true
  }

  confirmLeadership(completion: Completion<void>): boolean {
    completion.done()
    return true
  }

  private applyUpTo(index: number): void {
    this.machine.applyUpTo(index)
    const { applied, log } = this.machine
    if (applied - log.snapshot.index >= this.snapshotAfter) this.machine.compact(0)
  }
}
