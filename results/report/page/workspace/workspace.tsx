/**
 * The layout of a report. The headline and the command are at the top. The left side has the tabs, in which the reader
 * selects something, and the details of that. The right side has the panes over time, which all show the selection.
 * In a narrow window, the parts stand below each other.
 */
import './workspace.css'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { panes, tabs } from '../panels/index.tsx'
import { Headline } from '../panels/verdict.tsx'
import type { Panel, PanelProps } from '../run-data.ts'
import { Details } from '../timeline/details.tsx'
import { useView } from '../view-state.ts'
import { TABS, Tabs } from './tabs.tsx'

export const Workspace = (props: PanelProps) => {
  const { data, view } = props
  const isShown = ({ shows }: Panel) => shows?.(data) ?? true
  const shown = panes.filter(isShown)
  const wanted = useView(view, ({ choices }) => choices.expand)
  const expanded = wanted === TABS ? TABS : shown.find(({ id }) => id === wanted)?.id
  const overTime = expanded === undefined ? shown : shown.filter(({ id }) => id === expanded)
  return (
    <div class={`workspace ${data.page.headline.tone}`}>
      <Headline page={data.page} />
      <main>
        <div class="reader">
          <Tabs {...props} tabs={tabs.filter(isShown)} canExpand={shown.length > 0} />
          <Details {...props} />
        </div>
        <div class="over-time" hidden={overTime.length === 0}>
          {overTime.map(({ id, Panel }) => (
            <Panel key={id} {...props} />
          ))}
        </div>
      </main>
      <ScrollToDetails {...props} />
    </div>
  )
}

/** In a narrow window, the panes are below the tabs. So a link, or a click in a tab, scrolls the page to them. */
const ScrollToDetails = ({ view }: PanelProps) => {
  const selection = useView(view, (state) => state.selection)
  const isClicked = useRef(true)
  useLayoutEffect(() => {
    const note = ({ target }: Event) => {
      isClicked.current = target instanceof Element && target.closest('[role=tabpanel]') !== null
    }
    addEventListener('click', note, true)
    return () => removeEventListener('click', note, true)
  }, [])
  // This effect runs after the paint, when the details have been rendered.
  useEffect(() => {
    const details = document.getElementById('details')
    if (isClicked.current && details !== null) scrollBy(0, details.getBoundingClientRect().top)
    isClicked.current = false
  }, [selection])
  return null
}
