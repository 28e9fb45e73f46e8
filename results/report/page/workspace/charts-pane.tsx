/** The frame of the charts. It has room for one at a time: its list and the wheel go to the others. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Select } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'
import { useChoice } from '../view-state.ts'
import { Pane } from './pane.tsx'

interface ChartsPaneProps extends PanelProps {
  readonly tools: ComponentChildren
  readonly children: ComponentChildren
}

export const ChartsPane = ({ tools, children, ...props }: ChartsPaneProps) => {
  const { data, view } = props
  const box = useRef<HTMLDivElement>(null)
  const [titles, setTitles] = useState<readonly (readonly [id: string, title: string])[]>([])
  const [chosen, choose] = useChoice(view, 'chart')
  const figures = () => [...box.current!.querySelectorAll('figure')]
  const idOf = (figure: HTMLElement) => figure.querySelector('.chart')!.id
  useLayoutEffect(
    () => setTitles(figures().map((figure) => [idOf(figure), figure.querySelector('h3')!.textContent])),
    [data.operations],
  )
  useLayoutEffect(() => {
    const showChosen = () => {
      box.current!.scrollTop = figures().find((figure) => idOf(figure) === chosen)?.offsetTop ?? 0
    }
    showChosen()
    // After a change of the size, the old position would mean another chart.
    const observer = new ResizeObserver(showChosen)
    observer.observe(box.current!)
    return () => observer.disconnect()
  }, [chosen, titles])
  const onScrollEnd = () => {
    const { scrollTop, clientHeight } = box.current!
    const all = figures()
    // An expanded pane shows several charts, and scrolls freely.
    if (all.length === 0 || all[0]!.offsetHeight < clientHeight - 2) return
    const at = Math.min(all.length - 1, Math.round(scrollTop / clientHeight))
    view.choose('chart', at === 0 ? '' : idOf(all[at]!), false)
  }
  const value = (titles.find(([id]) => id === chosen) ?? titles[0])?.[0] ?? ''
  const list = <Select label="Chart" name="chart" values={titles} value={value} onChange={choose} />
  return (
    <Pane {...props} id="charts" title="Charts" tools={[list, tools]}>
      <div class="charts" ref={box} onScrollEnd={onScrollEnd}>
        {children}
      </div>
    </Pane>
  )
}
