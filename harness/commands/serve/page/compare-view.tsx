/** Compares two runs side by side: anomalies, parameters and statistics. */
import type { RunDifference } from '../../../../results/archive/difference.ts'
import { buildDifferenceTables } from '../../../../results/report/difference-tables.ts'
import { LineList, Table } from '../../../../results/report/page/elements.tsx'
import { useRequest } from './api.ts'
import { OutcomeBadge, WhenLoaded } from './elements.tsx'

export const CompareView = ({ a, b }: { readonly a: string; readonly b: string }) => {
  const response = useRequest<RunDifference>(`/api/diff?${new URLSearchParams({ a, b })}`)
  return (
    <>
      <h1>Two runs compared</h1>
      <WhenLoaded response={response}>
        {(found) => (
          <>
            <ul class="sides">
              {found.runs.map(({ id, outcome, missing }, at) => (
                <li key={at}>
                  <strong>{'AB'[at]}</strong> <OutcomeBadge of={outcome} /> <a href={`#/run/${id}`}>{id}</a>
                  <LineList class="quiet" texts={missing} />
                </li>
              ))}
            </ul>
            {buildDifferenceTables(found).map(({ title, rows }) => (
              <section id={title} key={title}>
                <h2>{title}</h2>
                <Table heads={['', 'A', 'B']} rows={rows} />
              </section>
            ))}
          </>
        )}
      </WhenLoaded>
    </>
  )
}
