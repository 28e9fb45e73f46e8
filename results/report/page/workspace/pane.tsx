/** The frame of a pane over time: its title, its controls, and a button that gives it the room of the others. */
import type { ComponentChildren } from 'preact'
import type { PageData } from '../../render/page-data.ts'
import type { PanelProps } from '../run-data.ts'
import { useChoice, type View } from '../view-state.ts'

interface PaneProps extends PanelProps {
  readonly id: string
  readonly title: string
  readonly tools?: ComponentChildren
  readonly children: ComponentChildren
}

export const Pane = ({ data, view, id, title, tools, children }: PaneProps) => (
  <section id={id} class="pane" aria-label={title}>
    <div class="pane-head">
      <h2>{title}</h2>
      <div class="pane-tools">{tools}</div>
      <ExpandButton view={view} id={id} name={title} />
    </div>
    <CutNotes page={data.page} id={id} />
    {children}
  </section>
)

interface ExpandButtonProps {
  readonly view: View
  readonly id: string
  readonly name: string
}

export const ExpandButton = ({ view, id, name }: ExpandButtonProps) => {
  const [expanded, expand] = useChoice(view, 'expand')
  const isExpanded = expanded === id
  return (
    <button
      type="button"
      class="expand"
      title={isExpanded ? 'Show all panes' : `Expand ${name}`}
      aria-label={`Expand ${name}`}
      aria-pressed={isExpanded}
      onClick={() => expand(isExpanded ? '' : id)}
    >
      <svg viewBox="0 0 12 12" width={12} height={12} aria-hidden="true">
        <path d={isExpanded ? 'M7 1v4h4M7 5l4.5-4.5M5 11V7H1M5 7l-4.5 4.5' : 'M7 1h4v4M11 1L7 5M5 11H1V7M1 11l4-4'} />
      </svg>
    </button>
  )
}

/** Says which lists of a tab or pane are cut. */
export const CutNotes = ({ page, id }: { readonly page: PageData; readonly id: string }) => (
  <>
    {page.cuts[id]?.map((text) => (
      <p class="quiet cut" key={text}>
        {text}
      </p>
    ))}
  </>
)
