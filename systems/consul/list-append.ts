/**
 * List-append with optimistic concurrency control, one key per list. The client reads the lists one by one. It then writes
 * the modified lists in one Consul transaction, which fails if any list has changed since it was read.
 */
import type {
  Client,
  ClientContext,
  ListAppendCall,
  ListAppendOperation,
} from '../../harness/index.ts'
import { clientOn, readFirst } from '../shared/clients.ts'
import { Api, decode, type Entry, encode, type Operation } from './api.ts'
import { classifyError } from './errors.ts'

export const openListAppend = async ({
  node,
  options,
}: ClientContext): Promise<Client<ListAppendCall>> => {
  const api = new Api(node, options)
  return clientOn(api, (call, signal) => listAppend(api, call, signal), classifyError)
}

const listAppend = async (
  api: Api,
  { value }: ListAppendCall,
  signal: AbortSignal,
): Promise<ListAppendCall['value']> => {
  const now = new Map<number, readonly number[]>()
  const checks: Operation[] = []
  for (const list of new Set(value.map(([, list]) => list))) {
    const { found } = await readFirst(api.read(`${keyOf(list)}?`, signal))
    checks.push(unchanged(list, found[0]))
    now.set(list, elementsOf(found[0]))
  }
  const seen = value.map((operation): ListAppendOperation => {
    const [kind, list, element] = operation
    if (kind === 'r') return ['r', list, now.get(list)!]
    now.set(list, [...now.get(list)!, element])
    return operation
  })
  const written = new Set(value.flatMap(([kind, list]) => (kind === 'append' ? [list] : [])))
  const writes = [...written].map(
    (list): Operation => ({
      Verb: 'set',
      Key: keyOf(list),
      Value: encode(now.get(list)!.join()),
    }),
  )
  await api.transact([...checks, ...writes], signal)
  return seen
}

const keyOf = (list: number): string => `list/${list}`

const unchanged = (list: number, entry: Entry | undefined): Operation =>
  entry === undefined
    ? { Verb: 'check-not-exists', Key: keyOf(list) }
    : { Verb: 'check-index', Key: keyOf(list), Index: entry.ModifyIndex }

const elementsOf = (entry: Entry | undefined): readonly number[] =>
  entry === undefined ? [] : decode(entry.Value).split(',').map(Number)
