/**
 * Shows the messages around the selection as a sequence diagram, with one column per node and time running down. The
 * log is inflated only as far as needed.
 */
import { useLayoutEffect, useState } from 'preact/hooks'
import { dropRepeats, type MessageLine, parseMessageLine } from '../../message-lines.ts'
import { formatSeconds, printableLine } from '../../text.ts'
import { readAttachmentBlocks } from '../data/attachments.ts'
import { inflate } from '../data/inflate.ts'
import { Checkbox, SearchField, Select } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'
import { SelectButton } from '../selection.tsx'
import { useChoice } from '../view-state.ts'
import { Pane } from '../workspace/pane.tsx'
import { type Excerpt, MomentList, PRECISION_NS, type Reach, useMoment } from './moment-list.tsx'
import { Arrow, CLIENTS, columnOf, Heads } from './sequence.tsx'

interface Search extends Reach {
  readonly moment: number
  readonly node: string
  /** Words that a line must contain. A word with a leading minus excludes lines instead. */
  readonly query: string
  readonly showsRepeats: boolean
}

interface NumberedLine extends MessageLine {
  /** The piece of the log, and the line in that piece. */
  readonly key: string
}

const NOTE = 'A message is listed when it arrives (▸) or gets lost (✕). The file logs/messages.log has the same lines.'

export const Messages = (props: PanelProps) => {
  const { data, view } = props
  const [node, setNode] = useChoice(view, 'message-node')
  const [query, setQuery] = useChoice(view, 'message-query')
  const [repeats, setRepeats] = useChoice(view, 'message-repeats')
  const showsRepeats = repeats !== ''
  const { moment, reach, extend } = useMoment(props, [node, query, repeats])
  const excerpt = useExcerpt(data.page.messages, { ...reach, moment, node, query, showsRepeats })
  const { nodes } = data.page.timeline
  const isRead = excerpt !== undefined && !(excerpt instanceof Error)
  const ends = isRead ? excerpt.lines.flatMap((one) => [one.from, one.to ?? one.from]).map(columnOf) : []
  const columns = [...new Set([CLIENTS, ...nodes, ...ends])]
  const tools = (
    <>
      <Select label="Node" all="all" value={node} onChange={setNode} values={nodes} />
      <SearchField aria-label="Messages with" placeholder="vote -status" value={query} onChange={setQuery} />
      <Checkbox label="repeated messages" isChecked={showsRepeats} onChange={(isOn) => setRepeats(isOn ? 'on' : '')} />
    </>
  )
  const renderLine = ({ key, ...line }: NumberedLine, isDuring: boolean) => (
    <Row key={key} {...{ line, columns, view, isDuring }} />
  )
  return (
    <Pane {...props} id="messages" title="Messages" tools={tools}>
      {isRead ? (
        <MomentList
          {...props}
          {...{ excerpt, extend, renderLine }}
          noun="messages"
          head={<Heads columns={columns} />}
          note={NOTE}
        />
      ) : (
        <p class="quiet log-window">
          {excerpt === undefined ? 'Reading the messages …' : `The messages cannot be read: ${excerpt.message}`}
        </p>
      )}
    </Pane>
  )
}

const useExcerpt = (starts: readonly number[], search: Search): Excerpt<NumberedLine> | Error | undefined => {
  const [excerpt, setExcerpt] = useState<Excerpt<NumberedLine> | Error>()
  useLayoutEffect(() => {
    const outdated = new AbortController()
    void findExcerpt(starts, search, outdated.signal)
      .catch((error: unknown) => new Error(String(error)))
      .then((found) => outdated.signal.aborted || setExcerpt(found))
    return () => outdated.abort()
  }, [JSON.stringify(search)])
  return excerpt
}

/**
 * Finds the lines that match the filters, on both sides of the moment.
 * @param starts the time at which each piece of the log begins
 */
const findExcerpt = async (
  starts: readonly number[],
  { moment, before, after, node, query, showsRepeats }: Search,
  signal: AbortSignal,
): Promise<Excerpt<NumberedLine>> => {
  const words = query.toLowerCase().match(/\S+/g) ?? []
  const matches = (text: string): boolean =>
    words.every((word) => (/^-\w\w/.test(word) ? !text.includes(word.slice(1)) : text.includes(word)))
  const read = async (piece: number): Promise<readonly NumberedLine[]> =>
    (await readPiece(piece)).flatMap((text, nth) => {
      const line = matches(text.toLowerCase()) ? parseMessageLine(text) : undefined
      return line && [line.from, line.to, ''].includes(node) ? { ...line, key: `${piece} ${nth}` } : []
    })
  const createFilter = () => (showsRepeats ? () => true : dropRepeats())
  const from = moment - PRECISION_NS
  const middle = Math.max(
    0,
    starts.findLastIndex((start) => start < from),
  )
  const near = await read(middle)
  let earlier: readonly NumberedLine[] = []
  for (let piece = middle; piece >= 0 && earlier.length <= before && !signal.aborted; piece--) {
    const lines = (piece === middle ? near : await read(piece)).filter(({ at }) => at < from)
    earlier = [...lines.filter(createFilter()), ...earlier]
  }
  // Repeats count from the moment on, so the list shows what the nodes were sending then.
  const isNew = createFilter()
  const later: NumberedLine[] = []
  for (let piece = middle; piece < starts.length && later.length <= after && !signal.aborted; piece++)
    for (const line of piece === middle ? near : await read(piece))
      if (line.at >= from && isNew(line) && later.push(line) > after) break
  return {
    moment,
    lines: [...earlier.slice(-before), ...later.slice(0, after)],
    hasEarlier: earlier.length > before,
    hasLater: later.length > after,
  }
}

const readPiece = async (piece: number): Promise<readonly string[]> => {
  const block = (await readAttachmentBlocks('messages'))[piece]
  if (block === undefined) throw new Error('the file was cut off')
  return (await inflate(block).text()).split('\n')
}

interface RowProps extends Pick<PanelProps, 'view'> {
  readonly line: MessageLine
  readonly columns: readonly string[]
  readonly isDuring: boolean
}

const Row = ({ line: { at, from, to, isLost, fate, text }, columns, view, isDuring }: RowProps) => (
  <div class={`message${isLost ? ' lost' : ''}${isDuring ? ' during' : ''}`}>
    <SelectButton class="log-time" view={view} selection={{ at: Math.round(at) }}>
      {`${formatSeconds(at, 4)} s`}
    </SelectButton>
    <Arrow columns={columns} from={from} to={to} isLost={isLost} />
    <bdi class="log-text">
      <span class="log-node">
        {printableLine(to === undefined ? from : `${from} → ${to} (${isLost ? 'lost: ' : ''}${fate})`)}
      </span>{' '}
      {printableLine(text, 2000)}
    </bdi>
  </div>
)
