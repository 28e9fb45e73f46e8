/** The page's entry point. Renders one section per non-empty panel and keeps the URL fragment in sync with the view. */
import 'uplot/dist/uPlot.min.css'
import './style.css'
import { render } from 'preact'
import type { PageData } from '../render/page-data.ts'
import { useRunData } from './data/use-run-data.ts'
import { panels } from './panels/index.tsx'
import { View } from './view-state.ts'

const page = JSON.parse(document.getElementById('data')!.textContent) as PageData
document.title = `${page.headline.word} · ${page.title}`
const { startNs, endNs, isTimed } = page.timeline
// Without timestamps, events are one unit apart.
const view = new View({ from: startNs, to: endNs }, location.hash, isTimed ? undefined : 1)

const Page = () => {
  const data = useRunData(page)
  return (
    <main>
      {panels.map(({ id, title, Panel, shows }) =>
        shows === undefined || shows(data) ? (
          <section id={id} key={id}>
            {title === undefined ? null : <h2>{title}</h2>}
            {page.cuts[id]?.map((text) => (
              <p class="quiet cut" key={text}>
                {text}
              </p>
            ))}
            <Panel data={data} view={view} />
          </section>
        ) : null,
      )}
    </main>
  )
}

render(<Page />, document.getElementById('page')!)

addEventListener('hashchange', () => view.follow(location.hash))
view.subscribeSettled(() => {
  const { address } = view
  if (address !== location.hash.slice(1)) history.replaceState(null, '', `#${address}`)
}, 250)
