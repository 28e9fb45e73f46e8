/**
 * A `TestCluster` behind HTTP, for tests in other languages (`schism cluster`). Each route calls one of its methods, or
 * the checker of `schism/check`. docs/guides/any-language.md lists the routes.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { z } from 'zod'
import { omitUndefined } from '../../../results/defined.ts'
import { realClock } from '../../base/clock.ts'
import { EnvironmentError, messageOf, UsageError } from '../../base/errors.ts'
import { maskSecrets } from '../../base/secrets.ts'
import { checkAndReport } from '../check/check.ts'
import type { CheckOptions } from '../check/prepare.ts'
import type { HistoryEvent } from '../check/read-history.ts'
import { parseOrThrow } from './open.ts'
import type { ActiveFault, FaultName, NodeInfo, TestCluster } from './types.ts'

const MAX_BODY_BYTES = 2 ** 24

const schemas = {
  fault: z.strictObject({ fault: z.string(), plan: z.json().optional() }),
  ready: z.strictObject({ timeoutMs: z.number().optional() }),
  exec: z.strictObject({ argv: z.array(z.string()) }),
  call: z.strictObject({
    f: z.string(),
    value: z.json().default(null),
    key: z.union([z.string(), z.number()]).optional(),
    client: z.union([z.string(), z.number()]).optional(),
  }),
  end: z.strictObject({
    outcome: z.enum(['ok', 'refused', 'unknown']),
    value: z.json().optional(),
    error: z.string().optional(),
  }),
}

const EVENT_TYPES = { ok: 'ok', refused: 'fail', unknown: 'info' } as const

/** The calls that a test reports. They get their times here, so the test's processes need no common clock. */
class CallLog {
  private readonly clock = realClock('without polling')
  private readonly open = new Map<number, HistoryEvent & { readonly process: number }>()
  /** The process of each client that has no open call. After an unknown outcome, a client needs a new process. */
  private readonly idle = new Map<string, number>()
  private readonly clients = new Map<number, string>()
  private calls = 0
  events: HistoryEvent[] = []

  begin({ client, key, ...call }: z.infer<typeof schemas.call>): number {
    const id = ++this.calls
    const name = String(client)
    const process = this.idle.get(name) ?? id
    this.idle.delete(name)
    if (client !== undefined) this.clients.set(id, name)
    const event = { ...call, ...omitUndefined({ key }), process, type: 'invoke' } as const
    this.open.set(id, event)
    this.events.push({ ...event, time: this.clock.now() })
    return id
  }

  end(id: number, { outcome, ...rest }: z.infer<typeof schemas.end>): void {
    const call = this.open.get(id)
    if (call === undefined) throw new NotFound(`no call ${id} is open`)
    const client = this.clients.get(id)
    this.open.delete(id)
    this.clients.delete(id)
    if (client !== undefined && outcome !== 'unknown') this.idle.set(client, call.process)
    this.events.push({
      ...call,
      ...omitUndefined(rest),
      type: EVENT_TYPES[outcome],
      time: this.clock.now(),
    })
  }

  clear(): void {
    this.events = []
    this.open.clear()
    this.clients.clear()
  }
}

class NotFound extends Error {}

/** Answers with the returned value as JSON. `name` is the part of the path that stands for `*`. */
type Route = (body: unknown, name: string) => unknown

const describeNode = async (cluster: TestCluster, node: NodeInfo) => {
  const endpoints = await Promise.all(node.ports.map((port) => cluster.forward(node.name, port)))
  const addresses = endpoints.map(({ host, port }, at) => [node.ports[at], `${host}:${port}`])
  const { name, service, role } = node
  return [name, { service, role, addresses: Object.fromEntries(addresses) }]
}

const createRoutes = (cluster: TestCluster, store: string): Readonly<Record<string, Route>> => {
  const faults = new Map<string, ActiveFault>()
  const log = new CallLog()
  let injected = 0
  const listNodes = async () => {
    const all = [...cluster.nodes, ...cluster.helpers]
    return Object.fromEntries(await Promise.all(all.map((node) => describeNode(cluster, node))))
  }
  return {
    'GET /nodes': listNodes,
    'GET /nodes/*/logs': async (_, node) => ({ logs: await cluster.logs(node) }),
    'POST /nodes/*/exec': async (body, node) => ({
      output: await cluster.exec(node, parseOrThrow('body', schemas.exec, body).argv),
    }),
    'GET /exits': () => cluster.exits(),
    'POST /faults': async (body) => {
      const { fault, plan } = parseOrThrow('body', schemas.fault, body)
      const active = await cluster.inject(fault as FaultName, plan as never)
      faults.set(String(++injected), active)
      return { id: injected, targets: active.targets, evidence: active.evidence }
    },
    'DELETE /faults/*': (_, id) => {
      if (!faults.has(id)) throw new NotFound(`there is no fault ${id}`)
      return faults.get(id)!.heal()
    },
    'DELETE /faults': () => cluster.heal(),
    'POST /ready': (body) => cluster.ready(parseOrThrow('body', schemas.ready, body).timeoutMs).then(listNodes),
    'POST /calls': (body) => ({ id: log.begin(parseOrThrow('body', schemas.call, body)) }),
    'POST /calls/*': (body, id) => log.end(Number(id), parseOrThrow('body', schemas.end, body)),
    'DELETE /calls': () => log.clear(),
    // The caller must not choose where schism writes.
    'POST /check': (body) => checkAndReport([...log.events], { ...(body as CheckOptions), store }),
  }
}

const readBody = async (request: IncomingMessage): Promise<unknown> => {
  const pieces: Buffer[] = []
  let bytes = 0
  for await (const piece of request) {
    bytes += piece.length
    if (bytes > MAX_BODY_BYTES) throw new UsageError(`body: expected at most ${MAX_BODY_BYTES} bytes`)
    pieces.push(piece)
  }
  try {
    return JSON.parse(Buffer.concat(pieces).toString() || '{}') ?? {}
  } catch (error) {
    throw new UsageError(`body: expected JSON: ${messageOf(error)}`)
  }
}

const dispatch = async (routes: Readonly<Record<string, Route>>, request: IncomingMessage) => {
  const [, first, name = '', ...rest] = new URL(request.url!, 'http://localhost').pathname.split('/')
  const pattern = `${request.method} /${[first, ...(name ? ['*'] : []), ...rest].join('/')}`
  const route = routes[pattern]
  if (route === undefined) throw new NotFound(`found ${pattern}, expected one of: ${Object.keys(routes).join(', ')}`)
  return (await route(await readBody(request), name)) ?? {}
}

const toStatus = (error: unknown): number => {
  if (error instanceof NotFound) return 404
  if (error instanceof UsageError) return 400
  return error instanceof EnvironmentError ? 503 : 500
}

export interface ClusterServer {
  readonly url: string
  /** Every request must have the header `Authorization: Bearer TOKEN`. */
  readonly token: string
  close(): void
}

/** Listens on a free port of the loopback interface. @param store the folder for the reports of checks */
export const serveCluster = async (cluster: TestCluster, store: string): Promise<ClusterServer> => {
  const token = randomBytes(24).toString('hex')
  const expected = Buffer.from(`Bearer ${token}`)
  const routes = createRoutes(cluster, store)
  const server = createServer((request, response) => {
    const send = (status: number, body: unknown): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
    const given = Buffer.from(request.headers.authorization ?? '')
    if (given.length !== expected.length || !timingSafeEqual(given, expected))
      return send(401, { error: 'expected the header "Authorization: Bearer TOKEN"' })
    dispatch(routes, request).then(
      (body) => send(200, body),
      (error: unknown) => send(toStatus(error), { error: maskSecrets(messageOf(error)) }),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    token,
    close: () => server.close().closeAllConnections(),
  }
}
