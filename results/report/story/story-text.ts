/** The shape and the wording of a story, which the console, the page and the Markdown page share. */
import { pluralize } from '../text.ts'

/** Texts are printable lines. */
export interface StoryRow {
  /** ns since the run began. */
  readonly at: number
  /** `wrong` is a crash, or the end of the operation that contradicts the others. */
  readonly kind: 'call' | 'wrong' | 'fault' | 'message' | 'event' | 'print'
  /** The `index` of the operation of a call. */
  readonly op?: number
  /** The name of the fault of a fault's row. */
  readonly fault?: string
  /** The node that sends, prints or writes. Empty for a call and for a fault. */
  readonly from: string
  readonly to?: string
  readonly text: string
  /** The answer to a request, if nothing happens in between. */
  readonly answer?: string
  /** The number of the TCP connection, as in `#7`. */
  readonly connection?: string
  /** What a fault has done to a message or a write, as in `lost: partition` and `1.80 s late`. */
  readonly harm?: string
  /** Is set in the row at which the run parts from the passing one, and says what that run does. */
  readonly parting?: string
}

export interface Story {
  readonly rows: readonly StoryRow[]
  /** The number of messages, disk calls and log lines of that time which have no row. */
  readonly omitted: number
  /** What else has no row, as in `3 more operations and 1 more fault`. Empty if nothing. */
  readonly cut: string
  /** The distinctive values of the proof, which the rows may mention. */
  readonly terms: readonly string[]
}

export const describeStory = ({ omitted }: Story): string =>
  `what happened${omitted === 0 ? '' : ` (without ${pluralize(omitted, 'other message or log line', 'other messages and log lines')})`}`

/** Names who acts, as in `api → db #7` and `n1 prints`. Empty for a call and for a fault. */
export const describeActor = ({ kind, from, to, connection, harm }: StoryRow): string => {
  if (kind === 'print') return `${from} prints`
  return [from, to && `→ ${to}`, connection, harm && `(${harm})`].filter(Boolean).join(' ')
}

/** Returns a row as one line, without its time. */
export const describeRow = (row: StoryRow): string => {
  const actor = describeActor(row)
  const answer = row.answer === undefined ? '' : ` ⇒ ${row.answer}`
  return `${actor && `${actor}: `}${row.text}${answer}${row.kind === 'wrong' ? ' ← wrong' : ''}`
}
