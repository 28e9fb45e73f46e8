/** Checks which outcome the client reports when a fake server responds, disconnects or hangs. */
import { createServer, type Socket } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { type ClientContext, DefiniteError, type LogCall, Refused, type RegisterCall } from '../../harness/index.ts'
import { createLoopbackContext, failureOf, Loopback } from '../../harness/testing/loopback.ts'
import { openRegister, openSet } from './clients.ts'
import { openLog } from './log.ts'

const never = new AbortController().signal
const write: RegisterCall = { f: 'write', key: 1, value: 5 }
const compareAndSet: RegisterCall = { f: 'cas', key: 1, value: [5, 6] }

describe("NATS' client", () => {
  it('reports a message as indefinite when the connection breaks, and does not retry it', async () => {
    const { context, messages } = await serve((_, socket) => socket.destroy())
    const client = await openRegister(context)
    expect(await failureOf(client, write)).not.toBeInstanceOf(DefiniteError)
    expect(messages).toEqual(['register.1 5'])
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    expect(messages).toHaveLength(1)
    await client.close()
  })

  it('reports a message that is aborted in flight as indefinite', async () => {
    const abort = new AbortController()
    const { context, messages } = await serve(() => abort.abort())
    const client = await openRegister(context)
    expect(await failureOf(client, write, abort.signal)).not.toBeInstanceOf(DefiniteError)
    expect(messages).toHaveLength(1)
    await client.close()
  })

  it('reports "no responders" as a definite failure', async () => {
    const { context } = await serve((message, socket) => socket.write(status(message.inbox, 503)))
    const client = await openRegister(context)
    expect(await failureOf(client, write)).toBeInstanceOf(DefiniteError)
    await client.close()
  })

  it('reports the actual value when a compare-and-set fails, and publishes nothing', async () => {
    const { context, messages } = await serve(answering({ message: { seq: 9, data: 'Nw==' } }))
    const client = await openRegister(context)
    const error = await failureOf(client, compareAndSet)
    expect(error).toBeInstanceOf(Refused)
    expect((error as Refused).value).toEqual([5, 6, 7])
    expect(messages).toHaveLength(1)
    await client.close()
  })

  it('makes the publish of a compare-and-set conditional on the sequence number that it read', async () => {
    const answers = [{ message: { seq: 9, data: 'NQ==' } }, { stream: 'schism', seq: 10 }]
    const { context, messages } = await serve(answering(...answers))
    const client = await openRegister(context)
    expect(await client.invoke(compareAndSet, never)).toEqual([5, 6])
    expect(messages[1]).toContain('Nats-Expected-Last-Subject-Sequence: 9')
    await client.close()
  })

  it('reports a definite failure when a compare-and-set loses a race', async () => {
    const lost = { error: { err_code: 10071, description: 'wrong last sequence: 11' } }
    const { context } = await serve(answering({ message: { seq: 9, data: 'NQ==' } }, lost))
    const client = await openRegister(context)
    expect(await failureOf(client, compareAndSet)).toEqual(new DefiniteError(lost.error.description))
    await client.close()
  })

  it('fails a set read that receives only some of the elements', async () => {
    const { context } = await serve((message, socket) => {
      if (message.text.startsWith('$JS.API.CONSUMER.CREATE'))
        socket.write(delivery(message.inbox, JSON.stringify({ name: 'c', num_pending: 3 })))
      else socket.write(`${delivery(message.inbox, '1')}${delivery(message.inbox, '2')}${status(message.inbox, 404)}`)
    })
    const client = await openSet(context)
    const read = client.invoke({ f: 'read', value: null }, never)
    await expect(read).rejects.toThrow('after 2 of 3')
    await client.close()
  })

  it('fails to open when the server hangs or the connection is refused', async () => {
    const { context } = await serve(() => {}, 'silent')
    await expect(openRegister(context)).rejects.toThrow('TIMEOUT')
    await loopback.stop()
    await expect(openRegister(context)).rejects.toThrow('CONNECTION_REFUSED')
  })
})

describe("NATS' log", () => {
  const poll: LogCall = { f: 'poll', value: [['poll', null]] }

  /** Assigns a partition whose consumer delivers one message for each poll, with these two sequence numbers. */
  const assign = async (...deliveries: (readonly [stream: number, consumer: number])[]) => {
    const { context } = await serve(({ text, inbox }, socket) => {
      if (text.includes('CONSUMER.CREATE')) return socket.write(delivery(inbox, '{"name":"c"}'))
      const reply = `$JS.ACK.schism.c.1.${deliveries.shift()!.join('.')}.0.0`
      return socket.write(`MSG ${inbox} ${subscriptions.get(inbox)} ${reply} 1\r\n7\r\n${status(inbox, 408)}`)
    })
    const client = await openLog(context)
    await client.invoke({ f: 'assign', value: [[0, 0]] }, never)
    await client.invoke(poll, never)
    return client
  }

  it.each([
    ['has started again', [5, 1]],
    ['has sent a message that got lost', [9, 3]],
  ] as const)('fails a poll if the consumer %s', async (_, second) => {
    const client = await assign([5, 1], second)
    expect(await failureOf(client, poll)).not.toBeInstanceOf(DefiniteError)
    await client.close()
  })

  it('leaves a consumer to the checker if it goes back and keeps counting', async () => {
    const client = await assign([5, 1], [5, 2])
    expect(await client.invoke(poll, never)).toEqual([['poll', { 0: [[5, 7]] }]])
    await client.close()
  })
})

const loopback = new Loopback()
afterEach(() => loopback.stop())

interface Message {
  /** The message's subject, headers and body, as one string. */
  readonly text: string
  /** The subject on which the client expects the response. */
  readonly inbox: string
}

/**
 * Encodes a MSG frame for an inbox. It uses the inbox's subscription ID if there is one, or else the driver's
 * default, 1.
 */
const delivery = (inbox: string, body: string): string =>
  `MSG ${inbox} ${subscriptions.get(inbox) ?? 1} ${body.length}\r\n${body}\r\n`

const status = (inbox: string, code: number): string => {
  const head = `NATS/1.0 ${code}\r\n\r\n`
  return `HMSG ${inbox} ${subscriptions.get(inbox) ?? 1} ${head.length} ${head.length}\r\n${head}\r\n`
}

const answering = (...answers: readonly object[]): ((m: Message, socket: Socket) => void) => {
  const left = answers.map((answer) => JSON.stringify(answer))
  return (message, socket) => socket.write(delivery(message.inbox, left.shift()!))
}

const subscriptions = new Map<string, string>()

/** Starts a fake server that passes every message to `behaviour`. A `silent` server never completes the handshake. */
const serve = async (
  behaviour: (message: Message, socket: Socket) => void,
  greeting: 'welcome' | 'silent' = 'welcome',
): Promise<{ readonly context: ClientContext; readonly messages: readonly string[] }> => {
  const messages: string[] = []
  subscriptions.clear()
  const server = createServer((socket) => {
    if (greeting === 'silent') return
    socket.write('INFO {"headers":true,"max_payload":1048576,"version":"2.9.10"}\r\n')
    let buffered = ''
    socket.on('data', (data) => {
      buffered += data.toString()
      for (;;) {
        const command = nextCommand(buffered)
        if (command === undefined) return
        buffered = buffered.slice(command.length)
        const [verb, ...words] = command.line.split(' ')
        if (verb === 'PING') socket.write('PONG\r\n')
        if (verb === 'SUB') subscriptions.set(words[0]!, words.at(-1)!)
        if (verb !== 'PUB' && verb !== 'HPUB') continue
        const text = `${words[0]} ${command.body}`
        messages.push(text)
        behaviour({ text, inbox: words[1]! }, socket)
      }
    })
  })
  const port = await loopback.listen(server)
  return { context: createLoopbackContext(port, { reads: 'leader' }), messages }
}

/** Parses the first complete command in the buffer: one line, plus a body for PUB and HPUB. */
const nextCommand = (
  text: string,
): { readonly line: string; readonly body: string; readonly length: number } | undefined => {
  const end = text.indexOf('\r\n')
  if (end === -1) return undefined
  const line = text.slice(0, end)
  if (!/^H?PUB /.test(line)) return { line, body: '', length: end + 2 }
  const size = Number(line.split(' ').at(-1))
  if (text.length < end + 2 + size + 2) return undefined
  return { line, body: text.slice(end + 2, end + 2 + size), length: end + 2 + size + 2 }
}
