/** Shows how the violation came about, as a sequence diagram that has only what concerns the proof. */
import './story.css'
import { Fragment } from 'preact'
import { describeActor, describeStory, type Story, type StoryRow } from '../../story/story-text.ts'
import { splitAtTerms } from '../../story/terms.ts'
import { formatSeconds } from '../../text.ts'
import { Arrow, CLIENTS, Heads } from './sequence.tsx'

export const StoryDiagram = ({ story }: { readonly story: Story }) => {
  const { rows, terms } = story
  const ends = rows.flatMap(({ from, to }) => [from, to ?? from]).filter((name) => name !== '')
  // Services stand in the order in which they take part, and numbered nodes in their own.
  const nodes = ends.every((name) => name === CLIENTS || /\d$/.test(name)) ? ends.toSorted() : ends
  const columns = [...new Set([...ends.filter((name) => name === CLIENTS), ...nodes])]
  return (
    <section class="story">
      <h2>{describeStory(story)}</h2>
      <div class="log">
        {columns.length === 0 ? null : <Heads columns={columns} />}
        {rows.map((row, place) => (
          <Fragment key={place}>
            <Row row={row} columns={columns} terms={terms} />
            {row.parting === undefined ? null : (
              <div class="parting">
                <strong>↑ The runs part here:</strong> <bdi>{row.parting}</bdi>
              </div>
            )}
          </Fragment>
        ))}
      </div>
    </section>
  )
}

interface RowProps {
  readonly row: StoryRow
  readonly columns: readonly string[]
  readonly terms: readonly string[]
}

const Row = ({ row, columns, terms }: RowProps) => {
  const { at, kind, from, to, text, answer, harm } = row
  const time = <span class="log-time">{`${formatSeconds(at)} s`}</span>
  const mark = (words: string) =>
    splitAtTerms(words, terms).map((part, nth) => (nth % 2 ? <mark key={nth}>{part}</mark> : part))
  if (from === '')
    return (
      <div class={`log-mark ${kind}`}>
        {time} <bdi>{`${text}${kind === 'wrong' ? ' ← wrong' : ''}`}</bdi>
      </div>
    )
  const isLost = harm?.startsWith('lost') ?? false
  return (
    <div class={harm === undefined ? 'message' : 'message lost'}>
      {time}
      <Arrow columns={columns} from={from} to={to} isLost={isLost} isAnswered={answer !== undefined} />
      <bdi class="log-text">
        <span class="log-node">{describeActor(row)}</span> {mark(text)}
        {answer === undefined ? null : <span class="quiet"> ⇒ {mark(answer)}</span>}
      </bdi>
    </div>
  )
}
