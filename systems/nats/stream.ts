/**
 * The JetStream API calls that the clients use (NATS 2.9, ADR-1 and ADR-31). Each is a request with a JSON response.
 * All data is in one stream, which is replicated on three servers.
 */
import type { Msg } from 'nats'
import type { NatsServerConnection } from './connection.ts'

export const STREAM_NAME = 'schism'
export const STREAM_REPLICAS = 3
export const SET_SUBJECT = 'set'
export const REGISTER_SUBJECT = 'register'
export const WATCH_SUBJECT = 'watch'
/** The subject prefix of log partitions: `log.0`, `log.1` and so on. */
export const LOG_SUBJECT = 'log'
export const QUEUE_SUBJECT = 'queue'
/** The subject for background load. Its messages are never read. */
export const LOAD_SUBJECT = 'load'

/** The consumer that all clients of the queue share. */
const QUEUE_CONSUMER = 'queue'

/** Time after which a message that was not acknowledged is delivered again. */
const ACKNOWLEDGE_NS = 5_000_000_000

/** The maximum number of messages per fetch. */
const BATCH = 100

/** How long the server keeps an unused consumer. */
const CONSUMER_IDLE_NS = 5_000_000_000

/** How long the server keeps an unused log consumer. This must exceed the longest gap between a client's polls. */
const LOG_CONSUMER_IDLE_NS = 60_000_000_000

const HEARTBEAT_NS = 500_000_000

/** An error response from JetStream; `code` is its `err_code`. */
export class JetStreamError extends Error {
  override readonly name = 'JetStreamError'
  constructor(
    readonly code: number,
    description: string,
  ) {
    super(description)
  }
}

/** JetStream's error code for a subject that has no messages. */
const NO_MESSAGE = 10037

/** Creates the stream. Does nothing if it exists. */
export const createStream = async (connection: NatsServerConnection): Promise<void> => {
  await callApi(connection, `$JS.API.STREAM.CREATE.${STREAM_NAME}`, {
    name: STREAM_NAME,
    subjects: [SET_SUBJECT, `${REGISTER_SUBJECT}.*`, WATCH_SUBJECT, `${LOG_SUBJECT}.*`, QUEUE_SUBJECT, LOAD_SUBJECT],
    storage: 'file',
    num_replicas: STREAM_REPLICAS,
    allow_direct: true,
  })
}

/**
 * Appends a message and waits for the acknowledgement.
 * @returns the new message's sequence number
 */
export const publish = async (
  connection: NatsServerConnection,
  subject: string,
  text: string,
  header?: readonly [name: string, value: string],
): Promise<number> => {
  const headers = connection.library.headers()
  if (header !== undefined) headers.set(...header)
  const more = header === undefined ? [] : [headers]
  const { seq } = parseReply<{ seq?: number }>(await connection.request(subject, text, ...more))
  if (seq === undefined) throw new Error('the acknowledgement lacks a sequence number')
  return seq
}

/**
 * Without an ID, NATS promises only "at least once". After a partition, a server routes a message to the old leader
 * too, which stores a late copy if it leads again by then.
 */
export const publishOnce = (connection: NatsServerConnection, subject: string, text: string): Promise<number> =>
  publish(connection, subject, text, ['Nats-Msg-Id', crypto.randomUUID()])

/** Reads a subject's last message from the stream's leader; undefined when there is none. */
export const readLastFromLeader = async (
  connection: NatsServerConnection,
  subject: string,
): Promise<{ readonly text: string; readonly sequence: number } | undefined> => {
  try {
    const { message } = await callApi<{ message: { seq: number; data?: string } }>(
      connection,
      `$JS.API.STREAM.MSG.GET.${STREAM_NAME}`,
      { last_by_subj: subject },
    )
    const text = Buffer.from(message.data ?? '', 'base64').toString()
    return { text, sequence: message.seq }
  } catch (error) {
    if (error instanceof JetStreamError && error.code === NO_MESSAGE) return undefined
    throw error
  }
}

/** The text of the last message on a subject, read from any server of the stream. */
export const readLastFromAnyReplica = async (
  connection: NatsServerConnection,
  subject: string,
): Promise<string | undefined> => {
  const message = await connection.request(`$JS.API.DIRECT.GET.${STREAM_NAME}.${subject}`, '')
  const status = message.headers?.code ?? 0
  if (status === 404) return undefined
  if (status !== 0) throw new Error(`${status} ${message.headers?.description}`)
  return message.string()
}

/** The texts of all messages on a subject, in order. Creates a consumer to read them. */
export const consumeAll = async (connection: NatsServerConnection, subject: string): Promise<readonly string[]> => {
  const { name, num_pending: count } = await createEphemeralConsumer(connection, {
    deliver_policy: 'all',
    filter_subject: subject,
    inactive_threshold: CONSUMER_IDLE_NS,
  })
  const texts: string[] = []
  if (count === 0) return texts
  const next = `$JS.API.CONSUMER.MSG.NEXT.${STREAM_NAME}.${name}`
  const batch = JSON.stringify({ batch: count, no_wait: true })
  for await (const message of connection.requestMany(next, batch)) {
    const { code = 0, description = '' } = message.headers ?? {}
    if (code !== 0) throw new Error(`${code} ${description} after ${texts.length} of ${count}`)
    texts.push(message.string())
    if (texts.length === count) break
  }
  return texts
}

/** Creates a consumer of a subject, starting at sequence number `from`. @returns its name */
export const createConsumer = async (
  connection: NatsServerConnection,
  subject: string,
  from: number,
): Promise<string> => {
  const { name } = await createEphemeralConsumer(connection, {
    deliver_policy: 'by_start_sequence',
    opt_start_seq: Math.max(1, from),
    filter_subject: subject,
    inactive_threshold: LOG_CONSUMER_IDLE_NS,
  })
  return name
}

/**
 * Creates the durable consumer of a consumer group, unless it exists. Acknowledging a message also acknowledges all
 * earlier ones.
 */
export const createGroupConsumer = (connection: NatsServerConnection, name: string, subject: string): Promise<void> =>
  createDurableConsumer(connection, name, {
    ack_policy: 'all',
    // Wait a day before redelivering, because a redelivery would put old messages between new ones.
    ack_wait: 86_400e9,
    max_ack_pending: -1,
    filter_subject: subject,
  })

interface Delivery {
  readonly number: number
  /** The consumer sequence number: the consumer counts its deliveries, from 1. */
  readonly count: number
  readonly text: string
  /** The subject to which the message's acknowledgement is sent. */
  readonly reply: string
}

/** Fetches a consumer's next batch of messages, with their stream sequence numbers. The batch may be empty. */
export const fetchBatch = async (connection: NatsServerConnection, consumer: string): Promise<readonly Delivery[]> => {
  const messages = await fetchReady(connection, consumer, BATCH)
  return messages.map((message) => ({ ...parseSequences(message), text: message.string(), reply: message.reply! }))
}

/** Fetches up to `batch` messages that a consumer has ready, without waiting for more. */
const fetchReady = async (connection: NatsServerConnection, consumer: string, batch: number): Promise<Msg[]> => {
  const messages: Msg[] = []
  const subject = `$JS.API.CONSUMER.MSG.NEXT.${STREAM_NAME}.${consumer}`
  for await (const message of connection.requestMany(subject, JSON.stringify({ batch, no_wait: true }))) {
    const { code = 0, description = '' } = message.headers ?? {}
    // Status 404 means that there are no messages, and 408 that the batch ended early.
    if (code === 404 || code === 408) break
    if (code !== 0) throw new Error(`${code} ${description}`)
    messages.push(message)
    if (messages.length === batch) break
  }
  return messages
}

/** Parses the reply subject of a delivery: `$JS.ACK.STREAM.CONSUMER.DELIVERIES.NUMBER.COUNT.TIME.PENDING`. */
export const parseSequences = ({ reply = '' }: Msg): Pick<Delivery, 'number' | 'count'> => {
  const [number, count] = reply.split('.').slice(-4)
  return { number: Number(number), count: Number(count) }
}

/** Creates the consumer of the queue, with as many replicas as the stream. Does nothing if it exists. */
export const createQueueConsumer = (connection: NatsServerConnection): Promise<void> =>
  createDurableConsumer(connection, QUEUE_CONSUMER, {
    ack_policy: 'explicit',
    ack_wait: ACKNOWLEDGE_NS,
    filter_subject: QUEUE_SUBJECT,
  })

/** The next message of the queue; undefined if none is ready. */
export const fetchFromQueue = async (connection: NatsServerConnection): Promise<Msg | undefined> => {
  const [message] = await fetchReady(connection, QUEUE_CONSUMER, 1)
  return message
}

/** How many messages of the queue were not acknowledged, whether they were delivered or not. */
export const countUnacknowledged = async (connection: NatsServerConnection): Promise<number> => {
  const { num_pending: waiting, num_ack_pending: delivered } = await callApi<{
    readonly num_pending: number
    readonly num_ack_pending: number
  }>(connection, `$JS.API.CONSUMER.INFO.${STREAM_NAME}.${QUEUE_CONSUMER}`, {})
  return waiting + delivered
}

/** The sequence number of the last message, according to the stream's leader. */
export const readLastSequence = async (connection: NatsServerConnection): Promise<number> => {
  const { state } = await callApi<{ readonly state: { readonly last_seq: number } }>(
    connection,
    `$JS.API.STREAM.INFO.${STREAM_NAME}`,
    {},
  )
  return state.last_seq
}

/**
 * Creates a push consumer that sends a subject's messages to an inbox, starting at `from`. It sends heartbeats when
 * idle.
 */
export const createPushConsumer = (
  connection: NatsServerConnection,
  { subject, from, inbox }: { readonly subject: string; readonly from: number; readonly inbox: string },
): Promise<unknown> =>
  createEphemeralConsumer(connection, {
    deliver_policy: 'by_start_sequence',
    opt_start_seq: from,
    deliver_subject: inbox,
    max_deliver: 1,
    filter_subject: subject,
    idle_heartbeat: HEARTBEAT_NS,
    inactive_threshold: CONSUMER_IDLE_NS,
  })

/** Creates a consumer that lives in the memory of one server and expects no acknowledgements. */
const createEphemeralConsumer = (connection: NatsServerConnection, config: object) =>
  callApi<{ name: string; num_pending: number }>(connection, `$JS.API.CONSUMER.CREATE.${STREAM_NAME}`, {
    stream_name: STREAM_NAME,
    config: { ack_policy: 'none', mem_storage: true, num_replicas: 1, ...config },
  })

const createDurableConsumer = async (connection: NatsServerConnection, name: string, config: object): Promise<void> => {
  await callApi(connection, `$JS.API.CONSUMER.DURABLE.CREATE.${STREAM_NAME}.${name}`, {
    stream_name: STREAM_NAME,
    config: { durable_name: name, deliver_policy: 'all', ...config },
  })
}

const callApi = async <Reply>(connection: NatsServerConnection, subject: string, body: object): Promise<Reply> =>
  parseReply<Reply>(await connection.request(subject, JSON.stringify(body)))

/** Parses a JSON response. @throws JetStreamError if the response is an error */
const parseReply = <Reply>(message: Msg): Reply => {
  const reply = message.json<
    Reply & { readonly error?: { readonly err_code?: number; readonly description?: string } }
  >()
  if (reply.error === undefined) return reply
  throw new JetStreamError(reply.error.err_code ?? 0, reply.error.description ?? 'no description')
}
