/** The wording of a story that the console, the page and the Markdown page share. */
import type { Story, StoryRow } from './story.ts'

export const describeStory = ({ isWholeRun }: Story): string =>
  isWholeRun ? 'what happened in the minimized run' : 'what happened around the proof'

/** Names who acts, as in `api → db #7` and `n1 prints`. Empty for a call and for a fault. */
export const describeActor = ({ kind, from, to, connection, harm }: StoryRow): string => {
  if (kind === 'print') return `${from} prints`
  if (kind !== 'message') return from
  return [from, '→', to, connection, harm && `(${harm})`].filter(Boolean).join(' ')
}

/** Returns a row as one line, without its time. */
export const describeRow = (row: StoryRow): string => {
  const actor = describeActor(row)
  const answer = row.answer === undefined ? '' : ` ⇒ ${row.answer}`
  return `${actor && `${actor}: `}${row.text}${answer}${row.kind === 'wrong' ? ' ← wrong' : ''}`
}
