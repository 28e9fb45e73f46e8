/**
 * A placeholder client for users who bring their own drivers (`schism/cluster`). It only waits for the port to open.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Protocol } from '../plugin/protocol.ts'

export const NO_CLIENT = 'none'

/** A placeholder port for a service that declares no ports, such as a worker. */
export const NO_PORT = 0

/** The connect timeout. Without it, connecting to a partitioned node hangs while the kernel backs off exponentially. */
const CONNECT_MS = 1000

export const noClient: Protocol = {
  summary: 'runs no workload',
  clients: {},
  async ready({ node }, signal) {
    const address = node.endpoint(NO_PORT)
    if (address.port === NO_PORT) return
    const socket = connect(address)
    socket.setTimeout(CONNECT_MS, () => socket.destroy(new Error(`port ${address.port} is silent`)))
    await once(socket, 'connect', { signal }).finally(() => socket.destroy())
  },
}
