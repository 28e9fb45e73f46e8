/**
 * Classifies NATS errors. An error is definite if all of the stream's servers reject the message (stream.go of 2.9,
 * processJetStreamMsg), or if the request reached no server. An error that is local to the leader, such as a full disk,
 * is indefinite: the message is already in the Raft log, and the other servers may store it.
 */
import { codeOf, DefiniteError, fieldsOf } from '../../harness/index.ts'
import { JetStreamError } from './stream.ts'

const notStored: ReadonlySet<number> = new Set([
  // The last message of the subject, or of the stream, is not the expected one.
  10071, 10070,
  // The message was meant for another stream or is too large, or the stream is sealed.
  10060, 10054, 10109,
])

/**
 * Returns a DefiniteError (`fail`) if the message certainly was not stored. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown => {
  if (error instanceof JetStreamError) return notStored.has(error.code) ? new DefiniteError(error.message) : error
  // "No responders" is definite, because no server received the message. This happens while the stream has no leader.
  return fieldsOf(error).name === 'NatsError' && codeOf(error) === '503' ? new DefiniteError('no responders') : error
}
