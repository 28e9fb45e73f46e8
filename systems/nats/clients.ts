/**
 * Register and set clients for NATS. A register is a subject whose last message is the value. Compare-and-set reads that
 * message from the stream's leader, and publishes a new message only if no other has been published since. A set consists of
 * all messages on one subject.
 */
import type { Client, ClientContext, RegisterCall, SetCall } from '../../harness/index.ts'
import {
  clientOn,
  integerOrNull,
  onRegisters,
  onSet,
  parseInteger,
  readFirst,
} from '../shared/clients.ts'
import { Connection } from './connection.ts'
import { classifyError } from './errors.ts'
import {
  consumeAll,
  lastAnywhere,
  lastAtLeader,
  publish,
  REGISTER_SUBJECT,
  SET_SUBJECT,
} from './stream.ts'

export const openRegister = async (context: ClientContext): Promise<Client<RegisterCall>> => {
  const connection = await Connection.open(context.node)
  const subjectOf = (key: string): string => `${REGISTER_SUBJECT}.${key}`
  const readText = async (subject: string): Promise<string | undefined> =>
    context.options.reads === 'direct'
      ? lastAnywhere(connection, subject)
      : (await lastAtLeader(connection, subject))?.text
  const registers = onRegisters({
    read: async (key) => integerOrNull(await readText(subjectOf(key))),
    write: (key, value) => publish(connection, subjectOf(key), String(value)),
    compareAndSet: async (key, from, to) => {
      const last = await readFirst(lastAtLeader(connection, subjectOf(key)))
      const saw = integerOrNull(last?.text)
      if (saw === from) await publish(connection, subjectOf(key), String(to), last!.sequence)
      return saw
    },
  })
  return clientOn(connection, registers, classifyError)
}

export const openSet = async ({ node }: ClientContext): Promise<Client<SetCall>> => {
  const connection = await Connection.open(node)
  const elements = onSet({
    read: async () => (await consumeAll(connection, SET_SUBJECT)).map(parseInteger),
    add: (element) => publish(connection, SET_SUBJECT, String(element)),
  })
  return clientOn(connection, elements, classifyError)
}
