/**
 * Sends a request to several nodes and waits for a quorum of replies. Messages may be lost, so the request is resent to
 * nodes that have not replied; each node's reply counts once. A node that has lost its disk starts a new incarnation,
 * and the replies of its earlier incarnation no longer count.
 */
import type { Body, Message, World } from '../../../harness/index.ts'
import { randomRequestId } from './world.ts'

/** Silent nodes are asked again after this time, ms. */
const RETRY_MS = 150
/** A node that has missed a call is considered unavailable for this long, ms. */
const AWAY_MS = 1000
/** How long a node has to confirm its incarnation, ms. After that, the check must be started again. */
const IDENTIFY_MS = 1000

export interface QuorumCall {
  readonly targets: readonly string[]
  readonly body: (target: string) => Body
  readonly quorum: number
  readonly done: (replies: ReadonlyMap<string, Body>) => void
  /** The call fails after this time, ms. By default it never times out. */
  readonly timeoutMs?: number
  readonly failed?: (replies: ReadonlyMap<string, Body>) => void
  /** Fallback nodes, one of which is asked for each target that does not reply (a sloppy quorum). */
  readonly standIns?: readonly { readonly target: string; readonly body: Body }[]
}

interface OpenCall extends QuorumCall {
  readonly asked: Map<string, Body>
  readonly replies: Map<string, Body>
  cancelRetry: () => void
  cancelTimeout: () => void
}

const nothing = (): void => {}

export class QuorumCalls {
  private readonly open = new Map<number, OpenCall>()
  private readonly incarnations = new Map<string, string>()
  /** Node → the sequence number of the last `identify` request that it has answered. */
  private readonly identified = new Map<string, number>()
  private questions = 0
  /** For each node, the number of times that it failed to reply in time during the last `AWAY_MS`. */
  private readonly missed = new Map<string, number>()
  private last: number

  constructor(private readonly world: World) {
    this.last = randomRequestId(world)
  }

  start(options: QuorumCall): void {
    const id = ++this.last
    const asked = new Map(options.targets.map((target) => [target, options.body(target)]))
    const cancels = { cancelRetry: nothing, cancelTimeout: nothing }
    const call: OpenCall = { ...options, ...cancels, asked, replies: new Map() }
    this.open.set(id, call)
    if (call.targets.length === 0) this.settle(id, call)
    else this.ask(id, call)
    if (options.timeoutMs === undefined || !this.open.has(id)) return
    call.cancelTimeout = this.world.after(options.timeoutMs, () => {
      this.end(id)
      options.failed?.(call.replies)
    })
  }

  /** Handles a reply, which carries the ID of its `call` and the sender's `incarnation`. */
  receiveReply(message: Message): void {
    const { src, body } = message
    const id = body.call as number
    const call = this.open.get(id)
    const isCurrent = body.type === 'identify_ok' || this.isCurrent(message)
    if (call === undefined || !isCurrent || !call.asked.has(src)) return
    call.replies.set(src, body)
    this.settle(id, call)
  }

  /** Whether a message comes from its sender's current incarnation. */
  isCurrent({ src, body }: Message): boolean {
    return !this.incarnations.has(src) || this.incarnations.get(src) === body.incarnation
  }

  isAway(node: string): boolean {
    return this.missed.has(node)
  }

  /**
   * Handles a node's announcement that it has lost its disk and started a new incarnation. The announcement may be
   * stale, since the node may have lost its disk again, so it is verified with `identify`, which only that incarnation
   * answers. Calls back after the answer, once the node's earlier replies have been discarded.
   */
  noteIncarnation(node: string, incarnation: string, then: () => void): void {
    if (this.incarnations.get(node) === incarnation) {
      then()
      return
    }
    const question = ++this.questions
    this.start({
      targets: [node],
      body: () => ({ type: 'identify', incarnation }),
      quorum: 1,
      timeoutMs: IDENTIFY_MS,
      done: () => {
        if (question < (this.identified.get(node) ?? 0)) return
        this.identified.set(node, question)
        if (this.incarnations.get(node) !== incarnation)
          for (const { replies } of this.open.values()) replies.delete(node)
        this.incarnations.set(node, incarnation)
        then()
      },
    })
  }

  private settle(id: number, call: OpenCall): void {
    if (call.replies.size < call.quorum) return
    this.end(id)
    call.done(call.replies)
  }

  private ask(id: number, call: OpenCall): void {
    const { asked, replies, targets, standIns = [] } = call
    for (const [target, body] of asked) if (!replies.has(target)) this.world.send(target, { call: id, ...body })
    call.cancelRetry = this.world.after(RETRY_MS, () => {
      for (const target of asked.keys()) if (!replies.has(target)) this.noteMissed(target)
      const silent = targets.filter((target) => !replies.has(target)).length
      for (const { target, body } of standIns.slice(0, silent)) asked.set(target, body)
      this.ask(id, call)
    })
  }

  private noteMissed(node: string): void {
    this.missed.set(node, (this.missed.get(node) ?? 0) + 1)
    this.world.after(AWAY_MS, () => {
      const missed = this.missed.get(node)! - 1
      if (missed === 0) this.missed.delete(node)
      else this.missed.set(node, missed)
    })
  }

  private end(id: number): void {
    const call = this.open.get(id)
    this.open.delete(id)
    call?.cancelRetry()
    call?.cancelTimeout()
  }
}
