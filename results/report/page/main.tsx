/** The page's entry point. Renders the workspace, and keeps the URL fragment in sync with the view. */
import 'uplot/dist/uPlot.min.css'
import './style.css'
import { render } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import type { PageData } from '../render/page-data.ts'
import { mirrorInAddress } from './browser-history.ts'
import { useRunData } from './data/use-run-data.ts'
import { createLocator } from './selection.tsx'
import { View } from './view-state.ts'
import { Workspace } from './workspace/workspace.tsx'

const page = JSON.parse(document.getElementById('data')!.textContent) as PageData
document.title = `${page.headline.word} · ${page.title}`
const { axis, startNs, endNs, isTimed } = page.timeline
// A cluster that took long to start or to stop would leave little room for the operations.
const opening = 2 * (endNs - startNs) < axis.to - axis.from && endNs > startNs ? { from: startNs, to: endNs } : axis
// Without timestamps, events are one unit apart.
const view = new View(axis, location.hash, isTimed ? undefined : 1, opening)

const Page = () => {
  const data = useRunData(page, view)
  useLayoutEffect(() => view.locateWith(createLocator(page.timeline, data.operations)), [data.operations])
  return <Workspace data={data} view={view} />
}

mirrorInAddress(view)
render(<Page />, document.getElementById('page')!)
