/** The tabs of the workspace. A tab is rendered when it is first opened, because a list of faults can be very long. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { SCROLLABLE } from '../elements.tsx'
import type { PanelProps, Tab } from '../run-data.ts'
import { useView } from '../view-state.ts'
import { CutNotes, ExpandButton } from './pane.tsx'

/** The value of the choice `expand` for the tabs. */
export const TABS = 'tabs'

interface TabsProps extends PanelProps {
  readonly tabs: readonly Tab[]
  readonly canExpand: boolean
}

export const Tabs = ({ tabs, canExpand, ...props }: TabsProps) => {
  const { data, view } = props
  const wanted = useView(view, ({ choices }) => choices.tab)
  const open = tabs.find(({ id }) => id === wanted) ?? tabs[0]!
  const opened = useRef(new Set<Tab>()).current.add(open)
  const choose = (tab: Tab) => view.choose('tab', tab === tabs[0] ? '' : tab.id)
  const onKeyDown = (event: KeyboardEvent) => {
    const at = tabs.indexOf(open)
    const next = { ArrowLeft: at - 1, ArrowRight: (at + 1) % tabs.length, Home: 0, End: -1 }[event.key]
    if (next === undefined || event.altKey || event.metaKey) return
    event.preventDefault()
    choose(tabs.at(next)!)
    document.getElementById(`tab-${tabs.at(next)!.id}`)!.focus()
  }
  return (
    <div class="tabs">
      <div class="pane-head">
        <div role="tablist" aria-label="Parts of the report" onKeyDown={onKeyDown}>
          {tabs.map((tab) => (
            <button
              key={tab.id}
              id={`tab-${tab.id}`}
              type="button"
              role="tab"
              aria-selected={tab === open}
              aria-controls={opened.has(tab) ? tab.id : undefined}
              tabIndex={tab === open ? 0 : -1}
              onClick={() => choose(tab)}
            >
              {tab.title}
            </button>
          ))}
        </div>
        {canExpand ? <ExpandButton view={view} id={TABS} name="the tabs" /> : null}
      </div>
      {[...opened].map(({ id, Panel }) => (
        <div key={id} id={id} role="tabpanel" aria-labelledby={`tab-${id}`} {...SCROLLABLE} hidden={id !== open.id}>
          <CutNotes page={data.page} id={id} />
          <Panel {...props} />
        </div>
      ))}
      <ScrollToSelected {...props} id={open.id} />
    </div>
  )
}

/** Keeps the selected row of the open tab in view. The details take room from the tab, so it follows that too. */
const ScrollToSelected = ({ view, id }: PanelProps & { readonly id: string }) => {
  const selection = useView(view, (state) => state.selection)
  useLayoutEffect(() => {
    const panel = document.getElementById(id)!
    // An observer first reports after the rows have been rendered and laid out.
    const size = new ResizeObserver(() => {
      // An operation can be in a tab several times. The one that was clicked counts, or else the nearest.
      const selected = `[aria-current=true]${panel.querySelector('[aria-current=true]:focus') ? ':focus' : ''}`
      const rows = [...panel.querySelectorAll(selected)].map((row) => row.getBoundingClientRect())
      const { top, bottom } = panel.getBoundingClientRect()
      // A story's wrong row covers the bottom of the tab until it is scrolled into view.
      const covered = panel.querySelector('.wrong[aria-current=false]')?.clientHeight ?? 0
      const distances = rows.map((row) => Math.min(0, row.top - top) || Math.max(0, row.bottom - bottom + covered))
      panel.scrollTop += distances.sort((a, b) => Math.abs(a) - Math.abs(b))[0] ?? 0
    })
    size.observe(panel)
    return () => size.disconnect()
  }, [id, selection])
  return null
}
