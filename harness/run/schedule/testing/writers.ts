/** Clients that write continuously, one per node, and record when writes succeed. */

import type { RunningCluster } from '../../../backends/cluster.ts'
import { monotonicMs } from '../../../base/clock.ts'
import type { Client } from '../../../plugin/client.ts'
import type { OptionValues } from '../../../plugin/options.ts'
import type { System } from '../../../plugin/system.ts'

const TIMEOUT_MS = 1000
const PAUSE_MS = 50

export class Writers {
  /** Start and end of each acknowledged write; ms. */
  readonly acknowledged: { readonly node: string; readonly from: number; readonly to: number }[] = []
  private readonly stopped = new AbortController()
  private readonly working: Promise<unknown>

  constructor(
    private readonly cluster: RunningCluster,
    private readonly system: System,
    private readonly options: OptionValues,
    private readonly heard: () => void,
  ) {
    const serving = cluster.nodes.filter(({ serves }) => serves)
    this.working = Promise.all(serving.map(({ name }) => this.write(name)))
  }

  /** The time in ms from `moment` to the first acknowledgement of a write that began after `moment`. */
  firstAfter(moment: number): number | undefined {
    const [first] = this.acknowledged
      .filter(({ from }) => from >= moment)
      .map(({ to }) => to - moment)
      .toSorted((a, b) => a - b)
    return first
  }

  async stop(): Promise<void> {
    this.stopped.abort()
    await this.working
  }

  private async write(name: string): Promise<void> {
    const node = this.cluster.nodes.find((candidate) => candidate.name === name)!
    const open = this.system.clients.register!
    let client: Client | undefined
    for (let value = 0; !this.stopped.signal.aborted; value++) {
      const from = monotonicMs()
      try {
        client ??= await open({ cluster: this.cluster, node, options: this.options })
        const call = { f: 'write', key: name, value }
        await client.invoke(call, AbortSignal.timeout(TIMEOUT_MS))
        this.acknowledged.push({ node: name, from, to: monotonicMs() })
        this.heard()
      } catch {
        await client?.close().catch(() => {})
        client = undefined
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
    }
    await client?.close().catch(() => {})
  }
}
