/** Lists the hunts, each with a link to its page. */
import { LineList } from '../../../../results/report/page/elements.tsx'
import { pluralize } from '../../../../results/report/text.ts'
import type { HuntsResponse } from '../hunts.ts'
import { useRequest } from './api.ts'
import { OutcomeBadge, PageLinks, WhenLoaded } from './elements.tsx'

export const HuntsView = ({ query }: { readonly query: URLSearchParams }) => (
  <WhenLoaded response={useRequest<HuntsResponse>(`/api/hunts?${query}`, 5000)}>
    {({ hunts, problems, ...page }) => (
      <>
        <h1>Hunts</h1>
        {page.matched === 0 ? (
          <p>
            No hunt has run here. Start one: <code>npx schism hunt raft --option bug=RA3</code>
          </p>
        ) : (
          <p class="bar">
            <span id="counts">{pluralize(page.matched, 'hunt')}</span>
            <PageLinks path="/hunts" query={query} page={page} />
          </p>
        )}
        {problems.length === 0 ? null : <LineList class="missing" texts={problems} />}
        {hunts.map(({ id, system, updatedAt, outcome, headline }) => (
          <p key={id} class="hunt">
            <OutcomeBadge of={outcome === 'running' ? 'unfinished' : outcome} />{' '}
            <a href={`/pages/${id}.html`}>
              {system}: {headline}
            </a>{' '}
            <span class="quiet">{updatedAt.slice(0, 19).replace('T', ' ')} UTC</span>
          </p>
        ))}
      </>
    )}
  </WhenLoaded>
)
