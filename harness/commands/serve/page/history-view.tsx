/** All runs with the same configuration over time: verdicts, number of violations, latencies. */
import type { RunRow } from '../../../../results/archive/row.ts'
import { Table } from '../../../../results/report/page/elements.tsx'
import { pluralize } from '../../../../results/report/text.ts'
import { type ConfigurationHistory, useRequest } from './api.ts'
import {
  formatMilliseconds,
  formatNumber,
  formatStartTime,
  OutcomeBadge,
  outcomeSigns,
  WhenLoaded,
} from './elements.tsx'

export const HistoryView = ({ id }: { readonly id: string }) => {
  const response = useRequest<ConfigurationHistory>(`/api/history/${encodeURIComponent(id)}`)
  return (
    <>
      <h1>Runs with the same configuration</h1>
      <WhenLoaded response={response}>
        {({ row, total, judged, violations, runs }) => (
          <>
            <p>
              {row.system} with {row.workload}, {row.faults.join(', ') || 'no faults'}, {pluralize(row.nodes, 'node')},{' '}
              {row.cluster}, promised: {row.promised}
            </p>
            <p id="shares">
              {pluralize(violations, 'violation')} in {pluralize(judged, 'run')} with a verdict
              {runs.length < total ? `; the last ${formatNumber(runs.length)} are shown` : ''}
            </p>
            <Chart runs={runs} />
            <Table
              id="history"
              heads={['Started (UTC)', 'Verdict', 'Seed', 'Version', 'ok', 'p50', 'p99', 'Found']}
              rows={runs
                .toReversed()
                .map((run) => [
                  <a href={`#/run/${run.id}`}>{formatStartTime(run)}</a>,
                  <OutcomeBadge of={run.outcome} />,
                  String(run.seed),
                  run.systemVersion,
                  formatNumber(run.counts?.ok),
                  formatMilliseconds(run.counts?.p50Ms),
                  formatMilliseconds(run.counts?.p99Ms),
                  run.says && <bdi title={run.says}>{run.says}</bdi>,
                ])}
            />
          </>
        )}
      </WhenLoaded>
    </>
  )
}

const WIDTH = 960
const HEIGHT = 150
const TOP = 34

/** Plots runs evenly spaced, oldest first: a symbol for each verdict, and latencies on a logarithmic axis. */
const Chart = ({ runs }: { readonly runs: readonly RunRow[] }) => {
  const latencies = (name: 'p50Ms' | 'p99Ms') =>
    runs.flatMap(({ counts }, at) => {
      const ms = counts?.[name] ?? 0
      return ms > 0 ? [{ at, ms }] : []
    })
  const all = [...latencies('p50Ms'), ...latencies('p99Ms')].map(({ ms }) => ms)
  const [low, high] = all.length === 0 ? [1, 10] : [Math.min(...all) / 1.5, Math.max(...all) * 1.5]
  const x = (at: number): number => ((at + 0.5) * WIDTH) / runs.length
  const y = (ms: number): number => HEIGHT - 14 - ((HEIGHT - TOP - 20) * Math.log(ms / low)) / Math.log(high / low)
  const points = (name: 'p50Ms' | 'p99Ms'): string =>
    latencies(name)
      .map(({ at, ms }) => `${x(at).toFixed(1)},${y(ms).toFixed(1)}`)
      .join(' ')
  return (
    <figure>
      <svg class="chart" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} aria-label="verdicts and latencies">
        {runs.map((row, at) => (
          <a key={row.id} href={`#/run/${row.id}`}>
            <title>{`${formatStartTime(row)} seed ${row.seed}: ${row.outcome}`}</title>
            <text class={`sign ${row.outcome}`} x={x(at)} y={22} text-anchor="middle">
              {outcomeSigns[row.outcome]}
            </text>
          </a>
        ))}
        <polyline class="p99" points={points('p99Ms')} />
        <polyline class="p50" points={points('p50Ms')} />
      </svg>
      <figcaption>
        Oldest to newest. Latencies from {formatMilliseconds(low)} to {formatMilliseconds(high)} on a logarithmic axis:{' '}
        <span class="key p99">p99</span> above <span class="key p50">p50</span>.
      </figcaption>
    </figure>
  )
}
