/**
 * The first screen. Above the workspace stand the verdict in one sentence and the command that repeats the run. The
 * first tab has what was promised and broken, the story of the cause, and the proof as a small drawing. If there is no
 * verdict, the reason and what to do come first.
 */
import './verdict.css'
import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { FactList, LineList, SCROLLABLE } from '../elements.tsx'
import { CycleGraph } from '../proof/graph.tsx'
import { DrawingWithLegend, ProofContext } from '../proof/proof-view.tsx'
import type { PanelProps } from '../run-data.ts'
import { LogRow } from './log-row.tsx'
import { StoryDiagram } from './story.tsx'

export const Headline = ({ page: { headline, title, command } }: { readonly page: Page }) => (
  <header>
    <div class="headline">
      <strong class="badge">{headline.word}</strong>
      <h1>
        <bdi>{headline.sentence}</bdi>
      </h1>
    </div>
    <div class="subline">
      {command === undefined ? null : <Command command={command} />}
      <bdi class="quiet">{title}</bdi>
    </div>
  </header>
)

export const Verdict = ({ data: { page }, view }: PanelProps) => {
  const { headline, standing, figures, excuses, notes } = page
  const [proof, ...others] = page.proofs
  const drawn = proof?.drawing === undefined ? undefined : proof
  const isSettled = page.outcome === 'valid' || page.outcome === 'violation'
  const reasons = <Reasons {...page} />
  const isInHeadline = proof !== undefined && page.found.length === 1 && headline.sentence.includes(proof.summary)
  // A cycle of transactions is its own cause. Any other proof only shows the harm.
  const isStoryFirst = page.story !== undefined && drawn?.graph === undefined
  const isFoundShown = (drawn === undefined || isStoryFirst) && page.found.length > 0 && !isInHeadline
  const story = page.story === undefined ? null : <StoryDiagram story={page.story} view={view} />
  const rule = [
    { name: 'Promised', text: page.promised },
    { name: 'Broken rule', text: listIfAny(page.brokenRules) },
  ]
  const claims = [
    { name: 'Not tested', text: listIfAny(page.untestedRules) },
    { name: 'Keeps', text: standing.kept },
    { name: 'Breaks', text: standing.broken },
    { name: 'Open', text: standing.open },
    {
      name: isSettled ? 'Found' : 'Until then',
      text: isFoundShown ? <LineList texts={page.found.slice(0, drawn === undefined ? undefined : 1)} /> : undefined,
    },
  ]
  return (
    <>
      {isSettled ? null : reasons}
      <Claims facts={rule} />
      {isStoryFirst ? story : null}
      {drawn?.graph === undefined ? <Claims facts={claims} /> : null}
      {drawn === undefined ? null : (
        <figure class="evidence">
          {drawn.graph === undefined ? (
            <DrawingWithLegend proof={drawn} view={view} />
          ) : (
            <CycleGraph graph={drawn.graph} view={view} />
          )}
          <figcaption>
            {/* The graph of a cycle already has the reason for each edge. */}
            {drawn.graph === undefined && !isStoryFirst ? (
              <p>
                <strong>{`${drawn.title}:`}</strong> <bdi>{drawn.summary}</bdi>
              </p>
            ) : null}
            <ProofContext {...drawn.context} />
            {others.length === 0 ? null : (
              <p>
                <button type="button" onClick={() => view.choose('tab', 'proof')}>
                  {others.length === 1 ? 'Show one more anomaly' : `Show ${others.length} more anomalies`}
                </button>
              </p>
            )}
          </figcaption>
        </figure>
      )}
      {/* A crash has no operations to draw, but its faults still belong on the first screen. */}
      {proof === undefined || drawn !== undefined ? null : <ProofContext {...proof.context} />}
      {isStoryFirst ? null : story}
      {drawn?.graph === undefined ? null : <Claims facts={claims} />}
      <FactList class="figures" facts={figures} />
      {isSettled ? reasons : null}
      {excuses.length === 0 ? null : (
        <FactList class="claims" facts={[{ name: 'Excused', text: <LineList texts={excuses} /> }]} />
      )}
      {notes.length === 0 ? null : (
        <FactList class="claims" facts={[{ name: 'Notes', text: <LineList texts={notes} /> }]} />
      )}
    </>
  )
}

const Claims = ({
  facts,
}: {
  readonly facts: readonly { readonly name: string; readonly text: ComponentChildren }[]
}) => {
  const given = facts.filter(({ text }) => text !== undefined)
  return given.length === 0 ? null : <FactList class="claims" facts={given} />
}

const listIfAny = (texts: readonly string[]) => (texts.length === 0 ? undefined : <LineList texts={texts} />)

type Page = PanelProps['data']['page']

/** Whether elements were lost, in which case the chart of element fates comes first. */
export const showsLoss = ({ outcome, fates }: Page): boolean =>
  outcome === 'violation' && fates !== undefined && fates.totals.lost + fates.totals.divergent > 0

/** Shows harness problems, the reasons why checkers could not decide, and advice. */
const Reasons = ({ outcome, reasons, lastLines, advice, problems }: Page) => {
  const block = (title: string, isShown: boolean, content: ComponentChildren, name = 'reasons') =>
    isShown ? (
      <div class={name}>
        <h2>{title}</h2>
        {content}
      </div>
    ) : null
  const rows = lastLines.map((one) => <LogRow key={`${one.node} ${one.number}`} {...one} />)
  const title = outcome === 'unknown' ? 'Why there is no verdict' : 'Undecided'
  return (
    <>
      {block('Harness problems', problems.length > 0, <LineList texts={problems} />)}
      {block('Last lines of the nodes', rows.length > 0, <div class="log">{rows}</div>)}
      {block(title, reasons.length > 0, <LineList texts={reasons} />)}
      {block('What to do', advice.length > 0, <LineList texts={advice} />, 'reasons advice')}
    </>
  )
}

/**
 * The command that repeats the run. The button copies it, or selects it if the browser denies access to the
 * clipboard.
 */
const Command = ({ command }: { readonly command: string }) => {
  const code = useRef<HTMLElement>(null)
  const [label, setLabel] = useState('Copy')
  const select = () => {
    getSelection()?.selectAllChildren(code.current!)
    setLabel('Selected')
  }
  const copy = () => {
    // Browsers provide no clipboard in an insecure context.
    const clipboard: Clipboard | undefined = navigator.clipboard
    if (clipboard === undefined) select()
    else clipboard.writeText(command).then(() => setLabel('Copied'), select)
  }
  return (
    <div class="command">
      <span class="quiet">Repeat</span>
      <code ref={code} {...SCROLLABLE}>
        {/* A line must not break after the dashes of an option. */}
        {command.split(/(?<!\S)(--[\w-]+)/).map((part, nth) => (nth % 2 ? <span key={nth}>{part}</span> : part))}
      </code>
      <button type="button" aria-live="polite" onClick={copy}>
        {label}
      </button>
    </div>
  )
}
