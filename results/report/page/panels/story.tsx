/** Shows how the violation came about, as a sequence diagram that has only what concerns the proof. */
import './story.css'
import { Fragment } from 'preact'
import { describeActor, describeStory, type Story, type StoryRow } from '../../story/story-text.ts'
import { splitAtTerms } from '../../story/terms.ts'
import { formatSeconds } from '../../text.ts'
import { SelectButton } from '../selection.tsx'
import type { Selection, View } from '../view-state.ts'
import { Arrow, CLIENTS, Heads } from './sequence.tsx'

export const StoryDiagram = ({ story, view }: { readonly story: Story; readonly view: View }) => {
  const { rows, terms } = story
  const ends = rows.flatMap(({ from, to }) => [from, to ?? from]).filter((name) => name !== '')
  // Services stand in the order in which they take part, and numbered nodes in their own.
  const nodes = ends.every((name) => name === CLIENTS || /\d$/.test(name)) ? ends.toSorted() : ends
  const columns = [...new Set([...ends.filter((name) => name === CLIENTS), ...nodes])]
  return (
    <div class="story">
      <h2>{describeStory(story)}</h2>
      <div class="log">
        {columns.length === 0 ? null : <Heads columns={columns} />}
        {rows.map((row, place) => (
          <Fragment key={place}>
            <Row row={row} columns={columns} terms={terms} view={view} />
            {row.parting === undefined ? null : (
              <div class="parting">
                <strong>↑ The runs part here:</strong> <bdi>{row.parting}</bdi>
              </div>
            )}
          </Fragment>
        ))}
      </div>
      {story.cut ? <p class="quiet">{`The story leaves out ${story.cut}.`}</p> : null}
    </div>
  )
}

interface RowProps {
  readonly row: StoryRow
  readonly columns: readonly string[]
  readonly terms: readonly string[]
  readonly view: View
}

const selectionOf = ({ op, fault, at }: StoryRow): Selection => {
  if (op !== undefined) return { op }
  return fault === undefined ? { at: Math.round(at) } : { fault }
}

const Row = ({ row, columns, terms, view }: RowProps) => {
  const selection = selectionOf(row)
  const { at, kind, from, to, text, answer, harm } = row
  const time = <span class="log-time">{`${formatSeconds(at)} s`}</span>
  const mark = (words: string) =>
    splitAtTerms(words, terms).map((part, nth) => (nth % 2 ? <mark key={nth}>{part}</mark> : part))
  if (from === '')
    return (
      <SelectButton class={`log-mark ${kind}`} view={view} selection={selection}>
        {time} <bdi>{`${text}${kind === 'wrong' ? ' ← wrong' : ''}`}</bdi>
      </SelectButton>
    )
  const isLost = harm?.startsWith('lost') ?? false
  return (
    <SelectButton class={harm === undefined ? 'message' : 'message lost'} view={view} selection={selection}>
      {time}
      <Arrow columns={columns} from={from} to={to} isLost={isLost} isAnswered={answer !== undefined} />
      <bdi class="log-text">
        <span class="log-node">{describeActor(row)}</span> {mark(text)}
        {answer === undefined ? null : <span class="quiet"> ⇒ {mark(answer)}</span>}
      </bdi>
    </SelectButton>
  )
}
