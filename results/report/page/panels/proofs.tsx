/** Shows each proof in full, and then the consistency levels. The longest valid order follows its own proof. */
import { Fragment } from 'preact'
import { FactList } from '../elements.tsx'
import { PartialOrder } from '../proof/partial-order.tsx'
import { DrawingWithLegend, ProofDetails, ProofView } from '../proof/proof-view.tsx'
import type { PanelProps } from '../run-data.ts'

export const Proofs = ({ data: { page }, view }: PanelProps) => {
  const { proofs, partial, placement } = page
  // The headline of a crash has the whole summary.
  const [first, ...others] = proofs.map((proof) =>
    page.headline.sentence.includes(proof.summary) ? { ...proof, summary: '' } : proof,
  )
  const order = partial === undefined ? null : <PartialOrder partial={partial} view={view} />
  const owner = Math.max(
    0,
    proofs.findIndex(({ operations }) => operations.some(({ index }) => index === partial?.stuck.index)),
  )
  return (
    <>
      {/* The first screen has the sentence of the first proof and its cycle or drawing, unless it has no operations to draw. */}
      {first!.operations.length === 0 ? (
        <ProofView proof={first!} view={view} />
      ) : (
        <article class="proof">
          <h3>{first!.title}</h3>
          {first!.graph === undefined ? null : (
            <p>
              <bdi>{first!.summary}</bdi>
            </p>
          )}
          {first!.graph === undefined ? null : <DrawingWithLegend proof={first!} view={view} />}
          <ProofDetails proof={first!.drawing ? { ...first!, graph: undefined } : first!} view={view} />
        </article>
      )}
      {owner === 0 ? order : null}
      {others.map((proof, at) => (
        <Fragment key={at}>
          <ProofView proof={proof} view={view} />
          {owner === at + 1 ? order : null}
        </Fragment>
      ))}
      {placement === undefined || placement.proofs.length === 0 ? null : (
        <article class="proof levels">
          <h3>Consistency levels</h3>
          <FactList
            class="claims"
            facts={[
              { name: 'Keeps', text: placement.strongest },
              { name: 'Breaks', text: placement.weakestBroken },
              { name: 'Not decided', text: placement.undecided },
            ].filter(({ text }) => text !== '')}
          />
          {placement.proofs.map((proof, at) => (
            <ProofView key={at} proof={proof} view={view} />
          ))}
        </article>
      )}
    </>
  )
}
