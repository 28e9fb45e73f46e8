/** The tabs and the panes of the workspace, in their order. */
import { Table } from '../elements.tsx'
import type { Panel, RunData, Tab } from '../run-data.ts'
import { Timeline } from '../timeline/timeline.tsx'
import { VisibleTable } from '../timeline/visible-table.tsx'
import { Branches } from './branches.tsx'
import { Charts } from './charts.tsx'
import { ElementTimelines } from './element-fates.tsx'
import { Errors } from './errors.tsx'
import { Facts } from './facts.tsx'
import { Faults } from './faults.tsx'
import { Logs } from './logs.tsx'
import { Messages } from './messages.tsx'
import { Proofs } from './proofs.tsx'
import { Rules } from './rules.tsx'
import { Verdict } from './verdict.tsx'

const hasHistory = ({ page }: RunData): boolean => !page.neverStarted && !page.lacksHistory

export const tabs: readonly Tab[] = [
  { id: 'verdict', title: 'Summary', Panel: Verdict },
  { id: 'proof', title: 'Proof', Panel: Proofs, shows: ({ page }) => page.proofs.length > 0 },
  { id: 'branches', title: 'Branches', Panel: Branches, shows: ({ page }) => page.branches !== undefined },
  { id: 'faults', title: 'Faults', Panel: Faults, shows: hasHistory },
  { id: 'errors', title: 'Errors', Panel: Errors, shows: hasHistory },
  { id: 'fates', title: 'Elements', Panel: ElementTimelines, shows: ({ page }) => page.fates !== undefined },
  {
    id: 'operations',
    title: 'Operations',
    Panel: ({ data, view }) => (
      <>
        <Table {...data.page.kinds} />
        {hasHistory(data) ? <VisibleTable data={data} view={view} /> : null}
      </>
    ),
    shows: ({ page }) => !page.neverStarted,
  },
  { id: 'rules', title: 'Rules', Panel: Rules, shows: ({ page }) => page.rules.length > 0 },
  { id: 'facts', title: 'Settings', Panel: Facts },
]

/** Each of these renders its own `Pane`, with its controls. */
export const panes: readonly Panel[] = [
  { id: 'timeline', Panel: Timeline, shows: hasHistory },
  { id: 'charts', Panel: Charts, shows: (data) => hasHistory(data) && data.page.timeline.isTimed },
  { id: 'logs', Panel: Logs, shows: ({ page }) => page.logs.length > 0 },
  {
    id: 'messages',
    Panel: (props) =>
      props.data.page.messages.length > 0 ? (
        <Messages {...props} />
      ) : (
        <section id="messages" class="pane" aria-label="Messages">
          <p class="quiet">
            <strong>No messages.</strong> {props.data.page.messagesAdvice}
          </p>
        </section>
      ),
    shows: ({ page }) => page.messages.length > 0 || page.messagesAdvice !== undefined,
  },
]
