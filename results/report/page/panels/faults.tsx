/** Every planned fault: what was done, and the evidence that it took effect and that it was healed. */
import './faults.css'
import type { FaultView } from '../../run-events.ts'
import { formatDuration } from '../../text.ts'
import { Table } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'
import { SelectButton } from '../selection.tsx'

export const Faults = ({ data: { page }, view }: PanelProps) => {
  const { faults, skipped } = page.timeline
  if (faults.length + skipped.length === 0)
    return (
      <p class="quiet">
        {page.plan === undefined ? 'This history does not record faults.' : 'This run had no faults.'}
      </p>
    )
  return (
    <Table
      heads={['fault', 'planned', 'nodes', 'from', 'to', 'took effect', 'healed']}
      rows={[
        ...faults.map((fault) => [
          <SelectButton class="operation" view={view} selection={{ fault: fault.name }}>
            <bdi>{fault.name}</bdi>
          </SelectButton>,
          fault.planned,
          fault.targets,
          `${(fault.fromNs / 1e9).toFixed(2)} s`,
          fault.healedNs === undefined ? '' : `${(fault.healedNs / 1e9).toFixed(2)} s`,
          <Evidence isShown={fault.shown} word={effectText(fault)} text={fault.evidence} />,
          // A fault that never took effect has nothing to heal.
          fault.shown || fault.healedNs !== undefined ? (
            <Evidence
              isShown={fault.healedNs !== undefined}
              word={fault.healedNs === undefined ? 'NO' : 'yes'}
              text={fault.healEvidence}
            />
          ) : (
            ''
          ),
        ]),
        ...skipped.map(({ name, reason }) => [
          name,
          '',
          '',
          '',
          '',
          <Evidence isShown={false} word="never began" text={reason} />,
          '',
        ]),
      ]}
    />
  )
}

const effectText = ({ shown, installMs }: FaultView): string => {
  if (!shown) return 'not shown'
  return installMs === undefined ? 'yes' : `yes, after ${formatDuration(installMs)}`
}

interface EvidenceProps {
  readonly isShown: boolean
  readonly word: string
  readonly text: string
}

/** Shows whether a fault took effect or was healed. Uses a symbol and a word, so that it does not depend on colour. */
const Evidence = ({ isShown, word, text }: EvidenceProps) => (
  <>
    <span>{`${isShown ? '✓' : '✕'} ${word}. `}</span>
    <bdi>{text}</bdi>
  </>
)
