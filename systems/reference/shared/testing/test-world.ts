import { ignoredAssertions } from '../../../../harness/backends/shared/node/assertions.ts'
import { SimDisk } from '../../../../harness/backends/shared/simulated/disk.ts'
import type { Body, Storage, World } from '../../../../harness/index.ts'

/** A `World` in which the test controls time and the wall clock. It records the messages that the node sends. */
export class TestWorld implements World {
  readonly nodes = ['n1', 'n2', 'n3']
  readonly assert = ignoredAssertions
  readonly disk = new SimDisk()
  readonly storage: Storage
  sent: (readonly [dest: string, body: Body])[] = []
  elapsedMs = 1000
  clockErrorMs = 0
  private timers: { readonly at: number; readonly callback: () => void }[] = []

  /** @param sync decides when a disk sync completes; by default, at once */
  constructor(
    readonly self: string,
    sync: (then: () => void) => void = (then) => then(),
  ) {
    this.storage = this.disk.storage(sync)
  }

  send = (dest: string, body: Body): void => {
    this.sent.push([dest, body])
  }

  after(ms: number, callback: () => void): () => void {
    const timer = { at: this.elapsedMs + ms, callback }
    this.timers.push(timer)
    return () => {
      this.timers = this.timers.filter((one) => one !== timer)
    }
  }

  pass(ms: number): void {
    const until = this.elapsedMs + ms
    for (;;) {
      const next = this.timers.toSorted((a, b) => a.at - b.at)[0]
      if (next === undefined || next.at > until) break
      this.timers = this.timers.filter((one) => one !== next)
      this.elapsedMs = next.at
      next.callback()
    }
    this.elapsedMs = until
  }

  /** Simulates a crash by dropping the node's timers. */
  kill(): void {
    this.timers = []
  }

  steady = (): number => this.elapsedMs
  now = (): number => this.elapsedMs + this.clockErrorMs
  random = (): number => 0.5
  log(): void {}
}
