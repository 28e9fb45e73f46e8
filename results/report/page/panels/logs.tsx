/**
 * Shows the logs of all nodes for the current time window, merged by time, with markers for faults and the selected
 * operation. If a log was excerpted, the panel says how much was omitted.
 */
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { LogLine } from '../../log-excerpt.ts'
import { formatCount, formatSeconds, pluralize } from '../../text.ts'
import { attachmentText } from '../data/attachments.ts'
import { Checkbox, SearchField, Select } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'
import { useSettledWindow, useView } from '../view-state.ts'
import { LogRow } from './log-row.tsx'

interface TimedLine extends LogLine {
  readonly at: number
  /** How many of this node's lines were omitted just before this one. */
  readonly omitted: number
}

/** A marker row between log lines. */
interface Mark {
  readonly kind: 'fault' | 'selected'
  readonly at: number
  readonly text: string
}

/** The number of rows shown initially, and added by each "Show more". */
const ROWS = 300
/** Clicking a line's time zooms to this much on either side of it. */
const NEAR_NS = 1e9

export const Logs = ({ data: { page, operations }, view }: PanelProps) => {
  const lines = useLines()
  const [node, setNode] = useState('')
  const [query, setQuery] = useState('')
  const [onlyTrouble, setOnlyTrouble] = useState(false)
  const [rowsMax, setRowsMax] = useState(ROWS)
  const window = useSettledWindow(view)
  const op = useView(view, (state) => state.op)
  const rows = useMemo(() => {
    const isShown = ({ node: own, text, trouble }: TimedLine) =>
      (node === '' || own === node) &&
      text.toLowerCase().includes(query.toLowerCase()) &&
      (!onlyTrouble || trouble === true)
    // When zoomed out fully, also show the lines from before the first operation.
    const isInWindow = ({ at }: { readonly at: number }) => view.showsAll || (at >= window.from && at <= window.to)
    const found = lines instanceof Error ? [] : lines?.filter(isInWindow).filter(isShown)
    const marks = listLogMarkers(page.timeline.faults, operations, op).filter(isInWindow)
    return [...(found ?? []), ...marks].sort((a, b) => a.at - b.at)
  }, [lines, operations, op, window, node, query, onlyTrouble])
  useEffect(() => setRowsMax(ROWS), [rows])
  if (lines === undefined) return <p class="quiet">Reading the logs …</p>
  if (lines instanceof Error) return <p class="quiet">{`The logs cannot be read: ${lines.message}`}</p>
  const left = rows.length - rowsMax
  return (
    <div class="logs">
      <p class="log-choices">
        <Select label="Node" all="all" value={node} onChange={setNode} values={page.logs.map((log) => log.node)} />
        <SearchField label="Lines with" value={query} onChange={setQuery} />
        <Checkbox label="errors and warnings only" isChecked={onlyTrouble} onChange={setOnlyTrouble} />
        <span class="quiet" aria-live="polite">
          {pluralize(rows.filter((row) => 'node' in row).length, 'line')}
          {view.showsAll ? '' : ` from ${formatSeconds(window.from, 2)} to ${formatSeconds(window.to, 2)} s`}
        </span>
      </p>
      <div class="log log-window scroll">
        {rows
          .slice(0, rowsMax)
          .map((row) =>
            'node' in row ? (
              <LogRow
                key={`${row.node} ${row.number}`}
                {...row}
                omitted={node === '' && query === '' && !onlyTrouble ? row.omitted : 0}
                onTime={(at) => view.setWindow({ from: at - NEAR_NS, to: at + NEAR_NS })}
              />
            ) : (
              <MarkRow key={`${row.at} ${row.text}`} {...row} />
            ),
          )}
      </div>
      {left > 0 ? (
        <button type="button" onClick={() => setRowsMax(rowsMax + ROWS)}>
          {`Show more (${formatCount(left)} left)`}
        </button>
      ) : null}
      <p class="quiet">
        {describeOmissions(page.logs, lines)}
        {page.logsAligned
          ? 'The logs have the same clock as the operations.'
          : 'Log times may differ from those of the operations by a second or two: this run did not record when its clock started.'}
      </p>
    </div>
  )
}

/** Returns the lines of all nodes in time order, undefined while loading, or the error if loading failed. */
const useLines = (): readonly TimedLine[] | Error | undefined => {
  const [lines, setLines] = useState<readonly TimedLine[] | Error>()
  useEffect(() => {
    attachmentText('logs').then(
      (text) => setLines(mergeLogs(text)),
      (error: unknown) => setLines(error instanceof Error ? error : new Error(String(error))),
    )
  }, [])
  return lines
}

/**
 * Merges the nodes' logs by time. `text` has one JSON array per node. A line without a timestamp gets the previous
 * line's.
 */
const mergeLogs = (text: string): readonly TimedLine[] =>
  text
    .split('\n')
    .filter((list) => list !== '')
    .flatMap((list) => {
      const lines = JSON.parse(list) as readonly LogLine[]
      let known = lines.find(({ at }) => at !== undefined)?.at ?? 0
      return lines.map((one, place) => {
        known = one.at ?? known
        const omitted = one.number - (lines[place - 1]?.number ?? 0) - 1
        return { ...one, at: known, omitted }
      })
    })
    .sort((a, b) => a.at - b.at)

export const MarkRow = ({ kind, at, text }: Mark) => (
  <div class={`log-mark ${kind}`}>
    <span class="log-time">{`${formatSeconds(at)} s`}</span> <bdi>{text}</bdi>
  </div>
)

export const listLogMarkers = (
  faults: PanelProps['data']['page']['timeline']['faults'],
  operations: PanelProps['data']['operations'],
  op: number | undefined,
): readonly Mark[] => {
  const selected = operations?.columns.from[operations.findRow(op ?? -1)]
  return [
    ...faults.flatMap(({ fromNs, toNs, name, targets }): Mark[] => [
      { kind: 'fault', at: fromNs, text: `${name} on ${targets} begins` },
      { kind: 'fault', at: toNs, text: `${name} on ${targets} ends` },
    ]),
    ...(selected === undefined ? [] : [{ kind: 'selected', at: selected, text: `operation #${op} begins` } as const]),
  ]
}

const describeOmissions = (logs: PanelProps['data']['page']['logs'], kept: readonly LogLine[]): string => {
  const omissions = logs.flatMap(({ node, total, unreadBytes }) => {
    const left = total - kept.filter((line) => line.node === node).length
    const unread = unreadBytes === 0 ? '' : ` and ${pluralize(unreadBytes, 'byte')} before them`
    return left === 0 && unreadBytes === 0 ? [] : [`${pluralize(left, 'line')}${unread} of ${node}`]
  })
  return omissions.length === 0
    ? 'All lines that the nodes printed are here. '
    : `Left out, away from faults and errors: ${omissions.join('; ')}. The folder logs/ of the run has everything. `
}
