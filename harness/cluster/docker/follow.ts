/**
 * Follows what the nodes print. The engine's stream of a container ends with its process, so it is reopened as long as
 * there is a listener. Each line carries the engine's time, by which repeated lines are recognized.
 */
import { PassThrough } from 'node:stream'
import { milliseconds, realClock, sleep, wallTime } from '../../clock.ts'
import type { Logs, PrintedLine } from '../../plugin/capabilities/logs.ts'
import { settleAll, succeeds } from '../../promises.ts'
import { attempt, type Engine } from './engine.ts'
import type { DockerNode } from './node.ts'

/** Between two attempts to open the log of a node that is down. */
const RETRY_MS = 50

/** The rest of a longer line is dropped; characters. */
const LONGEST_LINE = 65_536

export const nodeLogs = (nodes: readonly DockerNode[]): Logs => ({
  follow: async (listen) => {
    const ended = new AbortController()
    const followers = nodes.map((node) => new Follower(node.engine, node, listen, ended.signal))
    // Nothing that is printed after this returns may be missed.
    await settleAll(followers.map((follower) => follower.open()))
    return () => ended.abort()
  },
})

class Follower {
  /** The time of the last line, in the engine's format, to the ns. */
  private last = wallTime().toISOString().replace('Z', '000000Z')

  constructor(
    private readonly engine: Engine,
    private readonly node: DockerNode,
    private readonly listen: (line: PrintedLine) => void,
    private readonly signal: AbortSignal,
  ) {}

  /** Returns when lines come; goes on until the signal aborts. */
  async open(): Promise<void> {
    const stream = await this.stream()
    const output = new PassThrough().setEncoding('utf8')
    let unread = ''
    output.on('data', (text: string) => {
      const lines = (unread + text).split('\n')
      unread = lines.pop()!.slice(0, LONGEST_LINE)
      for (const line of lines) this.hear(line)
    })
    this.engine.modem.demuxStream(stream, output, output)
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
    // In whole seconds: some lines come twice, and are recognized by their time.
    const since = Math.floor(new Date(this.last).getTime() / 1000)
    const stream = await attempt(`follow the log of ${this.node.name}`, () =>
      this.engine
        .getContainer(this.node.container)
        .logs({ follow: true, stdout: true, stderr: true, timestamps: true, since }),
    )
    return stream as NodeJS.ReadableStream & { destroy(): void }
  }

  private hear(line: string): void {
    const cut = line.indexOf(' ')
    const time = line.slice(0, cut)
    if (this.signal.aborted || cut === -1 || time <= this.last) return
    this.last = time
    this.listen({ node: this.node.name, text: line.slice(cut + 1) })
  }
}
