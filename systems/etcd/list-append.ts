/**
 * List-append with optimistic concurrency control, one key per list, like the STM in etcd's client library. One etcd
 * transaction reads all lists at one revision. A second one writes the modified lists, and fails if any list has
 * changed since it was read.
 */
import { type Client, type ClientContext, DefiniteError, type ListAppendCall } from '../../harness/index.ts'
import { applyToLists, createClient, readBeforeWrite } from '../shared/clients.ts'
import { EtcdSession } from './clients.ts'
import { classifyError } from './errors.ts'
import { fromBase64, type RangeReply, toBase64 } from './gateway.ts'

export const openListAppend = async (context: ClientContext): Promise<Client<ListAppendCall>> => {
  const session = new EtcdSession(context)
  return createClient(session, (call, signal) => listAppend(session, call, signal), classifyError)
}

const listAppend = async (
  session: EtcdSession,
  { value }: ListAppendCall,
  signal: AbortSignal,
): Promise<ListAppendCall['value']> => {
  const lists = new Set(value.map(([, list]) => list))
  const before = await readAll(session, [...lists], signal)
  const { seen, written } = applyToLists(value, (list) => before.get(list)!.elements)
  if (written.size === 0) return seen
  const request = {
    compare: [...before].map(([list, { revision }]) => ({
      key: keyOf(session, list),
      target: 'MOD',
      result: 'EQUAL',
      mod_revision: revision,
    })),
    success: [...written].map(([list, elements]) => ({
      requestPut: { key: keyOf(session, list), value: toBase64(elements.join()) },
    })),
  }
  const { succeeded } = await session.txn(request, signal)
  if (succeeded !== true) throw new DefiniteError('a list has changed since it was read')
  return seen
}

interface ListVersion {
  readonly elements: readonly number[]
  /** The revision of the last change; 0 if the list does not exist. */
  readonly revision: string
}

/** Reads all lists at one revision. @throws DefiniteError on any failure, because nothing has been written yet */
const readAll = async (
  session: EtcdSession,
  lists: readonly number[],
  signal: AbortSignal,
): Promise<ReadonlyMap<number, ListVersion>> => {
  const { responses } = await readBeforeWrite(
    session.ranges(
      lists.map((list) => keyOf(session, list)),
      signal,
    ),
  )
  return new Map(lists.map((list, at) => [list, parseListVersion(responses?.[at]?.response_range)]))
}

export const parseListVersion = (reply: RangeReply | undefined): ListVersion => {
  if (reply === undefined) throw new Error('the answer lacks a range that was asked for')
  const [pair] = reply.kvs ?? []
  if (pair === undefined) return { elements: [], revision: '0' }
  const elements = fromBase64(pair.value ?? '').split(',')
  return { elements: elements.map(Number), revision: pair.mod_revision! }
}

const keyOf = (session: EtcdSession, list: number): string => session.keyOf(`list/${list}`)
