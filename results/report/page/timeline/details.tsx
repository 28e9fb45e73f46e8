/** The details panel for the selected operation or fault. */
import type { TimelineData } from '../../render/page-data.ts'
import type { FaultView } from '../../run-events.ts'
import { formatCount, formatDuration, formatSeconds, pluralize, printableLine } from '../../text.ts'
import { FactList, OutcomeIcon } from '../elements.tsx'
import { describeWithEvidence } from './describe.ts'
import type { Scene } from './scene.ts'

/** The maximum length of a displayed value. It exceeds the encoder's limit, because escaping makes values longer. */
const VALUE_MAX = 5000
/** A longer value gets a line of its own. */
const SHORT = 30
const FAULTS_MAX = 20

interface OperationDetailsProps {
  readonly scene: Scene
  readonly place: number
  readonly onFault: (fault: FaultView) => void
}

export const OperationDetails = ({ scene, place, onFault }: OperationDetailsProps) => {
  const { timeline } = scene
  const facts = scene.operations.facts(place)
  const { index, from, to, outcome, process } = facts
  const active = timeline.faults.filter(({ fromNs, toNs }) => fromNs <= (to ?? timeline.endNs) && toNs >= from)
  const proves = timeline.violations.filter(({ ops }) => ops.includes(index))
  return (
    <section class="selected" aria-label={`Operation ${index}`}>
      <h3>
        <OutcomeIcon outcome={outcome} />
        <bdi>{`#${index} ${printableLine(facts.f, 60)}`}</bdi>
        {proves.map(({ type }) => (
          <strong class="proves" key={type}>{`proves ${type}`}</strong>
        ))}
        <a href={`#op=${index}`}>link to this operation</a>
      </h3>
      <FactList
        class="details"
        facts={[
          { name: 'outcome', text: to === undefined ? `${outcome}: it never completed` : outcome },
          { name: 'process', text: String(process) },
          { name: 'node', text: printableLine(facts.node, 60) },
          ...timeFacts(scene, place),
          ...valueFacts(scene, place, timeline.states),
        ].filter(({ text }) => text !== '')}
      />
      {active.length === 0 ? null : (
        <div class="meanwhile">
          <h4>Faults at that time</h4>
          <ul>
            {active.slice(0, FAULTS_MAX).map((fault) => (
              <li key={fault.name}>
                <button type="button" onClick={() => onFault(fault)}>
                  <bdi>{fault.name}</bdi>
                </button>{' '}
                <bdi>{describeWithEvidence(fault).join('; ')}</bdi>
              </li>
            ))}
            {active.length > FAULTS_MAX ? (
              <li>{`and ${pluralize(active.length - FAULTS_MAX, 'more fault')}`}</li>
            ) : null}
          </ul>
        </div>
      )}
    </section>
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
      text: <bdi class={text.length > SHORT ? 'value long' : 'value'}>{printableLine(text, VALUE_MAX)}</bdi>,
    }))
}

export const FaultDetails = ({ fault }: { readonly fault: FaultView }) => {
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
    <section class="selected" aria-label={fault.name}>
      <h3>
        <bdi>{fault.name}</bdi>
      </h3>
      <FactList
        class="details"
        facts={Object.entries(texts).flatMap(([name, text]) => (text === '' ? [] : [{ name, text }]))}
      />
    </section>
  )
}
