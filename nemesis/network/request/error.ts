/**
 * Answers one chosen request with an error of its protocol. The request has no effect. This finds code that takes any
 * answer for a success, and code that retries only a part of a transaction.
 */
import { z } from 'zod'
import { CLIENTS, defineFault, type PacketChange, REFUSAL_MARKS, type SentRequest } from '../../../harness/index.ts'
import {
  describeHit,
  type Hit,
  listDistinctRequests,
  planRequestOfNode,
  repeatableFields,
  sharedRequestFaultFields,
  trapRequest,
} from './requests.ts'

const NAME = 'request:error'
const REASONS = { 429: 'Too Many Requests', 503: 'Service Unavailable' } as const

const schema = z.strictObject({
  ...repeatableFields,
  /** For HTTP; default: 503. PostgreSQL always reports a serialization failure. */
  status: z.literal([429, 503]).exactOptional(),
})
type Plan = z.infer<typeof schema>

const refuseHttp = (status: keyof typeof REASONS): PacketChange => {
  const lines = [`HTTP/1.1 ${status} ${REASONS[status]}`, 'Retry-After: 1', 'Content-Length: 0', 'Connection: close']
  return { reply: Buffer.from(`${lines.join('\r\n')}\r\n\r\n`), ending: 'close' }
}

const RAISE = `DO $$BEGIN RAISE serialization_failure USING MESSAGE = 'could not serialize access due to concurrent update'; END$$`

/** Returns one letter for each message to PostgreSQL, or none if the last one is incomplete. */
const listMessageTypes = (packet: Buffer): string => {
  let [types, at] = ['', 0]
  for (; at + 5 <= packet.length; at += 1 + packet.readUInt32BE(at + 1)) types += String.fromCharCode(packet[at]!)
  return at === packet.length ? types : ''
}

const findStatement = (words: string): string => words.replace(/ after .*/, '')
const isCommit = (words: string): boolean => /^commit$/i.test(findStatement(words))

/** Only a write or a commit can lose a conflict. Statements that also begin or end a transaction are left alone. */
const canConflict = (words: string): boolean =>
  isCommit(words) ||
  (/\b(insert|update|delete|merge)\b/i.test(findStatement(words)) &&
    !/^(begin|start)\b|\b(commit|rollback|savepoint)\b/i.test(findStatement(words)))

/** Replaces the statement by one that raises the error, so that the server really aborts the transaction. */
const failStatement = (packet: Buffer, { words, name }: SentRequest): PacketChange => {
  // Both forms get one `ReadyForQuery`, as the replacement does.
  if (!canConflict(words) || !/^(Q|P?D?BD?ES)$/.test(listMessageTypes(packet)))
    throw new Error(`the request "${name}" is not one whole write or commit`)
  const forward = Buffer.from(`Qsize${isCommit(words) ? 'ROLLBACK; ' : ''}${RAISE}\0`)
  forward.writeUInt32BE(forward.length - 1, 1)
  return { forward }
}

export default defineFault<Plan, Hit & { readonly error: string }, 'requests'>({
  summary: 'answers with HTTP 429 or 503, or with a serialization failure of PostgreSQL',
  schema,
  ...sharedRequestFaultFields,
  needs: ['requests'],
  plan: planRequestOfNode,
  listPoints: (run) =>
    listDistinctRequests(run, 'request').flatMap(({ from, protocol, words, toPoint, toRepeatedPoint }) => {
      if (from === CLIENTS || protocol === undefined) return []
      if (protocol === 'postgres') return canConflict(words) ? [toPoint('with a serialization failure', 0.3, 0)] : []
      const limited = toPoint('answered with 429', 0.8, 0)
      return [
        toPoint('answered with 503', 0.2, 0),
        { ...limited, plan: { ...limited.plan, status: 429 as const } },
        toRepeatedPoint('answered with 503 many times', 1),
      ]
    }),
  async inject(cluster, plan) {
    const { status = 503 } = plan
    const { targets, done } = await trapRequest(cluster, NAME, plan, {
      part: 'request',
      action: (packet, request) => {
        if (request.protocol === undefined)
          throw new Error(`the request "${request.name}" is neither HTTP/1 nor for PostgreSQL`)
        if (request.protocol === 'https')
          return { forward: Buffer.concat([Buffer.from(REFUSAL_MARKS[status]), packet]) }
        return request.protocol === 'http' ? refuseHttp(status) : failStatement(packet, request)
      },
    })
    const error = done.hit?.protocol === 'postgres' ? 'a serialization failure' : `HTTP ${status}`
    return { targets, done: { ...done, error } }
  },
  observe: async (_, { done }) => describeHit(done, (request) => `gave ${done.error} as the answer to ${request}`),
  heal: (cluster) => cluster.requests.release(NAME),
  healed: async () => ({ held: true, summary: 'later requests were never blocked' }),
})
