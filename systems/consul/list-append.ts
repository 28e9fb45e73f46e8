/**
 * List-append with optimistic concurrency control, one key per list. The client reads the lists one by one. It then
 * writes the modified lists in one Consul transaction, which fails if any list has changed since it was read.
 */
import type { Client, ClientContext, ListAppendCall } from '../../harness/index.ts'
import { applyToLists, createClient, readBeforeWrite } from '../shared/clients.ts'
import { ConsulApi, fromBase64, type KvEntry, type TxnOperation, toBase64 } from './api.ts'
import { classifyError } from './errors.ts'

export const openListAppend = async ({ node, options }: ClientContext): Promise<Client<ListAppendCall>> => {
  const api = new ConsulApi(node, options)
  return createClient(api, (call, signal) => listAppend(api, call, signal), classifyError)
}

const listAppend = async (
  api: ConsulApi,
  { value }: ListAppendCall,
  signal: AbortSignal,
): Promise<ListAppendCall['value']> => {
  const before = new Map<number, readonly number[]>()
  const checks: TxnOperation[] = []
  for (const list of new Set(value.map(([, list]) => list))) {
    const { found } = await readBeforeWrite(api.read(`${keyOf(list)}?`, signal))
    checks.push(buildUnchangedCheck(list, found[0]))
    before.set(list, parseList(found[0]))
  }
  const { seen, written } = applyToLists(value, (list) => before.get(list)!)
  const writes = [...written].map(
    ([list, elements]): TxnOperation => ({ Verb: 'set', Key: keyOf(list), Value: toBase64(elements.join()) }),
  )
  await api.transact([...checks, ...writes], signal)
  return seen
}

const keyOf = (list: number): string => `list/${list}`

const buildUnchangedCheck = (list: number, entry: KvEntry | undefined): TxnOperation =>
  entry === undefined
    ? { Verb: 'check-not-exists', Key: keyOf(list) }
    : { Verb: 'check-index', Key: keyOf(list), Index: entry.ModifyIndex }

const parseList = (entry: KvEntry | undefined): readonly number[] =>
  entry === undefined ? [] : fromBase64(entry.Value).split(',').map(Number)
