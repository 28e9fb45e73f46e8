/**
 * Gives a new cluster its first configuration. The first server asks all others for their identities. Once each has
 * reported an empty log, they become the first members. A server that starts with an empty disk later finds that the
 * others have logs, and waits until they add it.
 */
import type { Message, World } from '../../../harness/index.ts'
import { peersOf } from '../shared/world.ts'

const RETRY_MS = 20

export class Bootstrap {
  /** The identity of each server that has reported an empty log. */
  private readonly empty = new Map<string, string>()
  private isDone = false

  constructor(
    private readonly world: World,
    private readonly hasLog: () => boolean,
    private readonly start: (others: Readonly<Record<string, string>>) => void,
  ) {
    this.ask()
  }

  receiveIdentity({ src, body }: Message): void {
    if (this.isDone || this.hasLog()) return
    if (body.isEmpty === true) this.empty.set(src, body.identity as string)
    else this.empty.delete(src)
    this.startWhenComplete()
  }

  private ask(): void {
    if (this.isDone || this.hasLog()) return
    for (const name of peersOf(this.world)) this.world.send(name, { type: 'Identify' })
    this.startWhenComplete()
    if (!this.isDone) this.world.after(RETRY_MS, () => this.ask())
  }

  private startWhenComplete(): void {
    if (this.empty.size < peersOf(this.world).length) return
    this.isDone = true
    this.start(Object.fromEntries(this.empty))
  }
}
