/** The details panel for the selected operation, fault or moment. */
import type { ComponentChildren } from 'preact'
import { NONE } from '../../operations/operations.ts'
import type { TimelineData } from '../../render/page-data.ts'
import type { FaultView } from '../../run-events.ts'
import { formatCount, formatDuration, formatSeconds, pluralize, printableLine } from '../../text.ts'
import { FactList, OutcomeIcon, SCROLLABLE } from '../elements.tsx'
import { OperationButton } from '../proof/operation-button.tsx'
import type { PanelProps } from '../run-data.ts'
import { findFault, findPlace, SelectButton } from '../selection.tsx'
import { useView, type View, type Window } from '../view-state.ts'
import { describeOperation, describeWithEvidence } from './describe.ts'
import type { Scene } from './scene.ts'

/** The maximum length of a displayed value. It exceeds the encoder's limit, because escaping makes values longer. */
const VALUE_MAX = 5000
/** A longer value gets a line of its own. */
const SHORT = 30
const FAULTS_MAX = 20

export const Details = ({ data, view }: PanelProps) => {
  const { scene, page, loading } = data
  const selection = useView(view, (state) => state.selection)
  const place = findPlace(scene?.operations, selection)
  const fault = findFault(page.timeline, selection)
  const describe = () => {
    const { op, at } = selection
    if (place !== NONE) return <OperationDetails scene={scene!} place={place} view={view} />
    if (fault !== undefined) return <FaultDetails fault={fault} view={view} />
    if (at !== undefined) return <MomentDetails data={data} at={at} view={view} />
    const name = op === undefined ? `fault ${printableLine(selection.fault ?? '', 60)}` : `operation #${op}`
    const isReading = op !== undefined && loading.state === 'reading'
    return <Frame view={view} title={isReading ? `Reading ${name} …` : `There is no ${name} in this report.`} />
  }
  return (
    <>
      {Object.keys(selection).length === 0 ? null : describe()}
      <p class="unseen" aria-live="polite">
        {(place === NONE ? (fault ? describeWithEvidence(fault) : []) : describeOperation(scene!, place)).join('. ')}
      </p>
    </>
  )
}

interface FrameProps {
  readonly view: View
  readonly title: ComponentChildren
  readonly children?: ComponentChildren
}

const Frame = ({ view, title, children }: FrameProps) => (
  <section id="details" aria-label="Details of the selection">
    <div class="pane-head">
      <h2>{title}</h2>
      <button type="button" aria-label="Deselect" title="Deselect" onClick={() => view.select({})}>
        ✕
      </button>
    </div>
    <div class="facts-of-selection" {...SCROLLABLE}>
      {children}
    </div>
  </section>
)

interface OperationDetailsProps {
  readonly scene: Scene
  readonly place: number
  readonly view: View
}

const OperationDetails = ({ scene, place, view }: OperationDetailsProps) => {
  const { timeline } = scene
  const facts = scene.operations.facts(place)
  const { index, from, to, outcome, process } = facts
  const proves = new Set(timeline.violations.filter(({ ops }) => ops.includes(index)).map(({ type }) => type))
  const values = valueFacts(scene, place, timeline.states)
  const title = (
    <>
      <OutcomeIcon outcome={outcome} />
      <bdi>{`#${index} ${printableLine(facts.f, 60)}`}</bdi>
      {proves.size === 0 ? null : <strong class="proves">{` proves ${[...proves].join(', ')}`}</strong>}
    </>
  )
  return (
    <Frame view={view} title={title}>
      <FactList
        class="details"
        facts={[
          { name: 'outcome', text: to === undefined ? `${outcome}: it never completed` : outcome },
          { name: 'process', text: String(process) },
          { name: 'node', text: printableLine(facts.node, 60) },
          ...values.filter(({ isLong }) => !isLong),
          ...timeFacts(scene, place),
          ...values.filter(({ isLong }) => isLong),
        ].filter(({ text }) => text !== '')}
      />
      <ActiveFaults timeline={timeline} span={{ from, to: to ?? timeline.endNs }} view={view} />
    </Frame>
  )
}

interface ActiveFaultsProps {
  readonly timeline: TimelineData
  readonly span: Window
  readonly view: View
}

const ActiveFaults = ({ timeline, span, view }: ActiveFaultsProps) => {
  const active = timeline.faults.filter(({ fromNs, toNs }) => fromNs <= span.to && toNs >= span.from)
  return active.length === 0 ? null : (
    <div class="meanwhile">
      <h3>Faults at that time</h3>
      <ul>
        {active.slice(0, FAULTS_MAX).map((fault) => (
          <li key={fault.name}>
            <SelectButton class="operation" view={view} selection={{ fault: fault.name }}>
              <bdi>{fault.name}</bdi>
            </SelectButton>{' '}
            <bdi>{describeWithEvidence(fault).join('; ')}</bdi>
          </li>
        ))}
        {active.length > FAULTS_MAX ? <li>{`and ${pluralize(active.length - FAULTS_MAX, 'more fault')}`}</li> : null}
      </ul>
    </div>
  )
}

/** Says who led at a moment, and which operations and faults were under way. */
const MomentDetails = ({ data: { page, scene }, at, view }: PanelProps & { readonly at: number }) => {
  const { timeline } = page
  const leaders = timeline.leaders.findLast(({ timeNs }) => timeNs <= at)?.leaders
  const open = scene?.rows.flatMap(({ lane }) => [...scene.index.places.subarray(...scene.index.within(lane, at, at))])
  const buttons = open?.map((place) => {
    const { index, f } = scene!.operations.facts(place)
    return <OperationButton key={index} view={view} index={index} text={`#${index} ${printableLine(f, 30)}`} />
  })
  const facts = [
    { name: 'phase', text: timeline.phases.findLast(({ timeNs }) => timeNs <= at)?.phase },
    { name: 'leader', text: leaders && (leaders.join(', ') || 'none') },
    {
      name: scene?.matches === undefined ? 'open operations' : 'open operations that match the filter',
      text: buttons?.length === 0 ? 'none' : buttons && <span class="long">{buttons}</span>,
    },
  ]
  return (
    <Frame view={view} title={`At ${formatSeconds(at, 6)} s`}>
      <FactList class="details" facts={facts.filter(({ text }) => text !== undefined)} />
      <ActiveFaults timeline={timeline} span={{ from: at, to: at }} view={view} />
    </Frame>
  )
}

const timeFacts = ({ operations, timeline: { isTimed } }: Scene, place: number) => {
  const { index, from, to, completion } = operations.facts(place)
  const invoked = {
    name: 'invoked',
    text: isTimed ? `${formatSeconds(from, 9)} s` : `event ${formatCount(index)}`,
  }
  if (to === undefined) return [invoked, { name: 'completed', text: 'never' }]
  const event = `event ${formatCount(completion!)}`
  if (!isTimed) return [invoked, { name: 'completed', text: event }]
  return [
    invoked,
    { name: 'completed', text: `${formatSeconds(to, 9)} s, ${event}` },
    { name: 'took', text: formatDuration((to - from) / 1e6) },
  ]
}

const valueFacts = ({ operations }: Scene, place: number, states: TimelineData['states']) => {
  const { index, key, input, output, error } = operations.facts(place)
  const state = states.find(({ op }) => op === index)
  const texts = {
    key,
    input,
    output,
    error,
    'state before': state?.before ?? '',
    'state after': state?.after ?? '',
  }
  return Object.entries(texts)
    .filter(([, text]) => text !== '')
    .map(([name, text]) => ({
      name,
      isLong: text.length > SHORT,
      text: <bdi class={text.length > SHORT ? 'value long' : 'value'}>{printableLine(text, VALUE_MAX)}</bdi>,
    }))
}

const FaultDetails = ({ fault, view }: { readonly fault: FaultView; readonly view: View }) => {
  const { installMs, healedNs } = fault
  const texts = {
    nodes: fault.targets,
    planned: fault.planned,
    requested: `${formatSeconds(fault.fromNs, 6)} s`,
    installed: installMs === undefined ? 'no' : `within ${formatDuration(installMs)}`,
    evidence: fault.evidence,
    healed: healedNs === undefined ? 'no' : `${formatSeconds(healedNs, 6)} s`,
    'evidence of healing': fault.healEvidence,
  }
  return (
    <Frame view={view} title={<bdi>{fault.name}</bdi>}>
      <FactList
        class="details"
        facts={Object.entries(texts).flatMap(([name, text]) => (text === '' ? [] : [{ name, text }]))}
      />
    </Frame>
  )
}
