/** The charts panel: latency, throughput and availability, plus clocks, replicas and elements if the run has them. */
import { useMemo } from 'preact/hooks'
import type { Operations } from '../../operations/operations.ts'
import { formatCount, formatRate, printableLine } from '../../text.ts'
import { FateChart } from '../charts/fate-chart.tsx'
import { formatExactLatency, formatLatency, LatencyChart, latencyRange } from '../charts/latency.tsx'
import { ClockChart, LineChart } from '../charts/line-chart.tsx'
import { computeAvailability, computeThroughput, latencyQuantiles, quantileNames } from '../charts/series.ts'
import type { ChartContext } from '../charts/time-chart.tsx'
import { OUTCOMES, Select } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'
import { useChoice } from '../view-state.ts'
import { ChartsPane } from '../workspace/charts-pane.tsx'
import { showsLoss } from './verdict.tsx'

export const Charts = ({ data, view }: PanelProps) => {
  const { page, operations, loading } = data
  const { timeline, fates, replicas, clocks } = page
  const context = { timeline, view }
  const { restS, agreedS } = replicas ?? {}
  const [kind, setKind] = useChoice(view, 'chart-f')
  const kinds = useMemo(() => operations?.fs.map((f) => printableLine(f, 60)) ?? [], [operations])
  const tools = <Select label="of" all="all operations" values={kinds} value={kind} onChange={setKind} />
  return (
    <ChartsPane data={data} view={view} tools={tools}>
      {fates !== undefined && showsLoss(page) ? <FateChart {...context} fates={fates} /> : null}
      {operations === undefined ? (
        <p class="quiet">{loading.state === 'damaged' ? loading.missing : 'Reading the operations …'}</p>
      ) : (
        <OperationCharts {...context} operations={operations} kinds={kinds} kind={kind} />
      )}
      {fates === undefined || showsLoss(page) ? null : <FateChart {...context} fates={fates} />}
      {replicas === undefined ? null : (
        <LineChart
          {...context}
          id="convergence"
          title="Elements that the reads of each node returned"
          says="replicas have converged where the lines meet."
          names={replicas.nodes.map(({ name }) => name)}
          format={formatCount}
          isCount
          inputs={[replicas]}
          data={() => ({ x: replicas.x, y: replicas.nodes.map(({ values }) => values) })}
        >
          {restS === undefined ? null : (
            <span class="quiet">
              {`last update or fault at ${restS.toFixed(2)} s`}
              {agreedS === undefined ? '' : `, replicas agreed by ${agreedS.toFixed(2)} s`}
            </span>
          )}
        </LineChart>
      )}
      {clocks === undefined ? null : <ClockChart {...context} clocks={clocks} />}
      <p class="quiet">
        Click to select a moment, drag to zoom, double-click to see the whole run. Keys: + − ← → 0.{' '}
        {timeline.faults.length === 0 ? '' : 'Bands are faults, dashed lines are leader changes.'}
      </p>
    </ChartsPane>
  )
}

interface OperationChartsProps extends ChartContext {
  readonly operations: Operations
  /** The names of the kinds of operations, and the chosen one. Any other name chooses all. */
  readonly kinds: readonly string[]
  readonly kind: string
}

const OperationCharts = ({ operations, kinds, kind, ...context }: OperationChartsProps) => {
  const { endNs } = context.timeline
  const [chosen, setOutcome] = useChoice(context.view, 'chart-outcome')
  const outcome = OUTCOMES.find((one) => one === chosen) ?? 'ok'
  const range = useMemo(() => latencyRange(operations, endNs), [operations, endNs])
  const shown = useMemo(() => {
    const f = kinds.indexOf(kind)
    return { columns: operations.columns, f: f < 0 ? undefined : f, endNs }
  }, [operations, kinds, kind, endNs])
  return (
    <>
      <LatencyChart {...context} shown={shown} range={range} kinds={kinds} />
      <LineChart
        {...context}
        id="quantiles"
        title="Latency quantiles"
        says={`median, 95th and 99th percentile and maximum of ${outcome} operations.`}
        names={quantileNames}
        format={formatLatency}
        scale={{ distr: 3, range }}
        formatValue={formatExactLatency}
        inputs={[shown, outcome]}
        data={(window) => latencyQuantiles(shown, window, outcome)}
      >
        <Select label="of" values={OUTCOMES} value={outcome} onChange={setOutcome} />
      </LineChart>
      <LineChart
        {...context}
        id="rate"
        title="Completions per second"
        says="ok, fail and info."
        names={OUTCOMES}
        format={formatRate}
        inputs={[shown]}
        data={(window) => computeThroughput(shown, window)}
      />
      <LineChart
        {...context}
        id="availability"
        title="Availability"
        says="the percentage of open operations that get an answer on time."
        names={['on time']}
        format={formatPercentage}
        scale={{ range: [0, 105] }}
        marks={[0, 100, 50]}
        inputs={[shown]}
        data={(window) => computeAvailability(shown, window, operations)}
      >
        <span class="quiet">
          An answer is ok, or a refusal without an error. The line dips while one is late or missing.
        </span>
      </LineChart>
    </>
  )
}

/** Only all operations are 100 %, and only none are 0 %. */
const formatPercentage = (percent: number): string =>
  `${percent === 100 ? 100 : Math.min(99.9, Number(percent.toPrecision(3)))} %`
