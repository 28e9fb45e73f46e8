/** For testing clients against a fake server: a one-node cluster on loopback. */
import type { AddressInfo, Server, Socket } from 'node:net'
import type { Call } from '../../checkers/core/history/history.ts'
import type { Client, ClientContext } from '../plugin/client.ts'
import type { ClusterNode } from '../plugin/members.ts'
import type { OptionValues } from '../plugin/options.ts'

/** Manages one test server at a time, and tracks its connections. */
export class Loopback {
  /** All connections accepted since the last `stop`. */
  readonly sockets = new Set<Socket>()
  private server: Server | undefined

  /** Lets a server listen on a free port. @returns the port */
  async listen(server: Server): Promise<number> {
    this.server = server
    server.on('connection', (socket) => {
      this.sockets.add(socket)
      socket.on('error', () => {})
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return (server.address() as AddressInfo).port
  }

  /** Ends the server and its connections, if there are any. */
  async stop(): Promise<void> {
    const { server } = this
    this.server = undefined
    for (const socket of this.sockets) socket.destroy()
    this.sockets.clear()
    if (server !== undefined) await new Promise<void>((resolve) => server.close(() => resolve()))
  }
}

const never = new AbortController().signal

/** Invokes the call and returns its error. @throws if the call succeeds */
export const failureOf = async <C extends Call>(
  client: Client<C>,
  call: C,
  signal: AbortSignal = never,
): Promise<unknown> => {
  let value: unknown
  try {
    value = await client.invoke(call, signal)
  } catch (error) {
    return error
  }
  throw new Error(`completed with ${String(value)}`)
}

/** Returns a client context with a single node, all of whose endpoints map to `port` on loopback. */
export const createLoopbackContext = (port: number, options: OptionValues = {}): ClientContext => {
  const node: ClusterNode = {
    name: 'n1',
    role: 'server',
    serves: true,
    address: '127.0.0.1',
    endpoint: () => ({ host: '127.0.0.1', port }),
  }
  return { cluster: makeStubCluster([node]), node, options }
}

/** A stub cluster with the given nodes and no capabilities. */
export const makeStubCluster = (nodes: readonly ClusterNode[]): ClientContext['cluster'] => ({
  nodes,
  uptimeMs: () => 0,
  sleep: async () => {},
  exec: () => Promise.reject(new Error('no container')),
  primaries: () => Promise.resolve([]),
})
