/** A service whose state is replicated with Raft, for systems that build on one. */
import type { Body, Message, World } from '../../../harness/index.ts'
import { RaftNode } from '../raft/node.ts'
import type { StateMachine } from './logged-machine.ts'
import { redirect, reply } from './replies.ts'
import { type Answer, type Task, type Tasks, waitFor } from './tasks.ts'

const options = { bug: 'none', electionMs: 150, snapshotAfter: 500 } as const

export class ReplicatedService<Command, Result> {
  private readonly raft: RaftNode<Command, Result>
  /** Whether this replica is the leader and has applied every entry that earlier leaders committed. */
  isServing = false

  constructor(
    private readonly world: World,
    replicas: readonly string[],
    machine: StateMachine<Command, Result>,
    onLeading: () => void,
  ) {
    this.raft = new RaftNode({ ...world, nodes: replicas }, machine, options, {
      onLeading: () => {
        this.isServing = true
        onLeading()
      },
      onDeposed: () => {
        this.isServing = false
      },
    })
  }

  /**
   * Handles Raft and status messages, and redirects clients if this replica is not the leader. Returns true if the
   * message is a client request that the caller must serve.
   */
  admits(message: Message): boolean {
    const { type, msg_id } = message.body
    if (type === 'status') reply(this.world, message, { type: 'status_ok', leads: this.isServing })
    else if (msg_id === undefined) this.raft.receive(message)
    else if (this.isServing) return true
    else redirect(this.world, message, this.raft.knownLeader)
    return false
  }

  /** Replicates and applies a command. Undefined if the outcome is unknown. */
  execute(command: Command): Task<Answer<Result>> {
    return waitFor<Answer<Result>>((done) => {
      const lost = () => done(undefined)
      if (!this.raft.propose(command, { done, lost })) lost()
    })
  }

  /** Confirms with a majority that this replica is still the leader, and hence that its state is current. */
  confirm(): Task<boolean> {
    return waitFor<boolean>((resume) => {
      const lost = () => resume(false)
      if (!this.raft.confirmLeadership({ done: () => resume(true), lost })) lost()
    })
  }
}

/** A client through which another node calls a `ReplicatedService`. */
export class ServiceClient {
  private target: string

  constructor(
    private readonly tasks: Tasks,
    private readonly replicas: readonly string[],
  ) {
    this.target = replicas[0]!
  }

  /** Repeats a request until the leader answers it. */
  *call<T = object>(body: Body): Task<T> {
    const { tasks, replicas } = this
    for (;;) {
      const answer = yield* tasks.ask(this.target, body)
      if (answer !== undefined && answer.type !== 'error') return answer as T
      const next = replicas[(replicas.indexOf(this.target) + 1) % replicas.length]!
      this.target = (answer?.leader as string | undefined) ?? next
      yield* tasks.sleep(20)
    }
  }
}
