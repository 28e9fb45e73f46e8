/**
 * A server's time daemon, which polls the time masters (Corbett and others 2012, section 3). There are no GPS receivers
 * here, so every server that knows the time acts as a master for the others.
 *
 * When no server knows the time, the first server starts a new timeline, later than any time that was ever used. Two
 * timelines must never coexist, so it asks all servers twice. If a server reports no time in both rounds, and has
 * neither restarted nor lost the time in between, it had none during that whole interval.
 */
import type { Message, World } from '../../../harness/index.ts'
import { peersOf, uniqueName } from '../shared/world.ts'
import type { Interval, TrueTime } from './true-time.ts'

/** The polling interval of a server that knows the time, and of one that does not, ms. */
const POLL_MS = 2000
const RETRY_MS = 20
/** Replies are accepted only for this many of the most recent polls. */
const KEPT_POLLS = 100

interface NoTimeReply {
  readonly run: string
  /** The server has never used a time beyond this limit. */
  readonly limit: number
}

/** The second round of polls, in which each server confirms that it still does not know the time. */
interface Confirmation {
  readonly question: string
  readonly servers: ReadonlyMap<string, NoTimeReply>
  readonly confirmed: Set<string>
}

export class TimeDaemon {
  private readonly name: string
  private polled = 0
  private lastPollAt = 0
  /**
   * When each poll was sent, by the monotonic clock. Poll IDs are unique across restarts, so replies to old polls match
   * none.
   */
  private readonly polls = new Map<string, number>()
  private noTimeReplies = new Map<string, NoTimeReply>()
  private confirmation: Confirmation | undefined

  constructor(
    private readonly world: World,
    private readonly time: TrueTime,
  ) {
    this.name = uniqueName(world)
    this.tick()
  }

  /** @returns whether the message was for the daemon */
  receive(message: Message): boolean {
    const { type } = message.body
    if (type === 'time') this.answerPoll(message)
    else if (type === 'time_ok') this.receiveTime(message)
    else if (type === 'no_time') this.receiveNoTime(message)
    else if (type === 'confirm_no_time') this.confirmNoTime(message)
    else if (type === 'no_time_confirmed') this.receiveConfirmation(message)
    else return false
    return true
  }

  /** An ID that changes whenever the server restarts or loses the time. */
  private get run(): string {
    return `${this.name}/${this.time.losses}`
  }

  private tick(): void {
    const now = this.world.steady()
    if (this.time.now() === undefined || now - this.lastPollAt >= POLL_MS) this.poll()
    this.world.after(RETRY_MS, () => this.tick())
  }

  private poll(): void {
    this.lastPollAt = this.world.steady()
    const poll = this.nameOfPoll(++this.polled)
    this.polls.set(poll, this.lastPollAt)
    this.polls.delete(this.nameOfPoll(this.polled - KEPT_POLLS))
    for (const name of peersOf(this.world)) this.world.send(name, { type: 'time', poll })
    this.askForConfirmation()
  }

  private nameOfPoll(number: number): string {
    return `${this.name}/${number}`
  }

  private answerPoll({ src, body: { poll } }: Message): void {
    const bounds = this.time.bounds()
    const { run } = this
    const { limit } = this.time
    this.world.send(
      src,
      bounds === undefined ? { type: 'no_time', poll, run, limit } : { type: 'time_ok', poll, ...bounds },
    )
  }

  private receiveTime({ body }: Message): void {
    const { earliest, latest } = body as unknown as Interval
    const sentAt = this.polls.get(body.poll as string)
    if (sentAt !== undefined) this.time.learn({ earliest, latest }, this.world.steady() - sentAt)
  }

  /** Whether this server may start a new timeline: it is the first server, and it does not know the time. */
  private get mayBeginTimeline(): boolean {
    return this.world.self === this.world.nodes[0] && this.time.bounds() === undefined
  }

  private receiveNoTime({ src, body }: Message): void {
    if (!this.mayBeginTimeline || this.confirmation !== undefined) return
    this.noTimeReplies.set(src, body as unknown as NoTimeReply)
    if (this.noTimeReplies.size < peersOf(this.world).length) return
    const question = this.nameOfPoll(this.polled)
    this.confirmation = { question, servers: this.noTimeReplies, confirmed: new Set() }
    this.noTimeReplies = new Map()
    this.polls.clear()
    this.askForConfirmation()
  }

  private askForConfirmation(): void {
    if (!this.mayBeginTimeline) return
    if (peersOf(this.world).length === 0) this.beginTimeline([])
    if (this.confirmation === undefined) return
    const { question, servers } = this.confirmation
    for (const [name, { run }] of servers) this.world.send(name, { type: 'confirm_no_time', run, question })
  }

  private confirmNoTime({ src, body: { run, question } }: Message): void {
    const hasNoTime = this.time.bounds() === undefined && run === this.run
    if (hasNoTime) this.polls.clear()
    this.world.send(src, { type: 'no_time_confirmed', question, hasNoTime })
  }

  private receiveConfirmation({ src, body }: Message): void {
    const { confirmation } = this
    if (confirmation === undefined || confirmation.question !== body.question) return
    const { servers, confirmed } = confirmation
    if (this.time.bounds() !== undefined || body.hasNoTime !== true) this.confirmation = undefined
    else if (confirmed.add(src).size === servers.size) {
      this.confirmation = undefined
      this.beginTimeline([...servers.values()])
      this.world.log('begins a time line')
    }
  }

  private beginTimeline(others: readonly NoTimeReply[]): void {
    const limits = others.map(({ limit }) => limit)
    this.time.startTimeline(Math.max(this.world.now(), this.time.limit, ...limits))
  }
}
