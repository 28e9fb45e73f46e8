/** Servers on the loopback interface whose connections go into the tunnel. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'

export const LOOPBACK = '127.0.0.1'

/**
 * Starts a TCP server on the loopback interface.
 * @param port 0 picks a free port
 * @throws if the port is taken
 */
export const listenOnLoopback = async (port: number, accept: (socket: Socket) => void): Promise<Server> => {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    // A client may reset its connection at any time.
    socket.on('error', () => {})
    accept(socket)
  })
  await once(server.listen(port, LOOPBACK), 'listening')
  return server.unref()
}

export const readPort = (server: Server): number => (server.address() as AddressInfo).port
