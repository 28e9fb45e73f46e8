/** Turns the chosen steps of a story into its rows. */
import { isClient } from '../message-lines.ts'
import { formatDuration, printableLine } from '../text.ts'
import type { Comparison } from './passing.ts'
import { isHitByFault, type Step } from './steps.ts'
import type { StoryRow } from './story-text.ts'

/** A row from the history, or a step. The runs part at the one that has the comparison. */
export type Entry = ({ readonly row: StoryRow } | { readonly step: Step }) & { readonly comparison?: Comparison }

type Shorten = (text: string, max?: number) => string

/** The characters of the request that the row of the parting quotes. */
const LACKING_MAX = 90

/** Drops what makes JSON long and hard to wrap: the quotes around its keys, and the numbers of Maelstrom's messages. */
export const toPlainJson = (text: string): string =>
  text
    .replaceAll(/,"(msg_id|in_reply_to)":\d+|"(msg_id|in_reply_to)":\d+,?/g, '')
    .replaceAll(/([{,]) ?"(\w+)": ?/g, (_, before, key) => `${before === '{' ? '{' : ', '}${key}: `)

const toName = (name: string): string => (isClient(name) ? 'clients' : printableLine(name, 40))

const toRow = (step: Step, shorten: Shorten): StoryRow => {
  const { at, sentAt, from, to, text, fate, isLost, isPrinted, loss } = step
  const row = { at, from: toName(from), text: shorten(text) }
  if (to === undefined) return { ...row, kind: isPrinted ? 'print' : 'event', ...(loss && { harm: `later ${loss}` }) }
  const [, reason = fate, connection] = /^(.*), (#\d+)( back)?$/.exec(fate) ?? []
  const harm = isLost ? `lost: ${printableLine(reason, 60)}` : `${formatDuration((at - sentAt) / 1e6)} late`
  const [slices] = /in slices of [\d +]{1,80} bytes/.exec(fate) ?? []
  return {
    ...row,
    kind: 'message',
    to: toName(to),
    ...(connection !== undefined && { connection }),
    ...(slices && { harm: slices }),
    ...(isHitByFault(step) && { harm }),
  }
}

const describeParting = ({ fault, lacking }: Comparison, shorten: Shorten): string => {
  if (fault === undefined) return 'if the calls do not overlap, the run passes, and lacks this'
  const next = lacking && `, and goes on with ${shorten(lacking.text, LACKING_MAX)}`
  return `without this fault, the run passes${next ?? ''}`
}

/** Sorts the entries by time, and joins each request with an answer that follows it directly. */
export const toRows = (entries: readonly Entry[], shorten: Shorten): readonly StoryRow[] => {
  const all = entries
    .map((entry) => ({ step: undefined, ...entry, row: 'step' in entry ? toRow(entry.step, shorten) : entry.row }))
    .toSorted((a, b) => a.row.at - b.row.at)
  const rows: StoryRow[] = []
  for (const [nth, { row, step, comparison }] of all.entries()) {
    const isAnswer = step?.partner !== undefined && step.partner === all[nth - 1]?.step
    const joined = isAnswer && !row.harm ? { ...rows.pop()!, answer: row.text } : row
    rows.push(comparison ? { ...joined, parting: describeParting(comparison, shorten) } : joined)
  }
  return rows
}
