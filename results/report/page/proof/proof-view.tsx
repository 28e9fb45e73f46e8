/** One proof: the checker's summary, the drawing, the graph of its cycle, its sessions, and its operations. */
import './proof-view.css'
import type { PageProof } from '../../page-proofs.ts'
import { LineList } from '../elements.tsx'
import type { View } from '../view-state.ts'
import { DrawingLegend, ProofDrawing } from './drawing.tsx'
import { CycleGraph } from './graph.tsx'
import { OperationsTable } from './operations-table.tsx'

interface ProofProps {
  readonly proof: PageProof
  readonly view: View
}

export const ProofView = ({ proof, view }: ProofProps) => (
  <article class="proof">
    <h3>
      <bdi>{proof.title}</bdi> <span class="quiet">found by {proof.checker}</span>
    </h3>
    {proof.summary === '' ? null : (
      <p>
        <bdi>{proof.summary}</bdi>
      </p>
    )}
    <DrawingWithLegend proof={proof} view={view} />
    <ProofDetails proof={proof} view={view} />
    {proof.statements.map((group) => (
      <ProofContext key={group.heading} {...group} />
    ))}
    <ProofContext {...proof.context} />
  </article>
)

export const DrawingWithLegend = ({ proof: { drawing }, view }: ProofProps) =>
  drawing === undefined ? null : (
    <>
      <div class="scroll">
        <ProofDrawing drawing={drawing} view={view} />
      </div>
      <DrawingLegend drawing={drawing} />
    </>
  )

/** Lists lines below a heading, such as the faults and leader changes between a proof's first and last operation. */
export const ProofContext = ({ heading, texts }: PageProof['statements'][number]) =>
  heading === '' && texts.length === 0 ? null : (
    <div class="meanwhile">
      {heading === '' ? null : (
        <h4>
          <bdi>{heading}</bdi>
        </h4>
      )}
      <LineList texts={texts} />
    </div>
  )

export const ProofDetails = ({ proof, view }: ProofProps) => (
  <>
    {proof.graph === undefined ? null : <CycleGraph graph={proof.graph} view={view} />}
    {proof.order.length === 0 ? null : (
      <>
        <h4>Why in this order</h4>
        <ol class="reasons-list">
          {proof.order.map((why, at) => (
            <li key={at}>
              <bdi>{why}</bdi>
            </li>
          ))}
        </ol>
      </>
    )}
    {proof.reasoning.length === 0 ? null : (
      <>
        <h4>The proof, step by step</h4>
        <ul class="reasoning">
          {proof.reasoning.map(({ text, indent }, at) => (
            <li key={at} style={{ marginInlineStart: `${indent}ch` }}>
              <bdi>{text}</bdi>
            </li>
          ))}
        </ul>
      </>
    )}
    {proof.sessions.map(({ process, operations, inProof, omitted }) => (
      <div class="session" key={process}>
        <h4>{`Session of process ${process}`}</h4>
        <OperationsTable
          operations={operations}
          view={view}
          digits={3}
          marked={inProof}
          extra={{
            name: 'proof',
            texts: operations.map(({ index }) => (inProof.includes(index) ? '◀ part of the proof' : '')),
          }}
        />
        {omitted === 0 ? null : <p class="quiet">{`${omitted} operations in between are left out.`}</p>}
      </div>
    ))}
    {proof.operations.length === 0 ? null : (
      <>
        <h4>Operations</h4>
        <OperationsTable
          operations={proof.operations}
          digits={proof.digits}
          view={view}
          extra={{ name: 'look inside', texts: proof.stopCommands }}
        />
      </>
    )}
    {proof.more === '' ? null : <p class="quiet">{proof.more}</p>}
    <Elements elements={proof.elements} />
  </>
)

const Elements = ({ elements }: Pick<PageProof, 'elements'>) =>
  elements.length < 2 ? null : (
    <details>
      <summary>
        {`${elements.length === 1000 ? 'The first 1,000' : `All ${elements.length}`} affected elements`}
      </summary>
      <p class="elements">
        <bdi>{elements.join(', ')}</bdi>
      </p>
    </details>
  )
