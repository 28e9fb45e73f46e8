/**
 * Watches on all keys with a prefix. Each watch has an HTTP connection of its own, on which the gateway sends one line
 * of JSON for each message of the watch.
 */
import type { Client, ClientContext, WatchCall, WatchedChange } from '../../harness/index.ts'
import { createClient, parseInteger } from '../shared/clients.ts'
import { CLIENT_PORT } from '../shared/etcd-member.ts'
import { adaptWatches, BufferedWatch } from '../shared/watches.ts'
import { EtcdSession } from './clients.ts'
import { classifyError } from './errors.ts'
import { EtcdError, EtcdGateway, fromBase64, toBase64 } from './gateway.ts'
import { LoadGenerator } from './loader.ts'

const PREFIX = 'watch/'
const range = { key: toBase64(PREFIX), range_end: toBase64('watch0') }

interface Header {
  readonly header: { readonly revision: string }
}
interface WriteReply extends Header {
  readonly responses?: readonly {
    readonly response_delete_range?: { readonly deleted?: string }
  }[]
}
/** One message in the response stream of a watch. */
interface Message extends Header {
  readonly created?: boolean
  readonly canceled?: boolean
  readonly cancel_reason?: string
  readonly compact_revision?: string
  readonly events?: readonly {
    readonly type?: 'DELETE'
    readonly kv: { readonly key: string; readonly value?: string; readonly mod_revision: string }
  }[]
}

export const openWatch = async (context: ClientContext): Promise<Client<WatchCall>> => {
  const session = new EtcdSession(context)
  const loader = new LoadGenerator(context.node.endpoint(CLIENT_PORT))
  const open = new Set<BufferedWatch>()
  const close = async (): Promise<void> => {
    for (const watch of open) watch.close()
    loader.close()
    await session.close()
  }
  const perform = adaptWatches({
    write: (changes, signal) => write(session, changes, signal),
    read: async (signal) => {
      const reply = await session.range({ ...range, count_only: true }, signal)
      return parseInteger((reply as unknown as Header).header.revision)
    },
    open: async (from, progress, signal) => {
      const watch = await startWatch(context, { from, progress }, signal)
      open.add(watch)
      return watch
    },
    // `physical` waits until the old revisions are deleted from the database.
    compact: (revision, signal) =>
      session.call('/v3/kv/compaction', { revision: String(revision), physical: true }, signal),
    load: () => loader.put(),
  })
  return createClient({ close }, perform, classifyError)
}

const write = async (
  session: EtcdSession,
  changes: readonly WatchedChange[],
  signal: AbortSignal,
): Promise<{ readonly changes: readonly WatchedChange[]; readonly revision?: number }> => {
  const success = changes.map(([name, value]) => {
    const key = toBase64(`${PREFIX}${name}`)
    return value === null ? { requestDeleteRange: { key } } : { requestPut: { key, value: toBase64(String(value)) } }
  })
  const { header, responses = [] } = (await session.txn({ success }, signal)) as unknown as WriteReply
  const applied = changes.filter(
    ([, value], at) => value !== null || responses[at]?.response_delete_range?.deleted !== undefined,
  )
  return applied.length === 0 ? { changes: applied } : { changes: applied, revision: parseInteger(header.revision) }
}

/** Opens a watch, and waits until the server confirms that it has created the watch. */
const startWatch = async (
  { node }: ClientContext,
  { from, progress }: { readonly from: number | null; readonly progress: boolean },
  signal: AbortSignal,
): Promise<BufferedWatch> => {
  const connection = new EtcdGateway(node)
  const close = (): void => void connection.close()
  signal.addEventListener('abort', close, { once: true })
  const create = { ...range, ...(from === null ? {} : { start_revision: String(from) }) }
  const requests = [{ create_request: create }, ...(progress ? [{ progress_request: {} }] : [])]
  const messages = readMessages(connection, requests.map((one) => JSON.stringify(one)).join('\n'))
  try {
    let { value: message } = await messages.next()
    // A progress notification may arrive before the `created` message.
    while (message?.created === undefined) {
      if (message === undefined) throw new Error('the connection closed')
      message = (await messages.next()).value
    }
    // Without a start revision, the watch begins after the revision of this message.
    const watch = new BufferedWatch(from ?? parseInteger(message.header.revision) + 1, close)
    void follow(watch, messages).finally(close)
    return watch
  } catch (error) {
    close()
    throw error
  } finally {
    signal.removeEventListener('abort', close)
  }
}

const readMessages = async function* (connection: EtcdGateway, body: string): AsyncGenerator<Message, undefined> {
  for await (const line of connection.lines('/v3/watch', body)) {
    const { result, error } = JSON.parse(line) as {
      readonly result?: Message
      readonly error?: unknown
    }
    if (result === undefined) throw new EtcdError(JSON.stringify(error))
    yield result
  }
  return undefined
}

const follow = async (watch: BufferedWatch, messages: AsyncIterable<Message>): Promise<void> => {
  try {
    for await (const message of messages) {
      if (message.compact_revision !== undefined) watch.endCompacted(parseInteger(message.compact_revision))
      else if (message.canceled) throw new EtcdError(message.cancel_reason ?? 'watch canceled')
      else report(watch, message)
    }
    throw new Error('the connection closed')
  } catch (error) {
    watch.fail(error as Error)
  }
}

/** Groups events by revision, because one message may contain several transactions. */
const report = (watch: BufferedWatch, { header, events = [] }: Message): void => {
  if (events.length === 0) watch.report(parseInteger(header.revision))
  let changes: WatchedChange[] = []
  events.forEach(({ type, kv }, at) => {
    const name = fromBase64(kv.key).slice(PREFIX.length)
    changes.push([name, type === 'DELETE' ? null : parseInteger(fromBase64(kv.value ?? ''))])
    if (events[at + 1]?.kv.mod_revision === kv.mod_revision) return
    watch.report(parseInteger(kv.mod_revision), changes)
    changes = []
  })
}
