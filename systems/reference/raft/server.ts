/**
 * The key-value store that the Raft system replicates: writes are commands in the log, reads ask the leader (Raft,
 * section 8).
 */
import type { Message, Program, World } from '../../../harness/index.ts'
import { redirect, refuse, reply, replyResult, replyUnknown } from '../shared/replies.ts'
import { type Request, type Result, Store } from '../shared/store.ts'
import type { Bug } from './bugs.ts'
import type { Completion, RaftOptions } from './interfaces.ts'
import type { MembershipChange } from './membership.ts'
import { RaftNode } from './node.ts'

export class RaftServer implements Program {
  private readonly store = new Store()
  private readonly raft: RaftNode<Request, Result>
  private readonly has = (bug: Bug): boolean => this.options.bug === bug

  constructor(
    private readonly world: World,
    private readonly options: RaftOptions,
  ) {
    const { store } = this
    const machine = {
      apply: (request: Request) => store.apply(request),
      snapshot: () => store.snapshot(this.has('RA9') ? 'sessions' : undefined),
      restore: (snapshot: unknown) => store.restore(snapshot),
    }
    this.raft = new RaftNode(world, machine, options)
  }

  receive(message: Message): void {
    const { world, raft } = this
    const { type } = message.body
    if (type === 'members') {
      const { voters, learners } = raft.configuration
      reply(world, message, { type: 'members_ok', voters, learners })
    } else if (type === 'status')
      reply(world, message, { type: 'status_ok', leads: raft.leads, term: raft.currentTerm })
    else if (type !== 'request' && type !== 'change') raft.receive(message)
    else if (!raft.leads) redirect(world, message, raft.knownLeader)
    else if (type === 'change') this.changeMembership(message)
    else this.execute(message, message.body.request as Request)
  }

  private execute(message: Message, request: Request): void {
    const { world, raft, store } = this
    const { command } = request
    if (command.f === 'read') {
      const read = (): Result => ({ value: store.read(command.key) })
      if (this.has('RA3')) replyResult(world, message, read())
      else raft.confirmLeadership(this.replyTo(message, read))
    } else if (this.has('RA4')) {
      replyResult(world, message, store.predict(command))
      raft.propose(request, { done: () => {}, lost: () => {} })
    } else
      raft.propose(
        request,
        this.replyTo(message, (result) => result),
      )
  }

  private changeMembership(message: Message): void {
    const done = this.replyTo<void>(message, () => ({ value: null }))
    if (!this.raft.changeMembership(message.body as unknown as MembershipChange, done)) {
      const text = 'another change is under way, or no voter would be left'
      refuse(this.world, message, 'temporarily-unavailable', text)
    }
  }

  private replyTo<R>(message: Message, resultOf: (outcome: R) => Result): Completion<R> {
    return {
      done: (outcome) => replyResult(this.world, message, resultOf(outcome)),
      lost: () => replyUnknown(this.world, message),
    }
  }
}
