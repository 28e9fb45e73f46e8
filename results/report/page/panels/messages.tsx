/**
 * Shows the messages in the time window as a sequence diagram, with one column per node and time running down. When
 * zoomed out fully, the diagram starts at the selected operation or at the proof. The log is inflated only as far as
 * needed.
 */
import { useEffect, useState } from 'preact/hooks'
import { dropRepeats, type MessageLine, parseMessageLine } from '../../message-lines.ts'
import { formatSeconds, printableLine } from '../../text.ts'
import { readAttachmentBlocks } from '../data/attachments.ts'
import { inflate } from '../data/inflate.ts'
import { Checkbox, SearchField, Select } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'
import { useSettledWindow, useView, type Window } from '../view-state.ts'
import { listLogMarkers, MarkRow } from './logs.tsx'
import { Arrow, CLIENTS, columnOf, Heads } from './sequence.tsx'

interface Choice extends Window {
  readonly node: string
  /** Words that a line must contain. A word with a leading minus excludes lines instead. */
  readonly query: string
  readonly showsRepeats: boolean
}

/** The number of rows shown initially, and added by each "Show later messages". */
const ROWS = 200
/** Clicking a line's time zooms to this much on either side of it. */
const NEAR_NS = 5e7
/** Timestamps in the message log are rounded to this many ns. */
const PRECISION_NS = 1000

export const Messages = ({ data: { page, operations }, view }: PanelProps) => {
  const [node, setNode] = useState('')
  const [query, setQuery] = useState('')
  const [showsRepeats, setShowsRepeats] = useState(false)
  const [isFromStart, setFromStart] = useState(false)
  const window = useSettledWindow(view)
  const op = useView(view, (state) => state.op)
  const { nodes, faults } = page.timeline
  const proof = page.proofs[0]?.operations ?? []
  const focus = operations?.columns.from[operations.findRow(op ?? -1)] ?? proof[0]?.fromNs ?? 0
  const { from, to } = view.showsAll
    ? { from: isFromStart || query !== '' ? 0 : focus - PRECISION_NS, to: Number.MAX_VALUE }
    : window
  const { lines, showMore } = useLines(page.messages, { from, to, node, query, showsRepeats })
  if (lines instanceof Error) return <p class="quiet">{`The messages cannot be read: ${lines.message}`}</p>
  const marks = [
    ...listLogMarkers(faults, operations, op),
    ...proof.map(({ fromNs, f, key, value, node }) => ({
      kind: 'selected' as const,
      at: fromNs,
      text: `proof: ${f} ${key} ${value} begins at ${node}`,
    })),
  ].filter(({ at }) => from <= at && at <= (lines.at(-1)?.at ?? 0))
  const ends = lines.flatMap((one) => [one.from, one.to ?? one.from]).map(columnOf)
  const columns = [...new Set([CLIENTS, ...nodes, ...ends])]
  return (
    <div class="messages">
      <p class="log-choices">
        <Select label="Node" all="all" value={node} onChange={setNode} values={nodes} />
        <SearchField label="Messages with" placeholder="vote -status" value={query} onChange={setQuery} />
        <Checkbox label="repeated messages" isChecked={showsRepeats} onChange={setShowsRepeats} />
        <Checkbox label="from the start" isChecked={isFromStart} onChange={setFromStart} />
        <button type="button" disabled={view.showsAll} onClick={() => view.zoom(4)}>
          Zoom out
        </button>
      </p>
      <div class="log log-window scroll">
        <Heads columns={columns} />
        {[...marks, ...lines]
          .sort((a, b) => a.at - b.at)
          .map((row, place) =>
            'kind' in row ? (
              <MarkRow key={place} {...row} />
            ) : (
              <Row key={place} row={row} columns={columns} view={view} />
            ),
          )}
      </div>
      <button type="button" disabled={showMore === undefined} onClick={showMore}>
        Show later messages
      </button>
      <p class="quiet">
        A message is listed when it arrives (▸) or gets lost (✕). Click a time to zoom in. The file logs/messages.log
        has the same lines.
      </p>
    </div>
  )
}

const useLines = (starts: readonly number[], choice: Choice) => {
  const chosen = JSON.stringify(choice)
  const [lines, setLines] = useState<readonly MessageLine[] | Error>([])
  const [most, setMost] = useState(ROWS)
  useEffect(() => setMost(ROWS), [chosen])
  useEffect(() => {
    const outdated = new AbortController()
    void findLines(starts, choice, most, outdated.signal)
      .catch((error: unknown) => new Error(String(error)))
      .then((found) => outdated.signal.aborted || setLines(found))
    return () => outdated.abort()
  }, [chosen, most])
  const hasMore = !(lines instanceof Error) && lines.length >= most
  return { lines, showMore: hasMore ? () => setMost(most + ROWS) : undefined }
}

/**
 * Finds the log lines that match the window and filters.
 * @param starts the time at which each piece of the log begins
 */
const findLines = async (
  starts: readonly number[],
  { from, to, node, query, showsRepeats }: Choice,
  most: number,
  signal: AbortSignal,
): Promise<readonly MessageLine[]> => {
  const words = query.toLowerCase().match(/\S+/g) ?? []
  const matches = (text: string): boolean =>
    words.every((word) => (/^-\w\w/.test(word) ? !text.includes(word.slice(1)) : text.includes(word)))
  const isNew = dropRepeats()
  const found: MessageLine[] = []
  for (const [nth, block] of (await readAttachmentBlocks('messages')).entries()) {
    if (signal.aborted || starts[nth]! > to) break
    if (starts[nth + 1]! < from) continue
    for (const text of (await inflate(block).text()).split('\n')) {
      const one = matches(text.toLowerCase()) ? parseMessageLine(text) : undefined
      if (one === undefined || one.at < from || one.at > to) continue
      if (![one.from, one.to, ''].includes(node)) continue
      if ((showsRepeats || isNew(one)) && found.push(one) === most) return found
    }
  }
  return found
}

interface RowProps extends Pick<PanelProps, 'view'> {
  readonly row: MessageLine
  readonly columns: readonly string[]
}

const Row = ({ row: { at, from, to, isLost, fate, text }, columns, view }: RowProps) => {
  const zoom = () => view.setWindow({ from: at - NEAR_NS, to: at + NEAR_NS })
  return (
    <div class={isLost ? 'message lost' : 'message'}>
      <button type="button" class="log-time" title="Show this moment" onClick={zoom}>
        {`${formatSeconds(at, 4)} s`}
      </button>
      <Arrow columns={columns} from={from} to={to} isLost={isLost} />
      <bdi class="log-text">
        <span class="log-node">
          {printableLine(to === undefined ? from : `${from} → ${to} (${isLost ? 'lost: ' : ''}${fate})`)}
        </span>{' '}
        {printableLine(text, 2000)}
      </bdi>
    </div>
  )
}
