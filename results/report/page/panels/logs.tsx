/**
 * Shows the logs of all nodes around the selection, merged by time. If a log was excerpted, the pane says how much was
 * omitted.
 */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { binarySearch } from '../../../../checkers/shared/sorting.ts'
import type { LogLine } from '../../log-excerpt.ts'
import { pluralize } from '../../text.ts'
import { attachmentText } from '../data/attachments.ts'
import { Checkbox, SearchField, Select } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'
import { useChoice } from '../view-state.ts'
import { Pane } from '../workspace/pane.tsx'
import { LogRow } from './log-row.tsx'
import { MomentList, useMoment } from './moment-list.tsx'

interface TimedLine extends LogLine {
  readonly at: number
  /** How many of this node's lines were omitted just before this one. */
  readonly omitted: number
}

export const Logs = (props: PanelProps) => {
  const { data, view } = props
  const { logs, logsAligned } = data.page
  const lines = useLines()
  const [node, setNode] = useChoice(view, 'log-node')
  const [query, setQuery] = useChoice(view, 'log-query')
  const [onlyTrouble, setOnlyTrouble] = useChoice(view, 'log-trouble')
  const { moment, reach, extend } = useMoment(props, [node, query, onlyTrouble])
  const all = useMemo(() => (lines === undefined || lines instanceof Error ? [] : lines), [lines])
  const found = useMemo(() => {
    const isShown = ({ node: own, text, trouble }: TimedLine) =>
      (node === '' || own === node) &&
      text.toLowerCase().includes(query.toLowerCase()) &&
      (onlyTrouble === '' || trouble === true)
    return all.filter(isShown)
  }, [all, node, query, onlyTrouble])
  const excerpt = useMemo(() => {
    const middle = binarySearch(0, found.length, (nth) => found[nth]!.at >= moment)
    const [first, end] = [Math.max(0, middle - reach.before), middle + reach.after]
    return { moment, lines: found.slice(first, end), hasEarlier: first > 0, hasLater: end < found.length }
  }, [found, moment, reach])
  const omissions = useMemo(() => describeOmissions(logs, all), [logs, all])
  const clock = logsAligned
    ? 'The logs have the same clock as the operations.'
    : 'Log times may differ from those of the operations by a second or two: this run did not record when its clock started.'
  const tools = (
    <>
      <Select label="Node" all="all" value={node} onChange={setNode} values={logs.map((log) => log.node)} />
      <SearchField aria-label="Lines with" placeholder="search" value={query} onChange={setQuery} />
      <Checkbox
        label="errors and warnings"
        isChecked={onlyTrouble !== ''}
        onChange={(isOn) => setOnlyTrouble(isOn ? 'on' : '')}
      />
      <span class="quiet" aria-live="polite">
        {lines === undefined ? '' : pluralize(found.length, 'line')}
      </span>
    </>
  )
  const renderLine = (line: TimedLine, isDuring: boolean) => (
    <LogRow
      key={`${line.node} ${line.number}`}
      {...line}
      omitted={found.length === all.length ? line.omitted : 0}
      isDuring={isDuring}
      view={view}
    />
  )
  return (
    <Pane {...props} id="logs" title="Node logs" tools={tools}>
      {all === lines ? (
        <MomentList {...props} {...{ excerpt, extend, renderLine }} noun="lines" note={omissions + clock} />
      ) : (
        <p class="quiet log-window">
          {lines instanceof Error ? `The logs cannot be read: ${lines.message}` : 'Reading the logs …'}
        </p>
      )}
    </Pane>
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
