/** Shared code for the Maelstrom workloads. Their messages are specified in jepsen-io/maelstrom, doc/workloads.md. */

import { z } from 'zod'
import type { Verdict } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import { formatProgramError } from '../../checkers/core/operation-errors.ts'
import { withRules } from '../../checkers/core/rule.ts'
import { findSlowHostVerdict } from '../../checkers/run/slow-host.ts'
import { readObservations } from '../../checkers/shared/fault-events.ts'
import {
  type Body,
  type Call,
  type Checker,
  type Claim,
  type Client,
  DefiniteError,
  type Generator,
  isDefinite,
  MalformedAnswer,
  type OpenClient,
  type Options,
  type OptionValues,
  type ProgramWorkload,
  type Workload,
} from '../../harness/index.ts'
import { milliseconds, readByAll, timeLimit } from '../../harness/run/generators/index.ts'

/** An `error` reply with a definite code: the operation did not take effect. */
export class DefiniteErrorReply extends DefiniteError {
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message)
  }
}

/**
 * Sends a request and returns the reply.
 * @throws Refusal on a definite error; MalformedAnswer if the reply does not match the schema; Error if the outcome is
 * unknown
 */
export type SendRequest = <Answer>(body: Body, answer?: z.ZodType<Answer>) => Promise<Answer>

/** Accepts null as an empty list, because Go encodes a nil slice as null. */
export const nullableListSchema = <T>(item: z.ZodType<T>) =>
  z
    .array(item)
    .nullable()
    .transform((items) => items ?? [])

/** The schema of a required field of any type. */
export const requiredValueSchema = z.unknown().refine((value) => value !== undefined, 'expected a value')

/**
 * Defines a client that sends Maelstrom requests to a node of the user's program.
 * @param createClient is called once per client, and returns the function that turns each call into requests
 */
export const defineProgramClient =
  <C extends Call>(createClient: () => (call: C, ask: SendRequest) => Promise<unknown>): OpenClient =>
  async ({ cluster, node, timeoutMs = 5000, session }): Promise<Client> => {
    const conversation = await cluster.messages!.open(node.name)
    const perform = createClient()
    const withToken = (body: Body): Body =>
      session?.has(TOKEN) ? { ...body, [TOKEN]: session.get(TOKEN) as string } : body
    return {
      invoke: (call, signal) =>
        perform(call as C, async (body, schema) => {
          // Double the timeout, so that the operation's own timeout fires first.
          const answer = await conversation.request(withToken(body), signal, 2 * timeoutMs)
          if (answer[TOKEN] !== undefined) session?.set(TOKEN, answer[TOKEN])
          return readAnswer(`${body.type}_ok`, answer, schema)
        }),
      close: () => conversation.close(),
    }
  }

/** The field of an answer that the later requests of its session send back, also to other nodes. */
const TOKEN = 'session_token'

const readAnswer = <Answer>(type: string, answer: Body, schema?: z.ZodType<Answer>): Answer => {
  if (answer.type === 'error') {
    if (!Number.isInteger(answer.code)) throw new MalformedAnswer(answer, 'an integer as code')
    const code = answer.code as number
    const text = formatProgramError(code, String(answer.text ?? 'no text').slice(0, 300))
    throw isDefinite(code) ? new DefiniteErrorReply(code, text) : new Error(text)
  }
  const { data, error } = schema?.safeParse(answer) ?? {}
  if (answer.type === type && error === undefined) return data as Answer
  const issue = error?.issues[0]
  const expected =
    answer.type === type
      ? `another ${issue?.path.join('.')} (${issue?.message.replace('Invalid input: ', '')})`
      : `the type ${type}`
  throw new MalformedAnswer(answer, expected)
}

export const createMaelstromClaim = (model: Claim['model'], says: string): Claim => ({
  model,
  says: `${says} (Maelstrom)`,
})

/** The fields that Maelstrom allows in each answer, besides `type`, `msg_id` and `in_reply_to`. */
const answerFields = {
  echo_ok: ['echo'],
  generate_ok: ['id'],
  read_ok: ['value', 'messages'],
  txn_ok: ['txn'],
  send_ok: ['offset'],
  poll_ok: ['msgs'],
  list_committed_offsets_ok: ['offsets'],
}

export const defineProgramWorkload = <C extends Call, const O extends Options, L extends string = string>(
  workload: Omit<Workload<'program', O, C, L>, 'client'> & Omit<ProgramWorkload, keyof Workload | 'answerFields'>,
): ProgramWorkload => ({ ...workload, answerFields, client: 'program' }) as unknown as ProgramWorkload

/** How long failed final reads are retried. */
const FINAL_READ_RETRY_NS = 4e9

export const readRound = <C extends Call>(reads: readonly C[]): Generator<C> =>
  timeLimit(FINAL_READ_RETRY_NS, readByAll(reads))

export const settleOptions = {
  settle: {
    type: 'duration',
    summary: 'time for the nodes to converge before the final reads',
    unit: 'ms',
    min: 0,
    max: 600_000,
    default: 10_000,
  },
  'read-early': {
    type: 'flag',
    summary: 'whether final reads begin at once, and are repeated until the nodes have converged',
    default: false,
    // Hunts always read early, which shortens each run. The only cost is that message counts are no longer comparable
    // with Maelstrom's.
    drawn: [true],
  },
} as const

/**
 * Returns the delay before the final reads: none with `read-early`, and otherwise the full settling time, as in
 * Maelstrom.
 */
export const finalReadDelayNs = (options: OptionValues<typeof settleOptions>): number =>
  options['read-early'] ? 0 : milliseconds(options.settle)

/**
 * Wraps a convergence checker. If the run ended early or the host was too slow, the nodes had no time to converge, so
 * missing data proves nothing and the verdict is unknown. An `unexpected` value is still a violation.
 */
export const unknownUnlessSettled = (check: Checker): Checker =>
  withRules(check.rules, (history, limits) => {
    const verdict = check(history, limits)
    const hasEnded = readObservations(history).some((one) => one.kind === 'phase' && one.phase === 'end')
    if (hasEnded && verdict.valid !== false) return verdict
    const unknownVerdict: Verdict | undefined = hasEnded
      ? findSlowHostVerdict(history)
      : { valid: 'unknown', reason: 'the run ended before its final reads' }
    if (unknownVerdict === undefined) return verdict
    const invented = verdict.valid === false ? verdict.anomalies.find(({ type }) => type === 'unexpected') : undefined
    return invented === undefined ? unknownVerdict : { valid: false, anomalies: [invented] }
  })

/** Wraps a checker so that its verdict includes hints about common mistakes in Maelstrom programs. */
export const withHints = (
  check: Checker,
  listHints: (verdict: Verdict, history: History) => readonly string[],
): Checker =>
  withRules(check.rules, (history, limits) => {
    const verdict = check(history, limits)
    return { ...verdict, notes: [...(verdict.notes ?? []), ...listHints(verdict, history)] }
  })
