/**
 * Implements watches with ordered consumers. Each message on one subject is a transaction, and its stream sequence
 * number is the revision. JetStream pushes messages without acknowledgements, so some may be lost in transit. As in the
 * official clients, a gap in the consumer's sequence numbers or a missed heartbeat ends the watch. The next watch
 * resumes after the last message received.
 */
import type { Msg } from 'nats'
import type { Client, ClientContext, WatchCall, WatchedChange } from '../../harness/index.ts'
import { createClient } from '../shared/clients.ts'
import { adaptWatches, BufferedWatch } from '../shared/watches.ts'
import { NatsServerConnection } from './connection.ts'
import { classifyError } from './errors.ts'
import {
  createPushConsumer,
  LOAD_SUBJECT,
  parseSequences,
  publish,
  publishOnce,
  readLastSequence,
  WATCH_SUBJECT,
} from './stream.ts'

/** A consumer that is silent for this long is considered dead, ms: two heartbeats, plus slack for a slow machine. */
const SILENCE_MS = 2000

export const openWatch = async ({ node }: ClientContext): Promise<Client<WatchCall>> => {
  const connection = await NatsServerConnection.open(node)
  const perform = adaptWatches({
    write: async (changes) => {
      const revision = await publishOnce(connection, WATCH_SUBJECT, JSON.stringify(changes))
      return { changes, revision }
    },
    read: () => readLastSequence(connection),
    open: async (from) => startWatch(connection, from ?? (await readLastSequence(connection)) + 1),
    load: () => publish(connection, LOAD_SUBJECT, ''),
  })
  return createClient(connection, perform, classifyError)
}

const startWatch = async (connection: NatsServerConnection, from: number): Promise<BufferedWatch> => {
  let received = 0
  const { inbox, stop } = connection.listen((message) => {
    silence.refresh()
    const { revision, number } = parseMessage(message)
    const expected = revision === undefined ? received : received + 1
    // End the watch if the sequence number is unexpected: a message was lost, or the consumer lost its state and
    // restarted at 1.
    if (number !== expected) close(`the consumer is at message ${number}, not ${expected}`)
    else if (revision !== undefined) {
      received = number
      // If `from` is beyond the end of the stream, the consumer starts with the next message instead. Skip those before
      // `from`.
      if (revision >= from) watch.report(revision, message.json<readonly WatchedChange[]>())
    }
  })
  const close = (reason: string): void => {
    clearTimeout(silence)
    stop()
    watch.fail(new Error(reason))
  }
  const watch = new BufferedWatch(from, () => close('closed'))
  const silence = setTimeout(() => close('the consumer is silent'), SILENCE_MS)
  try {
    await createPushConsumer(connection, { subject: WATCH_SUBJECT, from, inbox })
    return watch
  } catch (error) {
    close('not created')
    throw error
  }
}

/** Parses a message's stream sequence (`revision`) and consumer sequence. A heartbeat has no stream sequence. */
const parseMessage = (message: Msg): { readonly revision?: number; readonly number: number } => {
  if (message.headers?.code === 100) return { number: Number(message.headers.get('Nats-Last-Consumer')) }
  const { number, count } = parseSequences(message)
  return { revision: number, number: count }
}
