/**
 * The clients of `--client http`, for servers with this REST API (docs/reference/compose.md). Bodies are JSON:
 *
 *   GET  /registers/KEY            200 and the value; 404: never written
 *   PUT  /registers/KEY            body VALUE; any 2xx: written
 *   POST /registers/KEY            body {"from": A, "to": B}; 2xx: swapped; 409 and the current value: not swapped
 *   GET  /set                      200 and a list of elements
 *   PUT  /set/ELEMENT              any 2xx: added
 *   GET  /leader                   200 and true, if this server leads; only with --ask-leader
 *
 * A status of 4xx, except 408 (time-out), means that the operation did not happen. After all other errors it may have
 * happened. To prefix all paths, write the prefix after a colon: `http:/api/v1`. If an answer has the header
 * `Session-Token`, the later requests of that session send it back, also to other nodes.
 */
import {
  BrokenClient,
  type Client,
  DefiniteError,
  fieldsOf,
  fullMessageOf,
  MalformedAnswer,
  type OpenTarget,
  type Protocol,
  type ReadWriteCall,
  Refused,
  type RegisterCall,
  type SetCall,
  type Target,
} from '../../harness/index.ts'
import { adaptRegisters, adaptSet, createClient, parseJson } from '../shared/clients.ts'
import { withConnection } from '../shared/health.ts'
import { HttpConnection, isConnectFailure, readHttpDate } from '../shared/http.ts'

const READY_MS = 1000
const REQUEST_TIMEOUT = 408
/** How much of an error's body is quoted, in characters. */
const MAX_QUOTED_CHARS = 200

type Answer = Awaited<ReturnType<HttpConnection['request']>>

const TOKEN = 'session-token'

class SessionConnection extends HttpConnection {
  constructor(private readonly target: Target) {
    super(target.node.endpoint(0))
  }

  override async send(request: Parameters<HttpConnection['send']>[0]): Promise<Answer> {
    const { session } = this.target
    const token = session?.get(TOKEN) as string | undefined
    const headers = { ...(request.headers as Record<string, string>), [TOKEN]: token }
    const answer = await super.send(token === undefined ? request : { ...request, headers })
    if (typeof answer.headers[TOKEN] === 'string') session?.set(TOKEN, answer.headers[TOKEN])
    return answer
  }
}

const connect = (target: Target): HttpConnection => new SessionConnection(target)

const prefixOf = ({ argument, namespace = 'schism' }: Target): string =>
  argument.replace(/\/+$/, '').replace('{run}', namespace)

const openRegister = async (target: Target): Promise<Client<RegisterCall>> => {
  const server = connect(target)
  const pathOf = (key: string): string =>
    `${prefixOf(target)}/registers/${target.namespace ?? ''}${encodeURIComponent(key)}`
  const registers = adaptRegisters({
    read: async (key, signal) => {
      const answer = await server.request('GET', pathOf(key), undefined, signal)
      return answer.status === 404 ? null : requireIntegerOrNull(parseBody(answer))
    },
    write: async (key, value, signal) => checkStatus(await server.request('PUT', pathOf(key), value, signal)),
    compareAndSet: async (key, from, to, signal) => {
      const answer = await server.request('POST', pathOf(key), { from, to }, signal)
      if (answer.status === 409) throw toCasFailure(from, to, answer.body)
      checkStatus(answer)
      return from
    },
  })
  return createClient(server, registers, classifyError)
}

const openSet = async (target: Target): Promise<Client<SetCall>> => {
  if (target.namespace !== undefined && !target.argument.includes('{run}'))
    throw new BrokenClient("with --hosts, each run needs a set of its own: use --client 'http:/{run}'")
  const server = connect(target)
  const path = `${prefixOf(target)}/set`
  const elements = adaptSet({
    read: async (signal) => {
      const found = parseBody(await server.request('GET', path, undefined, signal))
      if (Array.isArray(found)) return found.map(requireInteger)
      throw new MalformedAnswer(found, 'a list of integers')
    },
    add: async (element, signal) => checkStatus(await server.request('PUT', `${path}/${element}`, element, signal)),
  })
  return createClient(server, elements, classifyError)
}

const classifyError = (error: unknown): unknown => {
  if (isConnectFailure(error)) return new DefiniteError(fullMessageOf(error))
  const { name, data } = fieldsOf(error)
  // A parser error with data means a malformed response. Without data, the connection merely closed in mid-response.
  return name === 'HTTPParserError' && data ? new MalformedAnswer(data, 'HTTP') : error
}

/** The error for a failed compare-and-set. The body of the 409 may contain the register's actual value. */
const toCasFailure = (from: number, to: number, body: string): DefiniteError => {
  try {
    return new Refused([from, to, requireIntegerOrNull(JSON.parse(body))])
  } catch {
    return new DefiniteError('409: the value was another one')
  }
}

/**
 * Checks for a 2xx status. @throws DefiniteError if the server rejected the request, or another error if the outcome is
 * unknown
 */
const checkStatus = ({ status, body }: Answer): void => {
  if (status >= 200 && status < 300) return
  const message = `HTTP ${status}: ${body.slice(0, MAX_QUOTED_CHARS)}`
  const isRefused = status >= 400 && status < 500 && status !== REQUEST_TIMEOUT
  throw isRefused ? new DefiniteError(message) : new Error(message)
}

/** Matches a truncated prefix of a valid response (a number, null, or a list of numbers). */
const TRUNCATED_BODY = /^\s*(\[[-\d\s,]*|-|n|nu|nul)?$/

/** Checks the status and parses the body. @throws MalformedAnswer if the body is complete but is not JSON */
const parseBody = (answer: Answer): unknown => {
  checkStatus(answer)
  const { body, headers } = answer
  // Without these headers, the body ends when the connection closes, so a killed server leaves a truncated body.
  const isDelimited = 'content-length' in headers || 'transfer-encoding' in headers
  if (!isDelimited && TRUNCATED_BODY.test(body)) throw new Error('the connection closed before the answer was complete')
  return parseJson(body)
}

const requireIntegerOrNull = (value: unknown): number | null => (value === null ? null : requireInteger(value))

const requireInteger = (value: unknown): number => {
  if (Number.isSafeInteger(value)) return value as number
  throw new MalformedAnswer(value, 'an integer')
}

export default {
  summary: 'a small REST interface: GET, PUT and POST of JSON (docs/reference/compose.md)',
  argument: { name: '/PREFIX', required: false },
  clients: {
    register: openRegister,
    'read-write': openRegister as OpenTarget<ReadWriteCall>,
    set: openSet,
  },
  ready: (target, signal) =>
    withConnection(
      () => connect(target),
      { limitMs: READY_MS, signal },
      async (server, limit) => {
        const path = `${prefixOf(target)}/registers/ready`
        const { status, body } = await server.request('GET', path, undefined, limit)
        if (status >= 500) throw new Error(`HTTP ${status}: ${body.slice(0, MAX_QUOTED_CHARS)}`)
      },
    ),
  isPrimary: (target, signal) =>
    withConnection(
      () => connect(target),
      { limitMs: READY_MS, signal },
      async (server, limit) =>
        parseBody(await server.request('GET', `${prefixOf(target)}/leader`, undefined, limit)) === true,
    ),
  isLeaderOptional: true,
  wallTime: ({ node }, signal) => readHttpDate(node.endpoint(0), '/', signal),
} satisfies Protocol
