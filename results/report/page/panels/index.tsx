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

const hasHistory: Panel['shows'] = ({ page }) => !page.neverStarted && !page.lacksHistory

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
  { id: 'timeline', title: 'Timeline', Panel: Timeline, shows: hasHistory },
  {
    id: 'messages',
    title: 'Messages',
    Panel: (props) =>
      props.data.page.messages.length > 0 ? (
        <Messages {...props} />
      ) : (
        <p class="quiet">{props.data.page.messagesAdvice}</p>
      ),
    shows: ({ page }) => page.messages.length > 0 || page.messagesAdvice !== undefined,
  },
  { id: 'logs', title: 'Node logs', Panel: Logs, shows: ({ page }) => page.logs.length > 0 },
  {
    id: 'charts',
    title: 'Charts',
    Panel: Charts,
    shows: ({ page }) => !page.neverStarted && !page.lacksHistory && page.timeline.isTimed,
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
  { id: 'errors', title: 'Errors', Panel: Errors, shows: hasHistory },
  { id: 'faults', title: 'Faults', Panel: Faults, shows: hasHistory },
  {
    id: 'operations',
    title: 'Operations by kind',
    Panel: ({ data }) => <Table {...data.page.kinds} />,
    shows: ({ page }) => !page.neverStarted,
  },
  { id: 'facts', title: 'Run settings', Panel: Facts },
]
