/** Formats queue anomalies. Each type gets one sentence and a minimal proof for one example element. */
import type { Anomaly } from '../../core/checker.ts'
import { show } from '../../core/model.ts'
import { abbreviateList, makeAnomaly, pluralize } from '../../shared/format.ts'
import type { QueueFlow } from './flow.ts'

/**
 * Reports lost elements: acknowledged enqueues that were never dequeued. Copies of an element are indistinguishable, so
 * the proof lists all enqueues of the example element.
 * @param maybeRemoved how many of the missing elements indeterminate dequeues may have removed
 */
export const formatLost = (
  flow: QueueFlow,
  copies: readonly number[],
  maybeRemoved: number,
  drained: 'shown' | 'assumed',
): Anomaly | undefined => {
  const { history, emptyStart } = flow
  const { process, partner } = history.columns
  const [example] = copies
  if (example === undefined) return undefined
  const enqueues = flow.enqueues.of(example)
  const put = flow.acked(example).at(-1)!
  const empty =
    drained === 'shown'
      ? `, and the queue was empty when process ${process[emptyStart]} asked at ${history.moment(emptyStart)}`
      : ''
  const caveat =
    maybeRemoved === 0 ? '' : `; dequeues of unknown outcome can have taken no more than ${maybeRemoved} of them`
  const summary =
    `${pluralize(copies.length, 'acknowledged enqueue')} never came out: ${listElements(flow, copies)}; ` +
    `${show(flow.element(example))} was acknowledged to process ${process[put]} at ` +
    `${history.moment(partner[put]!)}${empty}${caveat}`
  const end = drained === 'shown' ? [emptyStart] : []
  const given = flow.dequeues
    .of(example)
    .filter((out) => out > enqueues[0]!)
    .map((out) => partner[out]!)
  const proof = [...enqueues, ...given, ...end]
  return makeElementAnomaly(flow, 'lost', summary, copies, proof)
}

export const formatUnexpected = (flow: QueueFlow): Anomaly | undefined => {
  const elements = flow.unexpected()
  const [example] = elements
  if (example === undefined) return undefined
  const { history } = flow
  const out = flow.findFirstReturn(example)
  const why =
    flow.enqueues.count(example) > 0
      ? 'its enqueue began only later'
      : flow.failed.has(example)
        ? 'every enqueue of it failed'
        : 'nobody ever enqueued it'
  const summary =
    `${pluralize(elements.length, 'element')} came out and cannot have been there: ${listElements(flow, elements)}; ` +
    `process ${history.columns.process[out]} got ${show(flow.element(example))} at ` +
    `${history.moment(out)}, but ${why}`
  return makeElementAnomaly(flow, 'unexpected', summary, elements, [history.columns.partner[out]!])
}

export const formatDuplicated = (flow: QueueFlow): Anomaly | undefined => {
  const elements = flow.duplicated()
  const [example] = elements
  if (example === undefined) return undefined
  const { history } = flow
  const [before, given] = findSurplus(flow.enqueues.of(example), flow.dequeues.of(example))
  const receivers = given.map((out) => `process ${history.columns.process[out]} at ${history.moment(out)}`)
  const summary =
    `${pluralize(elements.length, 'element')} came out more often than put in: ${listElements(flow, elements)}; ` +
    `${show(flow.element(example))} was enqueued ${pluralize(before.length, 'time')} and then given to ${abbreviateList(receivers)}`
  const invocations = given.map((out) => history.columns.partner[out]!)
  return makeElementAnomaly(flow, 'duplicated', summary, elements, [...before, ...invocations])
}

/**
 * Finds the proof that an element was duplicated: some of its dequeues, and the smaller number of enqueues that precede
 * them. Uses a single drain if that is enough, and otherwise the earliest dequeues.
 */
const findSurplus = (
  enqueues: readonly number[],
  dequeues: readonly number[],
): readonly [enqueues: readonly number[], dequeues: readonly number[]] => {
  const later = dequeues.filter((out) => out > enqueues[0]!)
  const before = (out: number): readonly number[] => enqueues.filter((put) => put < out)
  const drain = later.find((out, number) => later[number + before(out).length] === out)
  if (drain !== undefined) return [before(drain), later.filter((out) => out === drain)]
  const at = later.findIndex((out, number) => number >= before(out).length)
  return [before(later[at]!), later.slice(0, at + 1)]
}

const listElements = (flow: QueueFlow, elements: readonly number[]): string =>
  abbreviateList(elements.map((element) => show(flow.element(element))))

const makeElementAnomaly = (
  flow: QueueFlow,
  type: string,
  summary: string,
  elements: readonly number[],
  positions: readonly number[],
): Anomaly => {
  const values = [...new Set(elements)].map((element) => flow.element(element))
  return makeAnomaly(flow.history, type, summary, positions, values)
}
