/**
 * Redirects this process's TCP connections to cluster addresses through the tunnel's proxy. Every JavaScript driver
 * calls `Socket.prototype.connect`, so this also covers addresses that a driver discovers at run time, as with Sentinel
 * and Redis Cluster. Connections to other addresses are left alone. So are connections to host names, because Node
 * fixes the port before it resolves the name.
 *
 * The socket stays `connecting` until the node has accepted, and fails with the error of the real attempt. So a driver
 * sees a refusal as a refusal, and a cut link as a connect timeout.
 *
 * A user's test process loads this file, so it imports only Node's built-in modules.
 */
import { type LookupFunction, Socket, type TcpSocketConnectOpts } from 'node:net'
import { constants } from 'node:os'
import type { TunnelRoute } from '../../cluster.ts'
import { LOOPBACK } from './loopback.ts'

type Connect = (this: Socket, ...args: unknown[]) => Socket

/** The active routes, newest first, because an engine may reuse the addresses of a cluster that is gone. */
let routes: readonly TunnelRoute[] = []
let connectDirectly: Connect | undefined

/**
 * Sends this thread's new connections to the route's addresses through the tunnel.
 * @returns a function that undoes this
 */
export const redirectSockets = (route: TunnelRoute): (() => void) => {
  if (connectDirectly === undefined) {
    connectDirectly = Socket.prototype.connect as Connect
    Socket.prototype.connect = connect
  }
  routes = [route, ...routes]
  return () => {
    routes = routes.filter((other) => other !== route)
  }
}

function connect(this: Socket, ...args: unknown[]): Socket {
  const { options, listener } = readArguments(args)
  const { host = '', port } = options
  const route = routes.find(({ addresses }) => addresses.includes(host))
  if (route === undefined) return connectDirectly!.apply(this, args)
  // Node waits for the name lookup before it connects, so a custom lookup keeps the socket `connecting` until the proxy
  // answers.
  const lookup: LookupFunction = (_, { all }, done) =>
    askProxy(this, route, `${host} ${port}`, (answer) => {
      if (answer !== 'OK') done(toError(answer, options), '')
      else done(null, all ? [{ address: LOOPBACK, family: 4 }] : LOOPBACK, 4)
    })
  const { localAddress: _, localPort: __, ...rest } = options
  const local = { host: 'schism-tunnel', port: route.dataPort, family: 4, lookup }
  connectDirectly!.call(this, { ...rest, ...local }, listener)
  // Report the node's address instead of the proxy's, because drivers identify their servers by these properties.
  Object.defineProperties(this, {
    remoteAddress: { value: host, configurable: true },
    remotePort: { value: Number(port), configurable: true },
  })
  return this.prependOnceListener('close', () => {
    for (const name of ['remoteAddress', 'remotePort']) Reflect.deleteProperty(this, name)
  })
}

/**
 * `net.connect` passes its arguments in one array; otherwise they are `(options, listener?)` or
 * `(port, host?, listener?)`.
 */
const readArguments = (given: readonly unknown[]) => {
  const args: readonly unknown[] = Array.isArray(given[0]) ? given[0] : given
  const [first, second] = args
  const options = typeof first === 'object' ? { ...first } : { port: first, host: second }
  const listener = args.find((one): one is () => void => typeof one === 'function')
  return { options: options as TcpSocketConnectOpts, listener }
}

/** Asks the proxy to connect to a node, and then tells it which local data connection to pair with that stream. */
const askProxy = (
  socket: Socket,
  { proxyPort }: TunnelRoute,
  target: string,
  onAnswer: (answer: string) => void,
): void => {
  const control = connectDirectly!.call(new Socket(), {
    host: LOOPBACK,
    port: proxyPort,
    noDelay: true,
  })
  const giveUp = (): void => void control.destroy()
  const claim = (): void => {
    socket.off('close', giveUp)
    control.end(`${socket.localPort}\n`)
  }
  socket.prependOnceListener('connect', claim).once('close', giveUp)
  socket.once('close', () => socket.off('connect', claim))
  let isAnswered = false
  const finish = (answer: string): void => {
    if (!isAnswered && !socket.destroyed) onAnswer(answer)
    isAnswered = true
  }
  // The first chunk is the whole answer, which is only a few bytes long.
  control.setEncoding('utf8').on('data', finish)
  control.on('error', () => {}).on('close', () => finish('ENETDOWN'))
  control.write(`${target}\n`)
}

/** Imitates Node's connect error. Drivers inspect these fields to learn that their request was never sent. */
const toError = (code: string, { host, port }: TcpSocketConnectOpts): Error =>
  Object.assign(new Error(`connect ${code} ${host}:${port}`), {
    errno: -(constants.errno[code as keyof typeof constants.errno] ?? 0),
    code,
    syscall: 'connect',
    address: host,
    port: Number(port),
  })
