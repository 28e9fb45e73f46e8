/**
 * Runs the user's own client program: `--client stdio:COMMAND`. docs/guides/any-language.md describes the messages. The
 * run fails if the program prints anything else, exits, or takes twice the operation timeout to answer.
 */
import { setTimeout as wait } from 'node:timers/promises'
import {
  type Call,
  type Client,
  type ClusterNode,
  DefiniteError,
  type ListAppendCall,
  type LockCall,
  MalformedAnswer,
  type OpenTarget,
  type Protocol,
  type QueueCall,
  type ReadWriteCall,
  Refused,
  type RegisterCall,
  type RwRegisterCall,
  type SetCall,
  type Target,
  UsageError,
  withMistake,
} from '../../../harness/index.ts'
import { ClientProgram, ProgramExitedError, type ProgramMessage, quoteTruncated } from './program.ts'

/** The protocol version. */
const VERSION = 1
/** The operation timeout if the caller sets none, ms. */
const DEFAULT_TIMEOUT_MS = 3000
/** The pause between readiness checks, ms. Each check starts a program. */
const PAUSE_MS = 300
/** The timeout of a leader query, ms. */
const ASK_MS = 1000
/** The field of an answer that the later requests of its session send back, also to the program of another node. */
const TOKEN = 'session_token'

const start = async (target: Target, dataType: string): Promise<ClientProgram> => {
  const { argument, node, cluster, timeoutMs = DEFAULT_TIMEOUT_MS } = target
  const { tunnel } = cluster
  const describe = async ({ name, endpoint }: ClusterNode) => {
    const own = endpoint(0)
    return { name, ...(tunnel ? { ...(await tunnel.forward(own)), address: own.host } : own) }
  }
  const [first, ...nodes] = await Promise.all([node, ...cluster.nodes].map(describe))
  const program = new ClientProgram(argument, node.name)
  try {
    await program.init({
      type: 'init',
      version: VERSION,
      data_type: dataType,
      node: first!,
      nodes,
      timeout_ms: timeoutMs,
      ...(tunnel && { proxy: tunnel.proxy }),
      ...(target.namespace === undefined ? {} : { namespace: target.namespace }),
    })
    return program
  } catch (error) {
    program.close()
    if (!program.isMissing) throw error
    throw new UsageError(`--client stdio:${argument}: ${(error as Error).message}`)
  }
}

/** Parses the value of an `ok` response; undefined if it is invalid for the operation. */
type ParseValue = (call: Call, value: unknown) => unknown

const createOpener =
  (dataType: string, read: ParseValue): OpenTarget =>
  async (target) => {
    const program = await start(target, dataType)
    const graceMs = target.timeoutMs ?? DEFAULT_TIMEOUT_MS
    let id = 0
    let open = 0
    let isClosing = false
    let servedBy: string | undefined
    return {
      invoke: async (call, signal) => {
        if (signal.aborted) throw new DefiniteError('aborted before anything was sent')
        id++
        servedBy = undefined
        open++
        let hangTimer: NodeJS.Timeout | undefined
        const late = (): void => {
          const how = `did not answer ${quoteTruncated(JSON.stringify(request))} in time`
          hangTimer = setTimeout(() => program.break(how), graceMs)
        }
        const token = target.session?.get(TOKEN) as string | undefined
        const request = {
          id,
          f: call.f,
          ...keyOf(call),
          value: call.value as number,
          ...(token !== undefined && { [TOKEN]: token }),
        }
        signal.addEventListener('abort', late, { once: true })
        try {
          const answer = await program.ask(request)
          if (answer.id !== request.id)
            throw program.break(`answered ${quoteTruncated(JSON.stringify(answer))}: expected id ${id}`)
          // A late answer must not replace the token that a later call has received.
          if (answer[TOKEN] !== undefined && !signal.aborted) target.session?.set(TOKEN, answer[TOKEN])
          servedBy = parseServedBy(answer, target, program)
          return parseCompletion(call, answer, read, program)
        } finally {
          signal.removeEventListener('abort', late)
          clearTimeout(hangTimer)
          open--
          if (isClosing) program.close()
        }
      },
      servedBy: () => servedBy,
      // Let a pending request finish first, so that a program that hangs is still reported as broken.
      close: async () => {
        isClosing = true
        if (open === 0) program.close()
      },
    }
  }

/** Returns the node that an answer names in its optional field `served_by`. */
const parseServedBy = (
  { served_by: name }: ProgramMessage,
  { cluster }: Target,
  program: ClientProgram,
): string | undefined => {
  if (name === undefined || name === null) return undefined
  const node = cluster.nodes.find((one) => one.name === name)
  if (node !== undefined) return node.name
  const found = quoteTruncated(JSON.stringify(name))
  throw program.break(`answered with served_by ${found}: expected the name of a node from init`)
}

const keyOf = ({ key }: Call): { readonly key?: string | number } =>
  key === undefined ? {} : { key: typeof key === 'number' ? key : String(key) }

/** Returns the value of an `ok` response. For any other response, throws the matching error. */
const parseCompletion = (call: Call, answer: ProgramMessage, read: ParseValue, program: ClientProgram): unknown => {
  const { type, value, error } = answer
  const errorMessage = typeof error === 'string' ? error : `${String(type)} without an error`
  switch (type) {
    case 'ok': {
      const found = read(call, value)
      if (found !== undefined) return found
      throw program.break(`answered ${call.f} with ${quoteTruncated(JSON.stringify(answer))}`)
    }
    case 'fail':
      if (call.f === 'cas' && 'saw' in answer) {
        const { saw } = answer
        if (!hasUnconvertedNumber(saw)) throw new Refused([...(call.value as readonly number[]), saw])
        throw program.break(`saw ${quoteTruncated(JSON.stringify(saw))}: expected a whole number or null`)
      }
      // A failed acquire without an error message means that another client holds the lock. Refused keeps the program
      // running.
      if (call.f === 'acquire' && error === undefined) throw new Refused(call.value)
      throw new DefiniteError(errorMessage)
    case 'malformed':
      throw new MalformedAnswer(value, typeof error === 'string' ? error : 'a valid answer')
    case 'info':
      throw new Error(errorMessage)
    default:
      throw program.break(
        `answered ${quoteTruncated(JSON.stringify(answer))}: expected type ok, fail, info or malformed`,
      )
  }
}

/** Detects numbers sent as strings. These are a bug in the client program, not in the system under test. */
const hasUnconvertedNumber = (value: unknown): boolean =>
  Array.isArray(value) ? value.some(hasUnconvertedNumber) : typeof value === 'string' && /^-?\d+$/.test(value)

/**
 * Returns the value unchanged, or undefined if it contains a number sent as a string. The harness validates the value
 * later.
 */
const rejectNumericStrings = (value: unknown): unknown => (hasUnconvertedNumber(value) ? undefined : value)

/**
 * Creates a parser that returns the response's value for the operation `reading`, and the invocation's value for all
 * others.
 */
const createParser =
  (reading: string): ParseValue =>
  ({ f, value: asked }, value) =>
    f === reading ? rejectNumericStrings(value) : asked

/** Parses a set response. A read of null is a bug in the client program, typically an empty (nil) list in Go. */
const parseSet: ParseValue = (call, value) => createParser('read')(call, value ?? undefined)

/** Parses a transaction response. It must repeat the micro-operations, with the value of each read filled in. */
const parseTransaction: ParseValue = (call, value) => {
  const asked = call.value as readonly (readonly unknown[])[]
  if (!Array.isArray(value) || value.length !== asked.length) return undefined
  const isRight = asked.every(
    ([f, key], nth) =>
      value[nth]?.[0] === f &&
      value[nth][1] === key &&
      (f !== 'r' || rejectNumericStrings(value[nth][2]) !== undefined),
  )
  return isRight ? asked.map((step, nth) => (step[0] === 'r' ? value[nth] : step)) : undefined
}

/** Parses a lock response. The response to `acquire` may contain a fencing token. */
const parseLock: ParseValue = ({ f, value: asked }, token = null) => {
  if (f !== 'acquire' || token === null) return asked
  return Number.isSafeInteger(token) ? { ...(asked as object), token } : undefined
}

/** Caches one client per node for leader queries. A client is closed after `IDLE_MS` without a query. */
const observers = new Map<string, { readonly client: Client; readonly timer: NodeJS.Timeout }>()
const IDLE_MS = 1500
const openObserver = createOpener('leader', (_, value) => (typeof value === 'boolean' ? value : undefined))

const isPrimary = async (target: Target): Promise<boolean> => {
  const key = JSON.stringify([target.argument, target.node.endpoint(0)])
  const known = observers.get(key)
  observers.delete(key)
  clearTimeout(known?.timer)
  const client = known?.client ?? (await openObserver({ ...target, timeoutMs: ASK_MS }))
  try {
    const leads = await client.invoke({ f: 'leader', value: null }, AbortSignal.timeout(ASK_MS))
    const close = (): void => {
      if (observers.get(key)?.client === client) observers.delete(key)
      void client.close()
    }
    observers.set(key, { client, timer: setTimeout(close, IDLE_MS) })
    return leads === true
  } catch (error) {
    await client.close()
    throw error
  }
}

export default {
  summary: 'a client program of your own, in any language, that speaks JSON lines',
  argument: { name: 'COMMAND', required: true },
  clients: {
    register: createOpener('register', createParser('read')) as OpenTarget<RegisterCall>,
    'read-write': createOpener('read-write', createParser('read')) as OpenTarget<ReadWriteCall>,
    set: createOpener('set', parseSet) as OpenTarget<SetCall>,
    'list-append': createOpener('list-append', parseTransaction) as OpenTarget<ListAppendCall>,
    'rw-register': createOpener('rw-register', parseTransaction) as OpenTarget<RwRegisterCall>,
    queue: createOpener('queue', createParser('dequeue')) as OpenTarget<QueueCall>,
    lock: createOpener('lock', parseLock) as OpenTarget<LockCall>,
  },
  openOther: (type) => createOpener(type, (call, value = call.value) => value),
  isPrimary,
  isLeaderOptional: true,
  ready: async (target) => {
    try {
      const program = await start(target, 'ready')
      program.close()
    } catch (error) {
      await wait(PAUSE_MS)
      throw error instanceof ProgramExitedError ? withMistake(new Error(error.message), 'client-program') : error
    }
  },
} satisfies Protocol
