/**
 * Streams the nodes' output. The engine closes a container's log stream when its process exits, so we reopen the stream
 * for as long as there is a listener. The engine then resends the lines of the last second. We skip these duplicates by
 * counting them, because Podman's timestamps have only whole seconds.
 */
import { PassThrough } from 'node:stream'
import { milliseconds, realClock, sleep, wallTime } from '../../base/clock.ts'
import { settleAll, succeeds } from '../../base/promises.ts'
import type { Logs, PrintedLine } from '../../plugin/capabilities/logs.ts'
import { callEngine } from '../shared/engine/engine.ts'
import { toEngineTime } from './engine-time.ts'
import { createLogDecoder } from './logs.ts'
import type { DockerNode } from './node.ts'

/** The delay between attempts to open the log of a node that is down. */
const RETRY_MS = 50

/** Longer lines are truncated to about this many characters. */
const LONGEST_LINE = 65_536

export const createNodeLogs = (nodes: readonly DockerNode[]): Logs => ({
  follow: async (listen) => {
    const ended = new AbortController()
    const now = wallTime()
    const followers: Follower[] = []
    for (const node of nodes)
      followers.push(new Follower(node, await toEngineTime(node.engine, now), listen, ended.signal))
    // Open all streams first, so that no line printed after this call returns is missed.
    await settleAll(followers.map((follower) => follower.open()))
    return () => ended.abort()
  },
})

class Follower {
  /** Unix time in seconds on the engine's clock, like `second`. */
  private readonly start: number
  /**
   * The Unix time of the latest line, in whole seconds. `deliveredInSecond` counts the lines delivered from that
   * second.
   */
  private second: number
  private deliveredInSecond = 0
  /** How many already delivered lines the reopened stream will still repeat. */
  private repeats = 0

  constructor(
    private readonly node: DockerNode,
    since: Date,
    private readonly listen: (line: PrintedLine) => void,
    private readonly signal: AbortSignal,
  ) {
    this.start = since.getTime() / 1000
    this.second = Math.floor(this.start)
  }

  /** Returns once the stream is open, and keeps following until the signal aborts. */
  async open(): Promise<void> {
    const stream = await this.stream()
    const output = new PassThrough().setEncoding('utf8')
    let unread = ''
    this.repeats = this.deliveredInSecond
    output.on('data', (text: string) => {
      const lines = (unread + text).split('\n')
      unread = lines.pop()!.slice(0, LONGEST_LINE)
      for (const line of lines) this.handleLine(line)
    })
    const decode = createLogDecoder(this.node)
    stream.on('data', (chunk: Buffer) => output.write(decode(chunk)))
    const destroy = (): void => void stream.destroy()
    this.signal.addEventListener('abort', destroy)
    stream.on('error', destroy).on('close', () => {
      this.signal.removeEventListener('abort', destroy)
      void this.reopen()
    })
  }

  private async reopen(): Promise<void> {
    const clock = realClock()
    while (!this.signal.aborted) {
      await sleep(clock, milliseconds(RETRY_MS), this.signal)
      if (this.signal.aborted) return
      if (await succeeds(this.open())) return
    }
  }

  private async stream(): Promise<NodeJS.ReadableStream & { destroy(): void }> {
    const since = Math.max(this.start, this.second)
    const stream = await callEngine(`follow the log of ${this.node.name}`, () =>
      this.node.engine
        .getContainer(this.node.container)
        .logs({ follow: true, stdout: true, stderr: true, timestamps: true, since }),
    )
    return stream as NodeJS.ReadableStream & { destroy(): void }
  }

  private handleLine(line: string): void {
    const cut = line.indexOf(' ')
    const second = Math.floor(Date.parse(line.slice(0, cut)) / 1000)
    if (this.signal.aborted || cut === -1 || !(second >= this.second)) return
    if (second > this.second) {
      this.second = second
      this.deliveredInSecond = 0
      this.repeats = 0
    }
    if (this.repeats-- > 0) return
    this.deliveredInSecond++
    this.listen({ node: this.node.name, text: line.slice(cut + 1) })
  }
}
