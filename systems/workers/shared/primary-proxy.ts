/**
 * Forwards a local port to Patroni's primary, because node-postgres accepts only one host. It behaves like the HAProxy
 * configuration that Patroni ships: it polls `/primary` on each node, and closes the connections to a node that stops
 * answering.
 */
import { connect, createServer, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

const POSTGRES_PORT = 5432
const PATRONI_PORT = 8008
const POLL_MS = 500
const ANSWER_LIMIT_MS = 2000

const isPrimary = (host: string): Promise<boolean> =>
  fetch(`http://${host}:${PATRONI_PORT}/primary`, {
    method: 'OPTIONS',
    signal: AbortSignal.timeout(ANSWER_LIMIT_MS),
  }).then(
    ({ ok }) => ok,
    () => false,
  )

export const startPrimaryProxy = (hosts: readonly string[]): void => {
  const socketsByPrimary = new Map<string, Set<Socket>>()
  const watch = async (host: string): Promise<never> => {
    for (; ; await sleep(POLL_MS))
      if (await isPrimary(host)) socketsByPrimary.set(host, socketsByPrimary.get(host) ?? new Set())
      else {
        for (const socket of socketsByPrimary.get(host) ?? []) socket.destroy()
        socketsByPrimary.delete(host)
      }
  }
  for (const host of hosts) void watch(host)
  createServer({ noDelay: true }, (client) => {
    const [host, sockets] = [...socketsByPrimary].at(-1) ?? []
    if (host === undefined || sockets === undefined) return void client.destroy()
    const server = connect({ host, port: POSTGRES_PORT, noDelay: true })
    sockets.add(server)
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      from.pipe(to)
      from.on('error', () => {}).on('close', () => to.destroySoon())
    }
    server.on('close', () => sockets.delete(server))
  }).listen(POSTGRES_PORT, '127.0.0.1')
}
