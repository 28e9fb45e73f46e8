/**
 * The view service decides which server is the primary and which is its backup (MIT 6.824, lab 2 of 2013, part A). A
 * new primary must be a member of the last acknowledged view, because only those servers have all the data. For
 * example, if n1 fails in the view (primary n1, backup n2), the next view is (n2, n3). If n2 also fails before it has
 * acknowledged that view, n3 is not promoted.
 *
 * The lab's service waits forever for the primary to acknowledge a view. This one may abandon an unacknowledged view,
 * which is safe because a primary serves only after it learns that its acknowledgement has arrived.
 */
import type { Message, Program, World } from '../../../harness/index.ts'
import { FailureDetector } from '../shared/failure-detector.ts'
import { reply } from '../shared/replies.ts'
import type { Bug } from './bugs.ts'
import type { CurrentView, Ping, View } from './messages.ts'

const TICK_MS = 10
/** A server counts as dead after this many ticks without a ping. */
const DEAD_TICKS = 10

interface Decision extends CurrentView {
  readonly lastAcknowledged: View | null
}

export class ViewService implements Program {
  private decision: Decision | undefined
  /** The last decision that is synced to disk. Servers are told only this one. */
  private announced: Decision | undefined
  private readonly detector: FailureDetector
  /** Servers that have no copy of the data, because they are new or have lost their disk. */
  private readonly empty = new Set<string>()

  constructor(
    private readonly world: World,
    private readonly servers: readonly string[],
    private readonly bug: Bug | 'none',
  ) {
    this.detector = new FailureDetector(servers, DEAD_TICKS)
    const stored = world.storage.get('view') as Decision | undefined
    this.decision = stored
    world.storage.sync(() => {
      if (stored !== undefined) this.announce(stored)
      this.tick()
    })
  }

  receive(message: Message): void {
    const { body, src } = message
    if (body.type === 'ping') this.receivePing(src, body as unknown as Ping)
    else if (body.type === 'status') reply(this.world, message, { type: 'status_ok', leads: false })
  }

  private receivePing(server: string, { view: number, hasState, isReady }: Ping): void {
    this.detector.heartbeat(server)
    if (hasState) this.empty.delete(server)
    else this.empty.add(server)
    const { view, acknowledged } = this.decision ?? {}
    if (view?.primary === server && view.number === number && isReady && !acknowledged) {
      // A ready primary implies that its backup has the state, even if the backup's own ping has not said so yet.
      this.empty.delete(view.backup ?? '')
      this.decide({ view, acknowledged: true, lastAcknowledged: view })
    }
    this.sendView(server)
  }

  private tick(): void {
    this.detector.tick()
    this.chooseView()
    this.world.after(TICK_MS, () => this.tick())
  }

  /** Starts a new view if the primary or the backup must change, or if the backup has lost its state. */
  private chooseView(): void {
    const { view, lastAcknowledged = null } = this.decision ?? {}
    const trusted = (this.bug === 'PB2' ? view : lastAcknowledged) ?? null
    const primary = this.choosePrimary(trusted)
    if (primary === undefined) return
    const others = this.detector.alive().filter((name) => name !== primary)
    const preferred = [view?.backup, trusted?.primary, trusted?.backup, ...others]
    const backup = preferred.find((name) => others.includes(name ?? '')) ?? null
    const isBackupEmpty = this.decision?.acknowledged === true && this.empty.has(backup ?? '')
    if (view?.primary === primary && view.backup === backup && !isBackupEmpty) return
    this.world.assert.sometimes(this.decision?.acknowledged === false, 'a view is abandoned')
    this.world.assert.sometimes(trusted !== null && backup === null, 'a primary has no backup')
    const number = (view?.number ?? 0) + 1
    // Only with PB2 can an empty server become primary after data was stored.
    const isFirst = trusted === null || this.empty.has(primary)
    const next = { number, primary, backup, isFirst }
    this.decide({ view: next, acknowledged: false, lastAcknowledged })
  }

  /**
   * Picks a live member of `trusted`, the last acknowledged view, that still has its data. Without such a view, picks
   * any live server.
   */
  private choosePrimary(trusted: View | null): string | undefined {
    if (trusted === null) return this.detector.alive()[0]
    const members = [trusted.primary, trusted.backup ?? trusted.primary]
    return members.find((name) => this.detector.isAlive(name) && (!this.empty.has(name) || this.bug === 'PB2'))
  }

  private decide(decision: Decision): void {
    this.decision = decision
    this.world.storage.put('view', decision)
    this.world.storage.sync(() => this.announce(decision))
  }

  private announce(decision: Decision): void {
    const { announced } = this
    // Ignore a decision that is older than the announced one, because disk syncs can complete out of order.
    if (announced !== undefined && announced.view.number > decision.view.number) return
    if (announced?.view.number === decision.view.number && announced.acknowledged) return
    this.announced = decision
    for (const server of this.servers) this.sendView(server)
  }

  private sendView(server: string): void {
    if (this.announced === undefined) return
    const { view, acknowledged } = this.announced
    this.world.send(server, { type: 'view', view, acknowledged })
  }
}
