/** The table of all rules. Broken rules come first, and are marked. */
import './rules.css'
import type { VNode } from 'preact'
import { ruleLabels } from '../../rules.ts'
import { Table } from '../elements.tsx'
import type { PanelProps } from '../run-data.ts'

const HEADS: readonly string[] = ['result', 'rule', 'tested by', 'times', 'source']

const isBroken = ([result]: readonly string[]): boolean => result === ruleLabels.broken

export const Rules = ({ data: { page } }: PanelProps): VNode => {
  const rows = page.rules.toSorted((a, b) => Number(isBroken(b)) - Number(isBroken(a)))
  return (
    <Table id="rule-table" heads={HEADS} rows={rows} rowClass={(row) => (isBroken(rows[row]!) ? 'broken-rule' : '')} />
  )
}
