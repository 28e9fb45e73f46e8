/** Helpers for the `commands` data type, whose clients send raw commands from a plan file to the system. */
import {
  type Client,
  type ClientContext,
  type Cluster,
  type CommandCall,
  DefiniteError,
  type Json,
} from '../../harness/index.ts'
import { createClient } from './clients.ts'

/** The responses that a plan has saved under a name (`as`). All clients of a cluster share them. */
const savedAnswers = new WeakMap<Cluster, Map<string, Json>>()

/**
 * Creates a client that fills in the placeholders of each command and sends it.
 * @param send returns the response as JSON. Its errors are indefinite (`info`), unless it throws a DefiniteError.
 */
export const createCommandClient = (
  { cluster }: Pick<ClientContext, 'cluster'>,
  connection: { close(): unknown },
  send: (command: Json, signal: AbortSignal) => Promise<Json>,
): Client<CommandCall> => {
  const answers = savedAnswers.getOrInsertComputed(cluster, () => new Map())
  return createClient(
    connection,
    async ({ value }, signal) => {
      const answer = await send(fillPlaceholders(value.send, answers), signal)
      if (value.as !== undefined) answers.set(value.as, answer)
      return { ...value, answer }
    },
    (error) => error,
  )
}

/**
 * Replaces `{{NAME}}` and `{{NAME.PATH}}`, such as `{{rows.0.id}}`, with a saved response or a part of it. A string
 * that consists of a single placeholder becomes the value itself and keeps its type.
 * @throws DefiniteError if there is no such response
 */
const fillPlaceholders = (command: Json, answers: ReadonlyMap<string, Json>): Json => {
  if (typeof command === 'string') {
    const [placeholder] = /^\{\{[\w.]+\}\}$/.exec(command) ?? []
    if (placeholder !== undefined) return find(placeholder.slice(2, -2), answers)
    return command.replaceAll(/\{\{([\w.]+)\}\}/g, (_, path) => String(find(path, answers)))
  }
  if (typeof command !== 'object' || command === null) return command
  if (Array.isArray(command)) return command.map((part) => fillPlaceholders(part, answers))
  return Object.fromEntries(Object.entries(command).map(([name, part]) => [name, fillPlaceholders(part, answers)]))
}

const find = (path: string, answers: ReadonlyMap<string, Json>): Json => {
  const [name = '', ...fields] = path.split('.')
  const found = fields.reduce<unknown>(
    (value, field) => (value as Readonly<Record<string, unknown>> | undefined)?.[field],
    answers.get(name),
  )
  if (found === undefined) throw new DefiniteError(`there is no answer {{${path}}}`)
  return found as Json
}
