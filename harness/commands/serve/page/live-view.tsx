/** A run that is in progress or was killed: operations, rate and faults so far. */
import { useEffect, useState } from 'preact/hooks'
import { LineList, Table } from '../../../../results/report/page/elements.tsx'
import { formatDuration } from '../../../../results/report/text.ts'
import type { RunProgress } from '../follow.ts'
import { formatNumber } from './elements.tsx'

/** After this many seconds without an event, the page says why that can be. */
const QUIET_S = 30

interface LiveProps {
  readonly id: string
  readonly onEnd: () => void
}

export const LiveView = ({ id, onEnd }: LiveProps) => {
  const [progress, setProgress] = useState<RunProgress>()
  useEffect(() => {
    const source = new EventSource(`/api/runs/${encodeURIComponent(id)}/live`)
    source.onmessage = ({ data }) => {
      const next = JSON.parse(data) as RunProgress
      setProgress(next)
      if (next.ended === undefined) return
      source.close()
      onEnd()
    }
    return () => source.close()
  }, [id])
  if (progress === undefined) return <p class="quiet">…</p>
  const { atS, phase, kinds, open, faults, healed, leaders, warnings, quietS } = progress
  const isKilled = progress.ended?.outcome === 'interrupted'
  const active = faults.map(({ fault, targets, sinceS }) => `${fault} on ${targets} since ${sinceS.toFixed(1)} s`)
  return (
    <section id="live" aria-live="off">
      <p>
        {isKilled ? 'The history ends in the phase ' : ''}
        <strong>{phase || 'set-up'}</strong>
        {isKilled ? ' at' : ''} <span id="live-time">{atS.toFixed(1)} s</span>
        {leaders.length === 0 ? '' : `, leader: ${leaders.join(', ')}`}
      </p>
      {quietS > QUIET_S && !isKilled ? (
        <p>
          Nothing was recorded for {formatDuration(1000 * quietS)}, but the test is still running. It may be checking
          the history.
        </p>
      ) : null}
      <Rate okPerSecond={progress.okPerSecond} />
      <Table
        id="live-kinds"
        heads={['f', 'ok', 'fail', 'info']}
        rows={kinds.map(({ f, ok, fail, info }) => [f, formatNumber(ok), formatNumber(fail), formatNumber(info)])}
      />
      <p>
        Operations {isKilled ? 'that never ended' : 'in flight'}: {formatNumber(open)}.{' '}
        {isKilled ? 'Faults that were not healed' : 'Active faults'}:{' '}
        <span id="live-faults">{active.join('; ') || 'none'}</span>; {formatNumber(healed)} healed.
      </p>
      {warnings.length === 0 ? null : <LineList class="missing" texts={warnings} />}
    </section>
  )
}

/** Charts ok operations per second, omitting the current, incomplete second. */
const Rate = ({ okPerSecond }: Pick<RunProgress, 'okPerSecond'>) => {
  const complete = okPerSecond.slice(0, -1)
  const most = Math.max(1, ...complete)
  return (
    <figure>
      <svg class="rate" viewBox={`0 0 ${60 * 8} 60`} role="img" aria-label="ok operations per second">
        {complete.map((n, at) => {
          const height = (56 * n) / most
          return <rect key={at} x={8 * at + 1} y={60 - height} width={6} height={height} />
        })}
      </svg>
      <figcaption>
        <span id="live-rate">{formatNumber(complete.at(-1) ?? 0)}</span> ok operations in the last second, at most{' '}
        {formatNumber(most)}
      </figcaption>
    </figure>
  )
}
