/**
 * Sends this process' TCP connections to the addresses of a cluster through the tunnel's proxy. Every driver that is written
 * in JavaScript connects by `Socket.prototype.connect`, so this also covers addresses that a driver learns from the cluster,
 * as those of Sentinel and Redis Cluster do. Connections to other addresses are not touched, and neither are those to a name:
 * Node fixes the port before it looks the name up.
 *
 * The socket stays in the state `connecting` until the node has accepted, and fails with the error of the real attempt. So
 * a driver sees a refusal as a refusal, and a cut link as a connection that takes too long.
 *
 * A user's test process loads this file, so it imports nothing but Node.
 */
import { type LookupFunction, Socket, type TcpSocketConnectOpts } from 'node:net'
import { constants } from 'node:os'
import type { Route } from '../../cluster.ts'
import { LOOPBACK } from './loopback.ts'

type Connect = (this: Socket, ...args: unknown[]) => Socket

/** The newest comes first: an engine may reuse the addresses of a cluster that is gone. */
let routes: readonly Route[] = []
let connectDirectly: Connect | undefined

/** Redirects new connections of this thread. @returns a function that ends it */
export const redirectSockets = (route: Route): (() => void) => {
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
  // Node looks up a name before it connects, and waits for any look-up that it is given.
  const lookup: LookupFunction = (_, { all }, done) =>
    askProxy(this, route, `${host} ${port}`, (answer) => {
      if (answer !== 'OK') done(toError(answer, options), '')
      else done(null, all ? [{ address: LOOPBACK, family: 4 }] : LOOPBACK, 4)
    })
  const { localAddress: _, localPort: __, ...rest } = options
  const local = { host: 'schism-tunnel', port: route.dataPort, family: 4, lookup }
  connectDirectly!.call(this, { ...rest, ...local }, listener)
  // Drivers name their servers by these.
  Object.defineProperties(this, {
    remoteAddress: { value: host, configurable: true },
    remotePort: { value: Number(port), configurable: true },
  })
  return this.prependOnceListener('close', () => {
    for (const name of ['remoteAddress', 'remotePort']) Reflect.deleteProperty(this, name)
  })
}

/** `net.connect` passes its arguments in one array; otherwise they are `(options, listener?)` or `(port, host?, listener?)`. */
const readArguments = (given: readonly unknown[]) => {
  const args: readonly unknown[] = Array.isArray(given[0]) ? given[0] : given
  const [first, second] = args
  const options = typeof first === 'object' ? { ...first } : { port: first, host: second }
  const listener = args.find((one): one is () => void => typeof one === 'function')
  return { options: options as TcpSocketConnectOpts, listener }
}

/** Asks the proxy to connect to a node, and then tells it which local connection belongs to that one. */
const askProxy = (
  socket: Socket,
  { proxyPort }: Route,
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
  // The answer is a few bytes in one packet.
  control.setEncoding('utf8').on('data', finish)
  control.on('error', () => {}).on('close', () => finish('ENETDOWN'))
  control.write(`${target}\n`)
}

/** Has the fields of Node's own error, by which drivers know that nothing was sent. */
const toError = (code: string, { host, port }: TcpSocketConnectOpts): Error =>
  Object.assign(new Error(`connect ${code} ${host}:${port}`), {
    errno: -(constants.errno[code as keyof typeof constants.errno] ?? 0),
    code,
    syscall: 'connect',
    address: host,
    port: Number(port),
  })
