/**
 * The program that runs a system's clients and checks under the supervisor, so that real drivers run on virtual time.
 */
import { Console } from 'node:console'
import { writeSync } from 'node:fs'
import type { Call } from '../../../../checkers/core/history/history.ts'
import type { Json } from '../../../../checkers/shared/fault-events.ts'
import { milliseconds, monotonicMs, realClock, sleep } from '../../../base/clock.ts'
import type { Client, OpenClient, Session, SetupRequest } from '../../../plugin/client.ts'
import type { Cluster } from '../../../plugin/cluster.ts'
import type { DataType } from '../../../plugin/data-types.ts'
import type { Peer } from '../../../plugin/members.ts'
import type { OptionValues } from '../../../plugin/options.ts'
import type { System } from '../../../plugin/system.ts'
import { findNode, toClusterNode } from '../../cluster.ts'
import { createTcpMessages } from '../../shared/node/messages.ts'
import { Rpc } from './rpc.ts'

export interface ClientStatusUpdate {
  readonly client: number
  readonly servedBy: string | undefined
  readonly sent: readonly string[] | undefined
}

/** What the clients may ask of schism. */
export type HostMethods = {
  exec(request: { readonly node: string; readonly argv: readonly string[] }): Promise<string>
  argv(node: string): Promise<readonly string[]>
  /** Reports `Client.sent` and changes of `Client.servedBy`, which schism must be able to read without waiting. */
  news(news: ClientStatusUpdate): void
}

export type GuestMethods = ReturnType<typeof createMethods> & ReturnType<typeof createMembershipMethods>

interface OpenRequest {
  readonly client: number
  readonly type: DataType
  readonly node: string
  readonly options: OptionValues
  readonly timeoutMs: number | undefined
  readonly session: number | undefined
  readonly setup: Json | undefined
}

interface GuestSetupRequest extends Omit<SetupRequest, 'contexts'> {
  readonly nodes: readonly Pick<OpenRequest, 'node' | 'options'>[]
}

export interface Layout {
  readonly nodes: readonly Peer[]
  readonly helpers: readonly Peer[]
  /** The nodes that a fault may add. */
  readonly spare?: readonly Peer[]
}

const PRIMARIES_TIMEOUT_MS = 2000
/** This long before an operation times out, schism learns which node has got it. */
const LAST_NEWS_MS = 5

const describeCluster = (layout: Layout, system: System, host: () => Rpc<HostMethods>): Cluster => {
  const clock = realClock('without polling')
  const nodes = layout.nodes.map(toClusterNode)
  const cluster: Cluster = {
    nodes,
    helpers: layout.helpers.map(toClusterNode),
    messages: createTcpMessages([...nodes, ...(layout.spare ?? []).map(toClusterNode)]),
    uptimeMs: monotonicMs,
    sleep: (ms, signal) => sleep(clock, milliseconds(ms), signal),
    exec: (node, argv) => host().call('exec', { node, argv }),
    argv: (node) => host().call('argv', node),
    primaries: async () =>
      // Errors are normal during a fault, and mean that no leader is known.
      (await system.primaries?.(cluster, AbortSignal.timeout(PRIMARIES_TIMEOUT_MS)).catch(() => [])) ?? [],
  }
  return cluster
}

/** The names of the node that is asked, and of the node that joins or leaves. */
type Change = readonly [via: string, node: string]

const createMembershipMethods = ({ membership }: System, cluster: Cluster, { spare = [] }: Layout) => {
  const nodes = [...cluster.nodes, ...spare.map(toClusterNode)]
  const find = (name: string) => findNode(nodes, name)
  // A hook may return a driver's response, which is no data.
  const request =
    (hook: 'add' | 'remove') =>
    async ([via, node]: Change, signal: AbortSignal): Promise<void> =>
      void (await membership![hook]!(find(via), find(node), signal, cluster.messages!, cluster))
  return {
    view: async (via: string, signal: AbortSignal) =>
      membership!.view(find(via), nodes, signal, cluster.messages!, cluster),
    add: request('add'),
    remove: request('remove'),
    joining: async ([via, node]: Change, signal: AbortSignal) =>
      membership!.joining!(find(via), find(node), nodes, signal),
  }
}

const createMethods = (system: System, cluster: Cluster, host: () => Rpc<HostMethods>) => {
  const all = [...cluster.nodes, ...(cluster.helpers ?? [])]
  const sessions = new Map<number, Session>()
  const clients = new Map<number, { client: Client; timeoutMs: number | undefined; servedBy?: string | undefined }>()
  const reportNews = (id: number): void => {
    const entry = clients.get(id)
    const servedBy = entry?.client.servedBy?.()
    const sent = entry?.client.sent?.()
    if (entry === undefined || (servedBy === entry.servedBy && sent === undefined)) return
    entry.servedBy = servedBy
    void host().call('news', { client: id, servedBy, sent })
  }
  return {
    ready: (_: undefined, signal: AbortSignal) => system.ready(cluster, signal),
    primaries: (_: undefined) => cluster.primaries(),
    wallTime: async (node: string, signal: AbortSignal) => system.wallTime?.(findNode(all, node), cluster, signal),
    async command([name, node]: readonly [string, string], signal: AbortSignal) {
      const said = await system.commands![name]!(findNode(all, node), cluster, signal)
      // A command may return a driver's response, which is no data.
      return typeof said === 'string' ? said : undefined
    },
    async setUp({ nodes, ...request }: GuestSetupRequest, signal: AbortSignal) {
      const contexts = nodes.map(({ node, options }) => ({
        cluster,
        node: findNode(all, node),
        options,
      }))
      return system.setUp?.({ ...request, contexts }, signal)
    },
    async open({ client: id, type, node, options, timeoutMs, session, setup }: OpenRequest) {
      if (session !== undefined && !sessions.has(session)) sessions.set(session, new Map())
      const client = await (system.clients[type] as OpenClient)({
        cluster,
        node: findNode(all, node),
        options,
        ...(timeoutMs !== undefined && { timeoutMs }),
        ...(setup !== undefined && { setup }),
        ...(session !== undefined && { session: sessions.get(session)! }),
      })
      clients.set(id, { client, timeoutMs })
      return {
        safe: client.safe,
        hasServedBy: client.servedBy !== undefined,
        hasSent: client.sent !== undefined,
      }
    },
    async invoke([id, call]: readonly [number, Call], signal: AbortSignal) {
      const { client, timeoutMs = 0 } = clients.get(id)!
      const timer = (client.servedBy ?? client.sent) && setTimeout(reportNews, timeoutMs - LAST_NEWS_MS, id)
      try {
        return await client.invoke(call, signal)
      } finally {
        clearTimeout(timer)
        reportNews(id)
      }
    },
    async close(id: number) {
      const { client } = clients.get(id)!
      clients.delete(id)
      await client.close()
    },
  }
}

/** The entry point of the bundle. Its only argument is the `Layout` as JSON. */
export const runGuest = (system: System): void => {
  // The standard output carries the calls.
  globalThis.console = new Console(process.stderr)
  const host = () => rpc
  const layout: Layout = JSON.parse(process.argv[2]!)
  const cluster = describeCluster(layout, system, host)
  const methods = { ...createMethods(system, cluster, host), ...createMembershipMethods(system, cluster, layout) }
  const write = (line: string): void => void writeSync(1, line)
  const rpc: Rpc<HostMethods> = new Rpc(methods, write)
  process.stdin.setEncoding('latin1').on('data', (text: string) => rpc.receive(text))
}
