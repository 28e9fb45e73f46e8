/**
 * Makes a dead node look dead to its peers. Its holder container keeps its network namespace, so the kernel would
 * otherwise close its connections in order after a power failure, and Docker would go on resolving its names.
 */
import { createSerialQueue, succeeds } from '../../base/promises.ts'
import type { Processes } from '../../plugin/capabilities/processes.ts'
import { findNode, type HalfOpenConnection } from '../cluster.ts'
import type { Addresses } from '../shared/agent/addresses.ts'
import { deleteTables } from '../shared/agent/nft.ts'
import { parseConnections } from '../shared/agent/traffic/reset.ts'
import type { Agent } from './agent.ts'
import { inspectNode } from './containers.ts'
import { POWER_TABLE, renderNamesScript, renderPowerScript } from './death-rules.ts'
import type { DockerNode } from './node.ts'

/** The states of a socket that its process has closed, or that has ended with its process. */
const CLOSING = ['fin-wait-1', 'fin-wait-2', 'closing', 'last-ack'].flatMap((state) => ['state', state])
const OPEN = ['state', 'established', 'state', 'fin-wait-2']

export class Deaths {
  /** The connections that nodes have forgotten, as "PEER NODE" with their ports. */
  private readonly forgotten = new Set<string>()
  private readonly unplugged = new Set<string>()
  private readonly hidden = new Set<string>()
  private readonly starting = new Set<readonly string[]>()
  private readonly inTurn = createSerialQueue()

  /**
   * @param all the nodes and the helpers
   * @param clients their address. They still hear from a node without power
   * @param hidesNames whether the nodes know each other only through Docker's name server
   */
  constructor(
    private readonly all: readonly DockerNode[],
    private readonly agentOf: (node: DockerNode) => Agent,
    private readonly clients: Addresses,
    private readonly hidesNames: boolean,
  ) {}

  wrap(processes: Processes): Processes {
    return {
      ...processes,
      unplug: (names) => this.inTurn(() => this.onEach(names, (node) => this.unplug(node))),
      kill: async (names) => {
        await processes.kill(names)
        await this.noteEnded(names)
      },
      terminate: async (names, graceMs) => {
        const endOne = async (name: string) => {
          const endings = await processes.terminate([name], graceMs)
          await this.noteEnded([name])
          return endings
        }
        return (await Promise.all(names.map(endOne))).flat()
      },
      start: (names) => this.whileStarting(names, () => processes.start(names)),
    }
  }

  /** Takes the names of these nodes away, unless they run again. */
  async noteEnded(names: readonly string[]): Promise<void> {
    if (!this.hidesNames) return
    await this.inTurn(async () => {
      const before = this.hidden.size
      await this.onEach(names, async (node) => {
        // A start that begins from now on waits for its turn, and then brings the names back.
        if (this.starting.values().some((some) => some.includes(node.name))) return
        if (!(await inspectNode(node)).State.Running) this.hidden.add(node.name)
      })
      if (this.hidden.size > before) await this.publishNames()
    })
  }

  private async whileStarting(names: readonly string[], start: () => Promise<void>): Promise<void> {
    const entry = [...names]
    this.starting.add(entry)
    try {
      await this.inTurn(async () => {
        await this.onEach(names, (node) => this.plugIn(node))
        if (names.filter((name) => this.hidden.delete(name)).length > 0) await this.publishNames()
      })
      await start()
    } finally {
      this.starting.delete(entry)
    }
  }

  /** Implements `RunningCluster.skipKeepalives`. */
  async skipKeepalives(beyondMs: number): Promise<readonly HalfOpenConnection[]> {
    if (this.forgotten.size === 0) return []
    const skip = async (node: DockerNode, line: string): Promise<readonly HalfOpenConnection[]> => {
      const [ends = ''] = parseConnections(line.replace(/timer:.*/, ''))
      if (!this.forgotten.has(ends)) return []
      const waitMs = parseKeepaliveMs(line)
      if (waitMs === undefined || waitMs <= beyondMs) return [{ node: node.name }]
      const [, own, peer] = /:(\d+) .*:(\d+)$/.exec(ends)!
      await this.run(node, ['ss', '-KtnH', `sport = :${own} and dport = :${peer}`])
      return [{ node: node.name, skippedMs: waitMs }]
    }
    const found = this.all.map(async (node) => {
      const lines = (await this.run(node, ['ss', '-tnHOo', ...OPEN])).split('\n')
      return Promise.all(lines.map((line) => skip(node, line)))
    })
    return (await Promise.all(found)).flat(2)
  }

  private async unplug(node: DockerNode): Promise<void> {
    this.unplugged.add(node.name)
    await this.run(node, ['nft', '-f', '-'], renderPowerScript(this.clients))
    for (const ends of parseConnections(await this.run(node, ['ss', '-tnHO', 'state', 'connected'])))
      this.forgotten.add(ends.split(' ').toReversed().join(' '))
  }

  private async plugIn(node: DockerNode): Promise<void> {
    if (!this.unplugged.delete(node.name)) return
    // These sockets still try to send their FIN. The rules also drop the resets with which they now end. A kernel
    // without CONFIG_INET_DIAG_DESTROY keeps them, so the peers see a late close.
    await succeeds(this.run(node, ['ss', '-KtnH', ...CLOSING]))
    await this.run(node, ['nft', '-f', '-'], deleteTables([POWER_TABLE]))
  }

  private async publishNames(): Promise<void> {
    const script = renderNamesScript(
      this.all.map(({ name, hostNames = [], addresses }) => ({ hostNames, addresses, isDown: this.hidden.has(name) })),
    )
    await Promise.all(this.all.map((node) => this.run(node, ['nft', '-f', '-'], script)))
  }

  private async onEach(names: readonly string[], work: (node: DockerNode) => Promise<unknown>): Promise<void> {
    await Promise.all(names.map((name) => work(findNode(this.all, name))))
  }

  private run(node: DockerNode, argv: readonly string[], input?: string): Promise<string> {
    return this.agentOf(node).runIn(node.networkPid, argv, input)
  }
}

/** Reads the time until the next keepalive from a line of `ss -o`: `119min`, `1min5sec`, `14sec`, `2.100ms`, `80ms`. */
export const parseKeepaliveMs = (line: string): number | undefined => {
  const found = /timer:\(keepalive,(?:(\d+)min)?(?:(\d+)(?:sec|\.))?(?:(\d+)ms)?/.exec(line)
  if (found === null) return undefined
  const [, minutes = 0, seconds = 0, ms = 0] = found
  return 60_000 * Number(minutes) + 1000 * Number(seconds) + Number(ms)
}
