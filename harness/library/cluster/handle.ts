/** The cluster object that a user's test works with. */
import type { Exit, Json } from '../../../checkers/shared/fault-events.ts'
import { redirectSockets } from '../../backends/docker/tunnel/redirect.ts'
import { UsageError } from '../../base/errors.ts'
import { settleAll } from '../../base/promises.ts'
import type { OwnerConnection } from './connection.ts'
import type { ClusterLayout } from './messages.ts'
import type { ActiveFault, Endpoint, HealEvidence, NodeInfo, TestCluster } from './types.ts'

const LOG_LINES = 10_000

export class ClusterHandle implements TestCluster {
  nodes: readonly NodeInfo[] = []
  helpers: readonly NodeInfo[] = []
  proxy: string | undefined
  // These are `#` fields, because a failed assertion on this object would print TypeScript's `private` ones.
  readonly #connection: OwnerConnection
  readonly #active = new Set<ActiveFault>()
  #endRedirection: (() => void) | undefined

  constructor(connection: OwnerConnection, layout: ClusterLayout) {
    this.#connection = connection
    this.#update(layout)
  }

  endpoint(node: string, port?: number): Endpoint {
    return toEndpoint(this.#find(node), port)
  }

  endpoints(role: string, port?: number): Endpoint[] {
    const all = [...this.nodes, ...this.helpers]
    const found = all.filter((node) => node.role === role || node.service === role)
    if (found.length > 0) return found.map((node) => toEndpoint(node, port))
    const roles = [...new Set(all.map((node) => node.role))].join(', ')
    throw new UsageError(`unknown role ${JSON.stringify(role)}; roles: ${roles}`)
  }

  async forward(node: string, port?: number): Promise<Endpoint> {
    return this.#connection.call('forward', this.endpoint(node, port))
  }

  async primaries(): Promise<string[]> {
    return [...(await this.#connection.call('primaries'))]
  }

  async inject(fault: string, plan?: unknown): Promise<ActiveFault> {
    const connection = this.#connection
    const { episode, ...injected } = await connection.call('inject', fault, plan as Json)
    let healing: Promise<HealEvidence> | undefined
    const active: ActiveFault = {
      ...injected,
      heal: () => {
        this.#active.delete(active)
        healing ??= connection.call('heal', episode)
        return healing
      },
      [Symbol.asyncDispose]: async () => {
        if (this.#active.has(active) && !connection.isStopped) await active.heal()
      },
    }
    this.#active.add(active)
    return active
  }

  async heal(): Promise<void> {
    await settleAll([...this.#active].map((fault) => fault.heal()))
  }

  async ready(timeoutMs?: number): Promise<void> {
    await this.#connection.call('ready', timeoutMs)
    this.#update(await this.#connection.call('list'))
  }

  async logs(node: string, lines = LOG_LINES): Promise<string> {
    return this.#connection.call('logs', this.#find(node).name, lines)
  }

  async exec(node: string, argv: readonly string[]): Promise<string> {
    return this.#connection.call('exec', this.#find(node).name, argv)
  }

  async exits(): Promise<Exit[]> {
    return [...(await this.#connection.call('exits'))]
  }

  stop(): Promise<void> {
    return this.#connection.stop().finally(this.#endRedirection)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  #update({ containers, route, proxy }: ClusterLayout): void {
    this.#endRedirection?.()
    this.#endRedirection = route && redirectSockets(route)
    this.proxy = proxy
    const select = (wanted: boolean) =>
      containers.flatMap(({ isHelper, ...node }) => (isHelper === wanted ? [node] : []))
    this.nodes = select(false)
    this.helpers = select(true)
  }

  #find(name: string): NodeInfo {
    const all = [...this.nodes, ...this.helpers]
    const found = all.find((node) => node.name === name)
    if (found !== undefined) return found
    const names = all.map((node) => node.name).join(', ')
    throw new UsageError(`unknown node ${JSON.stringify(name)}; nodes: ${names}`)
  }
}

const toEndpoint = ({ name, host, ports }: NodeInfo, port: number | undefined): Endpoint => {
  if (port !== undefined || ports.length === 1) return { host, port: port ?? ports[0]! }
  const found = ports.length === 0 ? 'no port' : `the ports ${ports.join(', ')}`
  throw new UsageError(`${name} listens on ${found}: give the port as the second argument`)
}
