/** The panels of the page, in their order. */
import { Table } from '../elements.tsx'
import type { Panel } from '../run-data.ts'
import { Timeline } from '../timeline/timeline.tsx'
import { Branches } from './branches.tsx'
import { Charts } from './charts.tsx'
import { ElementTimelines } from './element-fates.tsx'
import { Errors } from './errors.tsx'
import { Facts } from './facts.tsx'
import { Faults } from './faults.tsx'
import { Logs } from './logs.tsx'
import { Messages } from './messages.tsx'
import { Proofs } from './proofs.tsx'
import { Verdict } from './verdict.tsx'

const hasStarted: Panel['shows'] = ({ page }) => !page.neverStarted

const RULE_HEADS = ['result', 'rule', 'tested by', 'times', 'source']

export const panels: readonly Panel[] = [
  { id: 'verdict', Panel: Verdict },
  { id: 'proof', title: 'Proof', Panel: Proofs, shows: ({ page }) => page.proofs.length > 0 },
  {
    id: 'branches',
    title: 'When it became inevitable',
    Panel: Branches,
    shows: ({ page }) => page.branches !== undefined,
  },
  { id: 'timeline', title: 'Timeline', Panel: Timeline, shows: hasStarted },
  {
    id: 'messages',
    title: 'Messages',
    Panel: Messages,
    shows: ({ page }) => page.messages.length > 0,
  },
  { id: 'logs', title: 'Node logs', Panel: Logs, shows: ({ page }) => page.logs.length > 0 },
  {
    id: 'charts',
    title: 'Charts',
    Panel: Charts,
    shows: ({ page }) => !page.neverStarted && page.timeline.isTimed,
  },
  {
    id: 'fates',
    title: 'Elements',
    Panel: ElementTimelines,
    shows: ({ page }) => page.fates !== undefined,
  },
  {
    id: 'rules',
    title: 'Rules',
    Panel: ({ data }) => <Table heads={RULE_HEADS} rows={data.page.rules} />,
    shows: ({ page }) => page.rules.length > 0,
  },
  { id: 'errors', title: 'Errors', Panel: Errors, shows: hasStarted },
  { id: 'faults', title: 'Faults', Panel: Faults, shows: hasStarted },
  {
    id: 'operations',
    title: 'Operations by kind',
    Panel: ({ data }) => <Table {...data.page.kinds} />,
    shows: hasStarted,
  },
  { id: 'facts', title: 'Run settings', Panel: Facts },
]
