/** One run: its settings, its verdict or its progress, and its files. */

import { useState } from 'preact/hooks'
import { listErrorReasons } from '../../../../results/contracts/outcome.ts'
import { FactList, LineList } from '../../../../results/report/page/elements.tsx'
import { formatCount, pluralize } from '../../../../results/report/text.ts'
import { type RunDetails, request, useRequest } from './api.ts'
import { formatStartTime, OutcomeBadge, WhenLoaded } from './elements.tsx'
import { LiveView } from './live-view.tsx'

export const RunView = ({ id }: { readonly id: string }) => {
  // Incrementing this changes the URL, which fetches the run again.
  const [version, setVersion] = useState(0)
  const response = useRequest<RunDetails>(`/api/runs/${encodeURIComponent(id)}?${version}`)
  const reload = () => setVersion((last) => last + 1)
  return <WhenLoaded response={response}>{(details) => <Details details={details} reload={reload} />}</WhenLoaded>
}

interface DetailsProps {
  readonly details: RunDetails
  readonly reload: () => void
}

const Details = ({ details, reload }: DetailsProps) => {
  const { row, run, verdict, missing, files, changes } = details
  const folder = `/runs/${encodeURIComponent(row.id)}`
  const isUnfinished = row.outcome === 'unfinished'
  const isKilled = row.outcome === 'interrupted' && verdict === undefined
  // The heading already says why these two have no verdict.
  const unread = isUnfinished || isKilled ? [] : missing
  const problems = [...(verdict ? listErrorReasons(verdict) : []).map(({ message }) => message), ...unread]
  return (
    <>
      <h1>
        <OutcomeBadge of={row.outcome} /> {row.system} {row.workload}
      </h1>
      <p class="id">
        <code>{row.id}</code>
      </p>
      {row.says === '' || isUnfinished ? null : (
        <p id="says">
          <bdi>{row.says}</bdi>
        </p>
      )}
      {isUnfinished || isKilled ? <LiveView id={row.id} onEnd={reload} /> : null}
      <p class="bar">
        <a href={`${folder}/report`} target="_blank" rel="noreferrer">
          Open the report
        </a>
        <a href={`#/history/${row.id}`}>Runs with this configuration</a>
        <a href={`${folder}/zip`} download>
          Download as zip
        </a>
        {changes === 'allowed' && !isUnfinished ? <CheckButton id={row.id} onEnd={reload} /> : null}
      </p>
      <FactList class="facts" facts={factsOf(details)} />
      {verdict === undefined ? null : (
        <>
          <h2>Checkers</h2>
          <LineList
            texts={Object.entries(verdict.checkers).map(([name, { valid }]) => {
              const reason = verdict.reasons.find(({ checker }) => checker === name)?.message
              const result = valid === 'unknown' ? valid : valid ? 'valid' : 'violation'
              return `${name}: ${result}${reason === undefined ? '' : `, ${reason}`}`
            })}
          />
        </>
      )}
      {problems.length === 0 ? null : <LineList class="missing" texts={problems} />}
      {run === undefined ? null : (
        <>
          <h2>Repeat this run</h2>
          <pre id="command">{run.command}</pre>
        </>
      )}
      <h2>Files</h2>
      <ul id="files">
        {files.map(({ path, bytes }) => (
          <li key={path}>
            <a href={`${folder}/files/${path.split('/').map(encodeURIComponent).join('/')}`}>{path}</a>{' '}
            <span class="quiet">{formatCount(bytes)} bytes</span>
          </li>
        ))}
      </ul>
    </>
  )
}

const factsOf = ({ row, run }: RunDetails) => {
  const options = Object.entries(row.options).map(([name, value]) => `${name}=${value}`)
  const facts = {
    system: `${row.system} ${row.systemVersion}`.trim(),
    promised: run === undefined ? row.promised : `${row.promised}: ${run.claim.says}`,
    faults: row.faults.join(', ') || 'none',
    options: options.join(', ') || 'none',
    cluster: `${pluralize(row.nodes, 'node')}, ${row.cluster}`,
    clients: `${row.concurrency}, ${row.rate} operations per second, ${row.timeLimitS} s`,
    seed: String(row.seed),
    started: `${formatStartTime(row)} UTC`,
    schism: row.schism,
  }
  return Object.entries(facts).map(([name, text]) => ({ name, text }))
}

/** Runs the checkers again, and shows the new verdict or why there is none. */
const CheckButton = ({ id, onEnd }: { readonly id: string; readonly onEnd: () => void }) => {
  const [answer, setAnswer] = useState('')
  const [isBusy, setBusy] = useState(false)
  const check = async (): Promise<void> => {
    setBusy(true)
    setAnswer('Checking …')
    try {
      const { row } = await request<Pick<RunDetails, 'row'>>(`/api/runs/${encodeURIComponent(id)}/check`, {
        method: 'POST',
      })
      setAnswer(`Checked again: ${row.outcome}`)
      onEnd()
    } catch (error) {
      setAnswer(`Not checked: ${(error as Error).message}`)
    }
    setBusy(false)
  }
  return (
    <>
      <button type="button" id="check" onClick={() => void check()} disabled={isBusy}>
        Check again
      </button>
      <output id="checked">{answer}</output>
    </>
  )
}
