/** Entry point of the `schism serve` page: picks the view from the URL fragment. */
import '../../../../results/report/page/style.css'
import './style.css'
import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { CompareView } from './compare-view.tsx'
import { HistoryView } from './history-view.tsx'
import { HuntsView } from './hunts-view.tsx'
import { RunView } from './run-view.tsx'
import { trackScrolling } from './scroll.ts'
import { RunTable } from './table-view.tsx'

/** Parses the URL fragment as a path and a query. */
const useRoute = (): URL => {
  const read = (): URL => new URL(location.hash.slice(1) || '/', location.origin)
  const [place, setPlace] = useState(read)
  useEffect(() => {
    const follow = (): void => setPlace(read())
    addEventListener('hashchange', follow)
    return () => removeEventListener('hashchange', follow)
  }, [])
  return place
}

const job = document.querySelector<HTMLMetaElement>('meta[name=job]')?.content

const App = () => {
  const { pathname, searchParams } = useRoute()
  const [, view, id = ''] = pathname.split('/')
  return (
    <>
      <nav>
        <a href="#/">schism: all runs</a> · <a href="#/hunts">hunts</a>
        {job === undefined ? null : (
          <>
            {' '}
            · <a href={job}>CI job</a>
          </>
        )}
      </nav>
      <main>
        {view === 'run' ? <RunView id={id} key={id} /> : null}
        {view === 'compare' ? <CompareView a={searchParams.get('a') ?? ''} b={searchParams.get('b') ?? ''} /> : null}
        {view === 'hunts' ? <HuntsView query={searchParams} /> : null}
        {view === 'history' ? <HistoryView id={id} /> : null}
        {view === '' ? <RunTable query={searchParams} /> : null}
      </main>
    </>
  )
}

trackScrolling()
render(<App />, document.body)
