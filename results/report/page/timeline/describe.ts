/** The timeline's text: tooltips, bar labels, and descriptions for screen readers. */
import { tryOr } from '../../../../checkers/core/try-or.ts'
import { describeFault, type FaultView } from '../../run-events.ts'
import { formatDuration, formatSeconds, printableLine } from '../../text.ts'
import { formatTransaction } from '../../transactions.ts'
import { describeOffset } from './draw-nodes.ts'
import type { Hit } from './hit.ts'
import type { NodeRow, Scene } from './scene.ts'

/** Returns the tooltip lines for the item under the pointer. */
export const describeHit = (scene: Scene, hit: Hit): readonly string[] => {
  if (hit.kind === 'operation') return describeOperation(scene, hit.place)
  return hit.kind === 'fault' ? describeWithEvidence(hit.fault) : describeNode(hit.node, hit.ns)
}

/** Formats the JSON of a transaction as the proofs do. Returns undefined for any other value. */
export const formatEncodedTransaction = (input: string, output: string): string | undefined => {
  // A completion repeats its invocation, with the values that were read.
  const json = output.startsWith('[[') ? output : input
  if (!json.startsWith('[[')) return undefined
  // The report has only the beginning of a very long value.
  return tryOr(undefined, () => formatTransaction(JSON.parse(json), 120))
}

/** Returns the label of an operation's bar, such as `k: write 5`, `read → 7` or `append x 1 · r y [1]`. */
export const formatBarLabel = ({ operations }: Scene, place: number): string => {
  const { key, f, input, output, outcome } = operations.facts(place)
  const prefix = key === '' ? '' : `${printableLine(key, 20)}: `
  const transaction = formatEncodedTransaction(input, output)
  if (transaction !== undefined)
    return `${prefix}${f === 'txn' || transaction.startsWith(`${f} `) ? '' : `${printableLine(f, 20)} `}${transaction}`
  const value = input === '' || input === 'null' ? '' : ` ${printableLine(input, 60)}`
  const isAnswer = outcome === 'ok' && output !== '' && output !== input
  const answer = isAnswer ? ` → ${printableLine(output, 60)}` : ''
  return `${prefix}${printableLine(f, 20)}${value}${answer}`
}

export const describeOperation = (scene: Scene, place: number): readonly string[] => {
  const { index, outcome, process, node, from, to, error } = scene.operations.facts(place)
  const took = to === undefined ? 'never completed' : `took ${formatDuration((to - from) / 1e6)}`
  const when = scene.timeline.isTimed ? `, at ${formatSeconds(from, 6)} s, ${took}` : ''
  const where = node === '' ? '' : ` on ${printableLine(node, 40)}`
  return [
    formatBarLabel(scene, place),
    `${outcome}${error === '' ? '' : `: ${printableLine(error, 160)}`}`,
    `#${index}, process ${process}${where}${when}`,
    ...(scene.violations.has(place) ? ['proves a violation'] : []),
  ]
}

export const describeWithEvidence = (fault: FaultView): readonly string[] => [
  describeFault(fault),
  fault.evidence,
  ...(fault.healEvidence === '' ? [] : [`healed: ${fault.healEvidence}`]),
]

const describeNode = ({ name, led, faults, clock }: NodeRow, ns: number): readonly string[] => {
  const leadership = led.find(({ from, to }) => from <= ns && ns < to)
  const active = faults.filter(({ fromNs, toNs }) => fromNs <= ns && ns <= toNs)
  const offset = clock.findLast((sample) => sample.ns <= ns)?.ms ?? 0
  return [
    name,
    ...(leadership === undefined
      ? []
      : [`leads from ${formatSeconds(leadership.from)} to ${formatSeconds(leadership.to)} s, as it reported`]),
    ...(offset === 0 ? [] : [describeOffset(offset)]),
    ...active.flatMap(describeWithEvidence),
  ]
}
