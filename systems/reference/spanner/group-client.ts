/**
 * Sends requests to group leaders, and follows redirects from other replicas. A request is resent until it is answered
 * or cancelled, so it may arrive more than once.
 */
import type { Message, World } from '../../../harness/index.ts'
import { uniqueName } from '../shared/world.ts'
import type { GroupRequest } from './messages.ts'
import { listGroupReplicas } from './placement.ts'

/** How long a server may take to answer before the next one is asked, ms. */
const ANSWER_MS = 150
/** The pause before the next server is asked when no leader is known, ms. */
const NEXT_MS = 20

interface OpenRequest {
  readonly group: string
  readonly request: GroupRequest
  readonly answered: (answer: unknown) => void
  target: string
  cancelTimer: () => void
}

export class GroupClient {
  private readonly run: string
  private requests = 0
  private readonly open = new Map<string, OpenRequest>()
  /** Group → the leader that answered last. */
  private readonly leaders = new Map<string, string>()

  constructor(private readonly world: World) {
    this.run = uniqueName(world)
  }

  /** @returns a function that cancels the request */
  ask(group: string, request: GroupRequest, answered: (answer: unknown) => void): () => void {
    const id = `${this.run}/${++this.requests}`
    const target = this.leaders.get(group) ?? listGroupReplicas(group, this.world.nodes)[0]!
    this.open.set(id, { group, request, answered, target, cancelTimer: () => {} })
    this.send(id)
    return () => this.end(id)
  }

  /** Sends a request once, if a leader is known, and expects no reply. */
  tell(group: string, request: GroupRequest): void {
    const target = this.leaders.get(group)
    if (target !== undefined)
      this.world.send(target, {
        type: 'ask',
        tablet: group,
        request: request,
      })
  }

  /** @returns whether the message was a reply for this client */
  receive({ src, body }: Message): boolean {
    if (body.type !== 'answer' && body.type !== 'redirect') return false
    const id = body.id as string
    const open = this.open.get(id)
    if (open === undefined) return true
    if (body.type === 'answer') {
      this.end(id)
      this.leaders.set(open.group, src)
      open.answered(body.answer ?? null)
    } else if (open.target === src) {
      const { leader } = body
      const isKnown = typeof leader === 'string' && leader !== src
      open.target = isKnown ? leader : this.serverAfter(open)
      open.cancelTimer()
      open.cancelTimer = this.world.after(isKnown ? 1 : NEXT_MS, () => this.send(id))
    }
    return true
  }

  private send(id: string): void {
    const open = this.open.get(id)
    if (open === undefined) return
    const request = open.request
    this.world.send(open.target, { type: 'ask', id, tablet: open.group, request })
    open.cancelTimer()
    open.cancelTimer = this.world.after(ANSWER_MS, () => {
      open.target = this.serverAfter(open)
      this.send(id)
    })
  }

  private serverAfter({ group, target }: OpenRequest): string {
    const replicas = listGroupReplicas(group, this.world.nodes)
    return replicas[(replicas.indexOf(target) + 1) % replicas.length]!
  }

  private end(id: string): void {
    this.open.get(id)?.cancelTimer()
    this.open.delete(id)
  }
}
