/**
 * Register and set clients for NATS. A register is a subject whose last message is the value. Compare-and-set reads
 * that message from the stream's leader, and publishes a new message only if no other has been published since. A set
 * consists of all messages on one subject.
 */
import type { Client, ClientContext, RegisterCall, SetCall } from '../../harness/index.ts'
import {
  adaptRegisters,
  adaptSet,
  createClient,
  parseInteger,
  parseIntegerOrNull,
  readBeforeWrite,
} from '../shared/clients.ts'
import { NatsServerConnection } from './connection.ts'
import { classifyError } from './errors.ts'
import {
  consumeAll,
  publish,
  publishOnce,
  REGISTER_SUBJECT,
  readLastFromAnyReplica,
  readLastFromLeader,
  SET_SUBJECT,
} from './stream.ts'

export const openRegister = async (context: ClientContext): Promise<Client<RegisterCall>> => {
  const connection = await NatsServerConnection.open(context.node)
  const subjectOf = (key: string): string => `${REGISTER_SUBJECT}.${key}`
  const readText = async (subject: string): Promise<string | undefined> =>
    context.options.reads === 'direct'
      ? readLastFromAnyReplica(connection, subject)
      : (await readLastFromLeader(connection, subject))?.text
  const registers = adaptRegisters({
    read: async (key) => parseIntegerOrNull(await readText(subjectOf(key))),
    write: (key, value) => publish(connection, subjectOf(key), String(value)),
    compareAndSet: async (key, from, to) => {
      const last = await readBeforeWrite(readLastFromLeader(connection, subjectOf(key)))
      const saw = parseIntegerOrNull(last?.text)
      if (saw === from)
        await publish(connection, subjectOf(key), String(to), [
          'Nats-Expected-Last-Subject-Sequence',
          String(last!.sequence),
        ])
      return saw
    },
  })
  return createClient(connection, registers, classifyError)
}

export const openSet = async ({ node }: ClientContext): Promise<Client<SetCall>> => {
  const connection = await NatsServerConnection.open(node)
  const elements = adaptSet({
    read: async () => (await consumeAll(connection, SET_SUBJECT)).map(parseInteger),
    add: (element) => publishOnce(connection, SET_SUBJECT, String(element)),
  })
  return createClient(connection, elements, classifyError)
}
