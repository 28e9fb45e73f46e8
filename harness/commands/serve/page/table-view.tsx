/** The table of all runs. The server searches, filters and sorts it according to the URL's query. */
import { useState } from 'preact/hooks'
import { SearchField, Select, Table } from '../../../../results/report/page/elements.tsx'
import { pluralize } from '../../../../results/report/text.ts'
import type { TablePage } from '../query.ts'
import { useRequest } from './api.ts'
import { formatMilliseconds, formatNumber, formatStartTime, OutcomeBadge, PageLinks, WhenLoaded } from './elements.tsx'

/** How often to poll for new runs. */
const REFRESH_MS = 5000

/** The key of the ticked runs in the tab's storage, where they outlast a visit to another page. */
const CHOSEN = 'chosen'

interface QueryProps {
  readonly query: URLSearchParams
}

interface PageProps extends QueryProps {
  readonly page: TablePage
}

export const RunTable = ({ query }: QueryProps) => {
  const response = useRequest<TablePage>(`/api/runs?${query}`, REFRESH_MS)
  const [chosen, setChosen] = useState<readonly string[]>(() => JSON.parse(sessionStorage.getItem(CHOSEN) ?? '[]'))
  const toggle = (id: string): void => {
    const next = chosen.includes(id) ? chosen.filter((one) => one !== id) : [...chosen, id].slice(-2)
    sessionStorage.setItem(CHOSEN, JSON.stringify(next))
    setChosen(next)
  }
  return (
    <>
      <h1>Runs</h1>
      <WhenLoaded response={response}>
        {(page) => (
          <>
            <Filters query={query} page={page} />
            <p class="bar">
              <span id="counts">
                {page.total === 0 ? '' : `${formatNumber(page.matched)} of `}
                {pluralize(page.total, 'run')}
              </span>
              <PageLinks path="/" query={query} page={page} />
              {chosen.length === 2 ? (
                <a id="compare" href={`#/compare?a=${chosen[0]}&b=${chosen[1]}`}>
                  Compare the selected runs
                </a>
              ) : (
                <span class="quiet">Select two runs to compare them.</span>
              )}
            </p>
            {page.total === 0 ? (
              <p id="empty">
                No run is here yet. Start one, and it appears in this table:{' '}
                <code>npx schism test raft --backend sim</code>
              </p>
            ) : null}
            <Rows query={query} page={page} chosen={chosen} toggle={toggle} />
          </>
        )}
      </WhenLoaded>
    </>
  )
}

/** Sets one query parameter and returns to the first page. It reads the address, because a field may call it late. */
const change = (name: string, value: string): void => {
  const next = new URL(location.hash.slice(1) || '/', location.origin).searchParams
  next.delete('from')
  if (value === '') next.delete(name)
  else next.set(name, value)
  location.hash = next.size === 0 ? '/' : `/?${next}`
}

const Filters = ({ query, page: { choices } }: PageProps) => {
  const field = (name: string) => ({
    name,
    value: query.get(name) ?? '',
    onChange: (value: string) => change(name, value),
  })
  const selects = [
    { label: 'Verdict', values: choices.outcomes, ...field('outcome') },
    { label: 'System', values: choices.systems, ...field('system') },
    { label: 'Workload', values: choices.workloads, ...field('workload') },
    { label: 'Fault', values: choices.faults, ...field('fault') },
  ]
  return (
    <form class="filters" onSubmit={(event) => event.preventDefault()}>
      <SearchField label="Search" placeholder="words, or option=value" {...field('search')} />
      {selects.map((select) => (
        <Select
          key={select.name}
          {...select}
          all="all"
          values={select.values.map(([value, runs]) => [value, `${value} (${runs})`])}
        />
      ))}
      <SearchField label="Seed" {...field('seed')} />
      <label>
        Since
        <input
          type="date"
          name="since"
          value={query.get('since') ?? ''}
          onChange={({ currentTarget }) => change('since', currentTarget.value)}
        />
      </label>
    </form>
  )
}

/** The sortable columns. A leading `-` means that the first click sorts in descending order. */
const orders: Readonly<Record<string, string>> = {
  'Started (UTC)': '-startedAt',
  Verdict: '-outcome',
  System: 'system',
  Workload: 'workload',
  Faults: 'faults',
  Seed: 'seed',
  ok: '-ok',
  p99: '-p99',
}

interface RowsProps extends PageProps {
  readonly chosen: readonly string[]
  readonly toggle: (id: string) => void
}

const Rows = ({ query, page, chosen, toggle }: RowsProps) => (
  <Table
    id="runs"
    heads={['Compare', ...Object.keys(orders), 'Found']}
    head={(name) => <Head key={name} query={query} name={name} />}
    rows={page.runs.map((row) => [
      <input
        type="checkbox"
        aria-label={`compare ${row.id}`}
        checked={chosen.includes(row.id)}
        onChange={() => toggle(row.id)}
      />,
      <a href={`#/run/${row.id}`}>{formatStartTime(row) || row.id}</a>,
      <OutcomeBadge of={row.outcome} />,
      <>
        {row.system} <span class="quiet">{row.systemVersion}</span>
      </>,
      row.workload,
      row.faults.join(', '),
      String(row.seed),
      formatNumber(row.counts?.ok),
      formatMilliseconds(row.counts?.p99Ms),
      row.says && <bdi title={row.says}>{row.says}</bdi>,
    ])}
  />
)

/** Sorts by its column; a second click reverses the order. */
const Head = ({ query, name }: QueryProps & { readonly name: string }) => {
  const order = orders[name]
  if (order === undefined) return <th scope="col">{name}</th>
  const field = order.replace('-', '')
  const present = query.get('sort') ?? '-startedAt'
  const isSorted = present.replace('-', '') === field
  const isDown = present.startsWith('-')
  const next = isSorted ? (isDown ? field : `-${field}`) : order
  return (
    <th scope="col" aria-sort={isSorted ? (isDown ? 'descending' : 'ascending') : 'none'}>
      <button type="button" onClick={() => change('sort', next)}>
        {name}
        {isSorted ? <span aria-hidden="true">{isDown ? ' ▾' : ' ▴'}</span> : null}
      </button>
    </th>
  )
}
