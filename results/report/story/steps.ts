/** Reads the lines of a message log as steps, each with the earlier steps that have probably caused it. */

import type { LogLine, Span } from '../log-excerpt.ts'
import { dropRepeats, isClient, type MessageLine, parseMessageLine } from '../message-lines.ts'
import type { MessageLogChunk } from '../message-pieces.ts'
import { lowerBound } from '../numbers.ts'
import { compactStatement, findTerms } from './terms.ts'

export interface Step extends MessageLine {
  /** Whether it is a line of a node's log. */
  readonly isPrinted?: true
  /** When the message was sent, in ns. For an event within a node, it equals `at`. */
  readonly sentAt: number
  readonly causes: Step[]
  /** The answer of a request, or the request of an answer. */
  partner?: Step
  /** What a later power failure has done to a disk call. */
  loss?: 'lost' | 'partly lost'
  /** The call that has renamed the file of this write before a power failure. */
  renamedBy?: Step | undefined
}

/** A node that acts this soon after a message has arrived probably reacts to it, ns. */
const PROMPT_NS = 5e6
/** The logs of Maelstrom programs and of simulations round a latency to this, ns. */
const ROUNDING_NS = 5e4
/** A message that takes longer has been held up by a fault, ns. */
const LATE_NS = 1e8
/**
 * Of a longer stretch of the log, only the start and the end are read in full. Each piece between them gives a few
 * lines.
 */
const MAX_PIECES = 8
const MAX_MENTIONS = 100

export const isHitByFault = ({ isLost, at, sentAt }: Step): boolean => isLost || at - sentAt > LATE_NS

/** Whether it is a message that is no answer, and no mere opening or closing of a connection. */
export const isRequest = ({ to, fate, text }: Step): boolean =>
  to !== undefined && !fate.endsWith(' back') && !/^(connects|closes|resets)\b/.test(text)

/** The commands with which drivers of Redis and MySQL begin a session. */
const SESSION_SET_UP = /^(client (setinfo|setname) |hello\b|auth |info$|set names )/i

/** Whether a driver sends this request on each new connection. It tells nothing about the work that follows. */
export const isSessionSetUp = ({ text }: Step): boolean => SESSION_SET_UP.test(text)

/** A longer request, unless it is SQL, is mostly a script or a dump. */
const READABLE_LENGTH = 250

/** Whether a request tells little in one row. */
export const isUnreadable = ({ text }: Step): boolean =>
  text.length > READABLE_LENGTH && compactStatement(text) === text

export const OUTSIDE = 'outside'

/** The process of the clients also answers for outside hosts. Only these get connections from a node. */
const nameOutsideHost = ({ from, to, fate }: MessageLine) => ({
  ...(to === 'clients' && /#\d+$/.test(fate) && { to: OUTSIDE }),
  ...(from === 'clients' && fate.endsWith(' back') && { from: OUTSIDE }),
})

const toStep = (line: MessageLine): Step => ({
  ...line,
  ...nameOutsideHost(line),
  causes: [],
  sentAt: line.at - 1e6 * (Number.parseFloat(line.fate) || 0),
})

/** Whether `readSteps` reads every line of a log. */
export const fitsReadLimit = (pieces: readonly MessageLogChunk[]): boolean => pieces.length <= MAX_PIECES

/**
 * Parses the lines of the span. O(bytes of the pieces that overlap it).
 * @param terms what a line in the middle of a long span must mention
 */
export const readSteps = (
  pieces: readonly MessageLogChunk[],
  [from, to]: Span,
  terms: readonly string[] = [],
): Step[] => {
  const overlapping = pieces.filter(({ fromNs }, at) => fromNs <= to && (pieces[at + 1]?.fromNs ?? Infinity) >= from)
  const isNew = dropRepeats()
  return (
    overlapping
      .flatMap(({ bytes }, at) => {
        const text = new TextDecoder().decode(bytes)
        if (at < MAX_PIECES / 2 || at >= overlapping.length - MAX_PIECES / 2) return text.split('\n')
        const present = terms.filter((term) => text.includes(term))
        const lines = present.length === 0 ? [] : text.split('\n')
        return lines.filter((line) => findTerms(line, present).length > 0).slice(0, MAX_MENTIONS)
      })
      .flatMap((text) => parseMessageLine(text) ?? [])
      .filter(({ at }) => from <= at && at <= to)
      // On a connection, a repeated message is a new request. The nodes' logs have the lines that they print.
      .filter((line) => (line.to ? findConnection(line) || isNew(line) : line.type !== 'prints'))
      // These are schism's own questions for the leader.
      .filter(({ from, to = '', type }) => !(type.startsWith('status') && [from, to].some(isClient)))
      .map(toStep)
  )
}

/**
 * The time at the start of a log line, with the date or process number before it. The story has a column for the time.
 */
const OWN_TIME = /^\[?(?:(?:\S*\d\S*|[A-Z][a-z]{2}) +){0,4}?(?:[\d-]{10}T)?\d\d:\d\d:\d\d\S*(?: UTC)?\]? +(?=\S)/

export const toPrintedStep = ({ at = 0, node, text: line }: LogLine): Step => ({
  ...toStep({
    at,
    from: node,
    to: undefined,
    isLost: false,
    fate: '',
    type: 'prints',
    text: line.replace(OWN_TIME, ''),
  }),
  isPrinted: true,
})

const findConnection = ({ fate }: MessageLine): string | undefined => /#\d+(?=( back)?$)/.exec(fate)?.[0]

/**
 * Sets `causes` and `partner`. An answer is caused by its request. Any other step, and an answer that has waited,
 * reacts to what its node has just received: on the same connection, or on any. O(steps × log steps).
 * @param steps in the order of their times
 */
export const linkSteps = (steps: readonly Step[]): void => {
  const dialogues = new Map<string | undefined, { readonly last: Step; readonly isRepeat: boolean }>()
  const receipts = new Map<string, { readonly times: number[]; readonly steps: Step[] }>()
  for (const step of steps) {
    const { at, from, to, sentAt, isLost, causes } = step
    const connection = findConnection(step)
    const isPrompt = (earlier: Step): boolean => sentAt - earlier.at < PROMPT_NS
    const { last: before, isRepeat } = dialogues.get(connection) ?? {}
    const other = before?.from === from ? undefined : before
    const request = step.fate.endsWith(' back') ? other : undefined
    // After several requests in a row, nobody knows which of them this answers.
    if (request !== undefined && !isRepeat) [step.partner, request.partner] = [request, step]
    const received = receipts.get(from)
    const last = received?.steps[lowerBound(received.times, sentAt + slackOf(step)) - 1]
    // A client follows its own plan, and a prompt answer has only its request as its cause.
    const isFree = !isClient(from) && !(request && isPrompt(request))
    const reactions = [other, last].filter((one) => isFree && one && isPrompt(one))
    causes.push(...[...new Set([request, ...reactions])].filter((one) => one !== undefined))
    if (connection !== undefined) dialogues.set(connection, { last: step, isRepeat: before?.from === from })
    if (to === undefined || isLost) continue
    if (!receipts.has(to)) receipts.set(to, { times: [], steps: [] })
    receipts.get(to)!.times.push(at)
    receipts.get(to)!.steps.push(step)
  }
}

const slackOf = (step: Step): number => (step.to === undefined || findConnection(step) ? 1500 : ROUNDING_NS)

/** A random ID of letters and digits, or a number. */
const VARIABLE = /\b(?=[A-Za-z]*\d)[A-Za-z\d]{12,}|[\da-f]*\d[\da-f]*(\.\d+)?/g
/** A log line quotes the names that it is about. Double quotes would also match the message of a line in JSON. */
const QUOTED_NAME = /(?<!\w)'[^']*'/g

/** Is the same for steps that differ only in their numbers, IDs and quoted names. */
export const toStepPattern = ({ from, to, text, isPrinted }: Step): string =>
  `${from} ${to} ${(isPrinted ? text.replaceAll(QUOTED_NAME, '#') : text).slice(0, 80).replaceAll(VARIABLE, '#')}`
