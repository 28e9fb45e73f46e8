/**
 * List-append with optimistic concurrency control, one key per list. The client reads the lists one by one. It then
 * writes the modified lists in one Consul transaction, which fails if any list has changed since it was read.
 */
import type { Client, ClientContext, ListAppendCall, ListAppendOperation } from '../../harness/index.ts'
import { createClient, readBeforeWrite } from '../shared/clients.ts'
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
  const now = new Map<number, readonly number[]>()
  const checks: TxnOperation[] = []
  for (const list of new Set(value.map(([, list]) => list))) {
    const { found } = await readBeforeWrite(api.read(`${keyOf(list)}?`, signal))
    checks.push(buildUnchangedCheck(list, found[0]))
    now.set(list, parseList(found[0]))
  }
  const seen = value.map((operation): ListAppendOperation => {
    const [kind, list, element] = operation
    if (kind === 'r') return ['r', list, now.get(list)!]
    now.set(list, [...now.get(list)!, element])
    return operation
  })
  const written = new Set(value.flatMap(([kind, list]) => (kind === 'append' ? [list] : [])))
  const writes = [...written].map(
    (list): TxnOperation => ({
      Verb: 'set',
      Key: keyOf(list),
      Value: toBase64(now.get(list)!.join()),
    }),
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
