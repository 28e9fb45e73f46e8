/**
 * Classifies Redis errors. An error is definite if the server rejected the command before executing it, or if the
 * command was never sent. "Connection is closed." is indefinite, because ioredis also reports it for commands in
 * flight.
 */
import { ReplyError } from 'ioredis'
import { DefiniteError, MalformedAnswer } from '../../../harness/index.ts'

/** The error prefixes with which Redis rejects a command before executing it (server.c, processCommand). */
const refusals: ReadonlySet<string> = new Set([
  // A replica refuses writes.
  'READONLY',
  // The server is loading its data after a start.
  'LOADING',
  // A replica without a primary refuses to serve stale data.
  'MASTERDOWN',
  // Too few replicas are connected (min-replicas-to-write).
  'NOREPLICAS',
  'CLUSTERDOWN',
  // Another server of a cluster has the key.
  'MOVED',
  'ASK',
  'TRYAGAIN',
  'NOAUTH',
  'NOPERM',
  // The server has reached its memory limit. It then also rejects scripts that may write.
  'OOM',
  // A command of a MULTI was refused, so none was executed.
  'EXECABORT',
  // The last snapshot or log write failed.
  'MISCONF',
])

/** The error of ioredis for a command that it did not send. */
const neverWritten = "Stream isn't writeable and enableOfflineQueue options is false"

/**
 * Returns a DefiniteError (`fail`) if the command certainly was not executed. Other errors stay indefinite (`info`).
 */
export const classifyError = (error: unknown): unknown => {
  if (!(error instanceof Error)) return error
  if (error.name === 'ParserError') return new MalformedAnswer(error.message, "Redis's protocol")
  const refused = error instanceof ReplyError && refusals.has(error.message.split(' ', 1)[0]!)
  return refused || error.message === neverWritten ? new DefiniteError(error.message) : error
}
