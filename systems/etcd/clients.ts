/**
 * Register and set clients for etcd. A register is one key. Compare-and-set is a transaction that reads the key if the
 * comparison fails. A set has one key per element, and one range request reads all of them.
 */
import type { Client, ClientContext, RegisterCall, SetCall } from '../../harness/index.ts'
import { adaptRegisters, adaptSet, createClient, parseInteger, parseIntegerOrNull } from '../shared/clients.ts'
import { classifyError } from './errors.ts'
import { EtcdGateway, fromBase64, type RangeReply, type TxnReply, toBase64 } from './gateway.ts'

export const openRegister = async (context: ClientContext): Promise<Client<RegisterCall>> => {
  const session = new EtcdSession(context)
  const keyOf = (key: string): string => session.keyOf(`register/${key}`)
  const registers = adaptRegisters({
    read: async (key, signal) => parseRegisterValue(await session.range({ key: keyOf(key) }, signal)),
    write: (key, value, signal) => session.put(keyOf(key), toBase64(String(value)), signal),
    compareAndSet: async (key, from, to, signal) => {
      const reply = await session.txn(compareAndSet(keyOf(key), from, to), signal)
      return reply.succeeded ? from : parseRegisterValue(reply.responses?.[0]?.response_range)
    },
  })
  return createClient(session, registers, classifyError)
}

const SET_PREFIX = 'set/'
/** The exclusive end of the prefix's range: `0` follows `/` in ASCII. */
const SET_END = 'set0'

export const openSet = async (context: ClientContext): Promise<Client<SetCall>> => {
  const session = new EtcdSession(context)
  const all = { key: session.keyOf(SET_PREFIX), range_end: session.keyOf(SET_END), keys_only: true }
  const elements = adaptSet({
    read: async (signal) => parseSetElements(await session.range(all, signal)),
    add: (element, signal) => session.put(session.keyOf(`${SET_PREFIX}${element}`), toBase64('1'), signal),
  })
  return createClient(session, elements, classifyError)
}

/** A client's connection to the etcd member that it is assigned to. */
export class EtcdSession extends EtcdGateway {
  private readonly serializable: boolean

  private readonly prefix: string

  constructor({ node, options, namespace }: ClientContext & { readonly namespace?: string }) {
    super(node)
    this.serializable = options.reads === 'serializable'
    this.prefix = namespace === undefined ? '' : `${namespace}/`
  }

  /** Adds the namespace prefix and encodes the key in base64. */
  keyOf(name: string): string {
    return toBase64(this.prefix + name)
  }

  range(request: object, signal: AbortSignal): Promise<RangeReply> {
    return this.call('/v3/kv/range', { ...request, serializable: this.serializable }, signal)
  }

  /** Reads several keys at one revision. */
  ranges(keys: readonly string[], signal: AbortSignal): Promise<TxnReply> {
    const success = keys.map((key) => ({
      requestRange: { key, serializable: this.serializable },
    }))
    return this.txn({ success }, signal)
  }

  put(key: string, value: string, signal: AbortSignal): Promise<unknown> {
    return this.call('/v3/kv/put', { key, value }, signal)
  }

  txn(request: object, signal: AbortSignal): Promise<TxnReply> {
    return this.call('/v3/kv/txn', request, signal)
  }
}

const compareAndSet = (key: string, from: number, to: number): object => ({
  compare: [{ key, target: 'VALUE', result: 'EQUAL', value: toBase64(String(from)) }],
  success: [{ requestPut: { key, value: toBase64(String(to)) } }],
  failure: [{ requestRange: { key } }],
})

/** Extracts a register's value from a range response; null when the key was never written. */
export const parseRegisterValue = (reply: RangeReply | undefined): number | null => {
  if (reply === undefined) throw new Error('the answer lacks the range that was asked for')
  const value = reply.kvs?.[0]?.value
  return parseIntegerOrNull(value && fromBase64(value))
}

/** Extracts the set's elements from a range response. */
export const parseSetElements = (reply: RangeReply): readonly number[] =>
  (reply.kvs ?? []).map(({ key }) => parseInteger(fromBase64(key).split(SET_PREFIX)[1]))
