/** Live view of all campaigns: findings by cause, coverage over time, workers, and current runs. */
import { LineList, Table } from '../../../../results/report/page/elements.tsx'
import { formatDuration, pluralize } from '../../../../results/report/text.ts'
import type { CampaignOverview, CampaignsResponse } from '../campaigns.ts'
import { useRequest } from './api.ts'
import { formatNumber, WhenLoaded } from './elements.tsx'

export const CampaignsView = () => (
  <WhenLoaded response={useRequest<CampaignsResponse>('/api/campaigns', 1000)}>
    {({ campaigns, problems }) => (
      <>
        {campaigns.length === 0 ? (
          <p>
            No campaign has run here. Start one: <code>npx schism hunt raft --all --option bug=RA3</code>
          </p>
        ) : null}
        {problems.length === 0 ? null : <LineList class="missing" texts={problems} />}
        {campaigns.map((campaign) => (
          <Campaign key={campaign.name} campaign={campaign} />
        ))}
      </>
    )}
  </WhenLoaded>
)

const showTime = (iso: string): string => `${iso.slice(0, 19).replace('T', ' ')} UTC`

const Campaign = ({ campaign }: { readonly campaign: CampaignOverview }) => {
  const { name, isRunning, outcomes, findings, workers, trying, queue } = campaign
  const configuration = Object.entries(campaign.configuration).map((pair) => pair.join(' '))
  return (
    <section class="campaign" aria-label={`campaign ${name}`}>
      <h1>
        Campaign {name}: {isRunning ? 'running' : `stopped at ${showTime(campaign.updatedAt)}`}
      </h1>
      <p class="quiet">{configuration.join(', ')}</p>
      <p class="campaign-counts">
        <strong>{formatNumber(campaign.runs)}</strong> runs in {formatDuration(campaign.tookMs)},{' '}
        <strong>{formatNumber(campaign.runsAnHour)}</strong> runs per hour: {formatNumber(outcomes.valid)} valid,{' '}
        {formatNumber(outcomes.violation)} violations, {formatNumber(outcomes.unknown)} unknown,{' '}
        {formatNumber(outcomes.error)} failed.
      </p>
      <h2>Findings by cause</h2>
      {findings.length === 0 ? <p>None so far.</p> : null}
      {findings.map((finding) => (
        <Finding key={finding.id} finding={finding} />
      ))}
      <h2>Coverage over time</h2>
      <div class="curves">
        <Curve timeline={campaign.timeline} of="situations" />
        <Curve timeline={campaign.timeline} of="findings" />
        <Curve timeline={campaign.timeline} of="runs" />
      </div>
      {isRunning ? (
        <>
          <h2>Workers</h2>
          {queue === undefined ? (
            <p>This machine plays all runs. Add workers with --queue.</p>
          ) : (
            <Table
              id={`workers-${name}`}
              heads={['worker', 'schism', 'runs since its start', 'now']}
              rows={workers.map((one) => [
                one.name,
                one.schism,
                formatNumber(one.runs),
                one.trouble ? `takes no runs: ${one.trouble}` : one.running.join('; ') || 'idle',
              ])}
            />
          )}
          <h2>Trying now</h2>
          <LineList class="trying" texts={trying} />
        </>
      ) : null}
    </section>
  )
}

const Finding = ({ finding }: { readonly finding: CampaignOverview['findings'][0] }) => {
  const { id, anomalies, faults, count, summary, run } = finding
  return (
    <details class="finding">
      <summary>
        <span class="outcome violation">{id}</span> <strong>{anomalies.join(', ')}</strong> with{' '}
        {faults.join(', ') || 'no fault'}, found by {pluralize(count, 'run')}
      </summary>
      <p>
        {summary} (<a href={`/runs/${encodeURIComponent(run)}/report`}>report</a>,{' '}
        <a href={`#/run/${encodeURIComponent(run)}`}>files</a>)
      </p>
    </details>
  )
}

const [WIDTH, HEIGHT] = [300, 80]

interface CurveProps {
  readonly timeline: CampaignOverview['timeline']
  readonly of: 'situations' | 'findings' | 'runs'
}

const Curve = ({ timeline, of }: CurveProps) => {
  const last = timeline.at(-1)
  if (last === undefined) return null
  const points = timeline.map(
    (point) => `${(WIDTH * point.s) / (last.s || 1)},${HEIGHT - 2 - ((HEIGHT - 4) * point[of]) / (last[of] || 1)}`,
  )
  const since = timeline.find((point) => point[of] === last[of])!
  return (
    <figure>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={`${of} over time`}>
        <polyline points={points.join(' ')} />
      </svg>
      <figcaption>
        {pluralize(last[of], of.slice(0, -1))}
        {of === 'runs' || last[of] === 0
          ? ` in ${formatDuration(1000 * last.s)}`
          : `; the last new one after ${formatDuration(1000 * since.s)}`}
      </figcaption>
    </figure>
  )
}
